package client

import (
	"encoding/json"
	"net/url"
)

// toQuery converts a JSON object whose fields are scalars or lists of scalars to a URL query.
func toQuery(object []byte) string {
	var fields map[string]json.RawMessage
	if json.Unmarshal(object, &fields) != nil {
		return ""
	}

	query := url.Values{}
	for name, value := range fields {
		var list []json.RawMessage
		if json.Unmarshal(value, &list) != nil {
			list = []json.RawMessage{value}
		}

		for _, v := range list {
			text := string(v)
			_ = json.Unmarshal(v, &text) // numbers and booleans stay as they are written
			query.Add(name, text)
		}
	}

	return query.Encode()
}

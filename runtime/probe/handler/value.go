package handler

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// findValue returns a value from the body of a response (AU-6). In JSON, name is a path such as queues[0].depth. In
// other texts, the value comes from a line "name: value" or "name=value".
func findValue(text, name string) (string, error) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()

	var v any
	if err := d.Decode(&v); err == nil {
		switch v.(type) {
		case map[string]any, []any:
			return jsonTextAt(v, name)
		}
	}

	for line := range strings.Lines(text) {
		rest, named := strings.CutPrefix(strings.TrimLeft(line, " \t\""), strings.TrimPrefix(name, "."))
		rest = strings.TrimLeft(rest, " \t\"")
		if named && strings.IndexAny(rest, ":=") == 0 {
			return strings.TrimSpace(rest[1:]), nil
		}
	}

	return "", fmt.Errorf("the answer has no %s", name)
}

// followPath returns the value at a path inside a JSON value. Names of fields may contain dots and brackets; the
// longest name wins.
func followPath(v any, path string) (any, bool) {
	if path == "" {
		return v, true
	}

	switch v := v.(type) {
	case []any:
		number, rest, _ := strings.Cut(strings.TrimPrefix(path, "."), "]")
		if i, err := strconv.Atoi(strings.TrimPrefix(number, "[")); err == nil && i >= 0 && i < len(v) {
			return followPath(v[i], rest)
		}
	case map[string]any:
		path = strings.TrimPrefix(path, ".")
		for end := len(path); end > 0; end = strings.LastIndexAny(path[:end], ".[") {
			if field, ok := v[path[:end]]; ok {
				if found, ok := followPath(field, path[end:]); ok {
					return found, true
				}
			}
		}
	}

	return nil, false
}

// jsonTextAt returns the text of the value at a path.
func jsonTextAt(v any, path string) (string, error) {
	v, ok := followPath(v, path)
	if !ok {
		return "", fmt.Errorf("the answer has no %s", path)
	}

	switch v := v.(type) {
	case string:
		return v, nil
	case json.Number:
		return v.String(), nil
	case nil:
		return "", nil
	}

	text, err := json.Marshal(v)
	return string(text), err
}

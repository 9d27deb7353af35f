package server

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// maxRequestSize limits the size of a request's parameters, in bytes.
const maxRequestSize = 16 << 20 // enough to list the maximum number of files of an application

// readParameters decodes the parameters of a request into the struct that into points to. They are in the URL query for
// a GET and for a request whose body is a stream, and otherwise in the JSON body.
func readParameters(w http.ResponseWriter, req *http.Request, into any) error {
	s, streams := into.(api.Streamer)
	if streams {
		*s.Stream() = req.Body
	}

	if streams || req.Method == http.MethodGet {
		return decodeQuery(req.URL.Query(), into)
	}
	if req.URL.RawQuery != "" {
		return i18n.Errorf("read the parameters of %s: put them in the body, as a JSON object", req.URL.Path)
	}
	if req.ContentLength == 0 {
		return nil
	}

	in := json.NewDecoder(http.MaxBytesReader(w, req.Body, maxRequestSize))
	in.DisallowUnknownFields() // a parameter of a newer client must not be ignored
	if err := in.Decode(into); err != nil {
		if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok { // its message uses Go type names
			err = i18n.Errorf("%s cannot be a JSON %s; see openapi.json",
				cmp.Or(i18n.Raw(e.Field), "the body"), e.Value)
		}
		return i18n.Errorf("read the parameters of %s: %w", req.URL.Path, err)
	}

	return nil
}

// decodeQuery sets the fields of a struct from a URL query. The parameters are matched by the fields' JSON names.
func decodeQuery(query url.Values, into any) error {
	v := reflect.ValueOf(into).Elem()
	for name, values := range query {
		field := fieldByJSONName(v, name)
		if !field.IsValid() {
			return i18n.Errorf("read the parameters: there is no parameter %q", name)
		}

		for _, text := range values {
			one := reflect.New(field.Type()).Elem()
			if field.Kind() == reflect.Slice {
				one = reflect.New(field.Type().Elem()).Elem()
			}

			if err := decodeValue(text, one); err != nil {
				return i18n.Errorf("read the parameter %s: %q is wrong", name, text)
			}

			if field.Kind() == reflect.Slice {
				one = reflect.Append(field, one)
			}

			field.Set(one)
		}
	}

	return nil
}

// decodeValue sets a variable from the text of a parameter in a URL query. Strings and times have no quotes there.
func decodeValue(text string, into reflect.Value) error {
	if into.Kind() == reflect.String {
		into.SetString(text)
		return nil
	}

	if t, isTime := into.Addr().Interface().(*time.Time); isTime {
		return t.UnmarshalText([]byte(text))
	}

	return json.Unmarshal([]byte(text), into.Addr().Interface())
}

// fieldByJSONName returns the field of a struct with the given JSON name, or the zero Value if there is none.
func fieldByJSONName(v reflect.Value, name string) reflect.Value {
	for _, f := range reflect.VisibleFields(v.Type()) {
		if tag, _, _ := strings.Cut(f.Tag.Get("json"), ","); tag == name && tag != "" && tag != "-" {
			return v.FieldByIndex(f.Index)
		}
	}
	return reflect.Value{}
}

package main

import (
	"encoding/base64"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// object is a structure of the model: a value for each member.
type object = map[string]any

// tree has the parameters of a request by the parts of their names: Tag.1.Key.
type tree struct {
	value string
	parts map[string]*tree
}

func grow(parameters url.Values) *tree {
	root := &tree{}
	for name, values := range parameters {
		at := root
		for part := range strings.SplitSeq(name, ".") {
			if at.parts == nil {
				at.parts = map[string]*tree{}
			}
			if at.parts[part] == nil {
				at.parts[part] = &tree{}
			}
			at = at.parts[part]
		}

		at.value = values[0]
	}

	return root
}

// parameter returns how a member is called in requests: its query name, else its location name with a capital, else its
// own name (the "ec2" protocol of the model, as Smithy specifies it).
func (m member) parameter(name string) string {
	if m.QueryName != "" {
		return m.QueryName
	}

	if l := m.LocationName; l != "" {
		return strings.ToUpper(l[:1]) + l[1:]
	}

	return name
}

// decode reads a value of a type. Everything that the model does not know is refused, as by the service.
func (m *model) decode(kind string, at *tree, path string) (any, error) {
	s := m.Shapes[kind]
	switch s.Type {
	case "structure":
		return m.structure(s, at, path)

	case "list":
		list := make([]any, len(at.parts))
		for i := range list {
			entry := at.parts[strconv.Itoa(i+1)]
			if entry == nil {
				return nil, refuse("InvalidParameterValue", "the entries of %s are not numbered from 1 on", path)
			}

			value, err := m.decode(s.Member.Shape, entry, path+"."+strconv.Itoa(i+1))
			if err != nil {
				return nil, err
			}

			list[i] = value
		}

		return list, nil
	}

	if at.parts != nil {
		return nil, refuse("UnknownParameter", "The parameter %s is not recognized", path)
	}

	value, fine := scalar(s, at.value)
	if !fine {
		return nil, refuse("InvalidParameterValue", "Value (%s) for parameter %s is invalid", at.value, path)
	}

	return value, nil
}

func (m *model) structure(s *shape, at *tree, path string) (object, error) {
	o := object{}
	left := len(at.parts)
	for name, member := range s.Members {
		called := member.parameter(name)
		part := at.parts[called]
		if part == nil {
			if slices.Contains(s.Required, name) {
				return nil, refuse("MissingParameter", "The request must contain the parameter %s", join(path, called))
			}
			continue
		}

		left--

		value, err := m.decode(member.Shape, part, join(path, called))
		if err != nil {
			return nil, err
		}

		o[name] = value
	}

	if left == 0 {
		return o, nil
	}

	for called := range at.parts {
		if !s.has(called) {
			return nil, refuse("UnknownParameter", "The parameter %s is not recognized", join(path, called))
		}
	}

	return o, nil
}

func (s *shape) has(called string) bool {
	for name, member := range s.Members {
		if member.parameter(name) == called {
			return true
		}
	}
	return false
}

func join(path, name string) string { return strings.TrimPrefix(path+"."+name, ".") }

func scalar(s *shape, text string) (value any, fine bool) {
	var err error
	size := 0.0
	switch s.Type {
	case "string":
		return text, len(s.Enum) == 0 || slices.Contains(s.Enum, text)
	case "boolean":
		return text == "true", text == "true" || text == "false"
	case "integer", "long":
		var n int64
		n, err = strconv.ParseInt(text, 10, map[string]int{"integer": 32, "long": 64}[s.Type])
		value = n
		size = float64(n)
	case "float", "double":
		size, err = strconv.ParseFloat(text, 64)
		value = size
	case "timestamp":
		value, err = time.Parse(time.RFC3339, text)
	case "blob":
		value, err = base64.StdEncoding.DecodeString(text)
	}

	return value, err == nil && (s.Min == nil || size >= *s.Min) && (s.Max == nil || size <= *s.Max)
}

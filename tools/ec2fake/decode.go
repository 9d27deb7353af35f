package main

import (
	"encoding/base64"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// object is a value of a structure type of the API model. It maps member names to their values.
type object = map[string]any

// parameterTree holds the parameters of a request, with one level for each part of a dotted name such as Tag.1.Key.
type parameterTree struct {
	value    string
	children map[string]*parameterTree
}

// newParameterTree builds the tree of the parameters of a request.
func newParameterTree(parameters url.Values) *parameterTree {
	root := &parameterTree{}
	for name, values := range parameters {
		node := root
		for part := range strings.SplitSeq(name, ".") {
			if node.children == nil {
				node.children = map[string]*parameterTree{}
			}
			if node.children[part] == nil {
				node.children[part] = &parameterTree{}
			}
			node = node.children[part]
		}

		node.value = values[0]
	}

	return root
}

// parameterName returns the name that the member called name has in requests. That is its query name if it has one,
// otherwise its capitalized location name, otherwise name itself (the "ec2" protocol of the model, as Smithy specifies
// it).
func (m member) parameterName(name string) string {
	if m.QueryName != "" {
		return m.QueryName
	}

	if l := m.LocationName; l != "" {
		return strings.ToUpper(l[:1]) + l[1:]
	}

	return name
}

// decode converts the parameters at node to a value of the shape shapeName. Like the real service, it refuses
// everything that the model does not define. path is the dotted name of node, for error messages.
func (m *apiModel) decode(shapeName string, node *parameterTree, path string) (any, error) {
	s := m.Shapes[shapeName]
	switch s.Type {
	case "structure":
		return m.decodeStructure(s, node, path)

	case "list":
		list := make([]any, len(node.children))
		for i := range list {
			entry := node.children[strconv.Itoa(i+1)]
			if entry == nil {
				return nil, badRequest("InvalidParameterValue", "the entries of %s are not numbered from 1 on", path)
			}

			value, err := m.decode(s.Member.Shape, entry, path+"."+strconv.Itoa(i+1))
			if err != nil {
				return nil, err
			}

			list[i] = value
		}

		return list, nil
	}

	if node.children != nil {
		return nil, badRequest("UnknownParameter", "The parameter %s is not recognized", path)
	}

	value, valid := parseScalar(s, node.value)
	if !valid {
		return nil, badRequest("InvalidParameterValue", "Value (%s) for parameter %s is invalid", node.value, path)
	}

	return value, nil
}

// decodeStructure converts the parameters at node to an object. It refuses unknown parameters and missing required
// ones.
func (m *apiModel) decodeStructure(s *shape, node *parameterTree, path string) (object, error) {
	o := object{}
	left := len(node.children)
	for name, member := range s.Members {
		parameter := member.parameterName(name)
		part := node.children[parameter]
		if part == nil {
			if slices.Contains(s.Required, name) {
				return nil, badRequest("MissingParameter", "The request must contain the parameter %s",
					joinPath(path, parameter))
			}
			continue
		}

		left--

		value, err := m.decode(member.Shape, part, joinPath(path, parameter))
		if err != nil {
			return nil, err
		}

		o[name] = value
	}

	if left == 0 {
		return o, nil
	}

	for parameter := range node.children {
		if !s.hasParameter(parameter) {
			return nil, badRequest("UnknownParameter", "The parameter %s is not recognized", joinPath(path, parameter))
		}
	}

	return o, nil
}

// hasParameter reports whether a member of the structure has the given name in requests.
func (s *shape) hasParameter(parameter string) bool {
	for name, member := range s.Members {
		if member.parameterName(name) == parameter {
			return true
		}
	}
	return false
}

// joinPath appends name to a dotted path, which may be empty.
func joinPath(path, name string) string { return strings.TrimPrefix(path+"."+name, ".") }

// parseScalar parses text as a value of the scalar shape s. valid is false if the text is malformed, out of range, or
// not one of the enumerated values.
func parseScalar(s *shape, text string) (value any, valid bool) {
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

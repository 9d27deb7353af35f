package main

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// encode writes a value of the shape shapeName as an XML element. It panics on a value that the model does not allow,
// because that is a bug in this program.
func (m *apiModel) encode(b *strings.Builder, shapeName, element string, value any) {
	s := m.Shapes[shapeName]
	fmt.Fprintf(b, "<%s>", element)
	switch v := value.(type) {
	case object:
		m.encodeMembers(b, shapeName, v)
	case []object:
		for _, entry := range v {
			m.encode(b, s.Member.Shape, cmp.Or(s.Member.LocationName, "member"), entry)
		}
	case []string:
		for _, entry := range v {
			m.encode(b, s.Member.Shape, cmp.Or(s.Member.LocationName, "member"), entry)
		}
	case time.Time:
		b.WriteString(v.UTC().Format("2006-01-02T15:04:05.000Z"))
	default:
		text := fmt.Sprint(v)
		if len(s.Enum) > 0 && !slices.Contains(s.Enum, text) {
			panic(fmt.Sprintf("%s is no %s", text, shapeName))
		}
		_ = xml.EscapeText(b, []byte(text)) // Writing to a strings.Builder cannot fail.
	}

	fmt.Fprintf(b, "</%s>", element)
}

// encodeMembers writes the members of o as XML elements, sorted by name. It omits members that are nil or "".
func (m *apiModel) encodeMembers(b *strings.Builder, shapeName string, o object) {
	s := m.Shapes[shapeName]
	for _, name := range slices.Sorted(maps.Keys(o)) {
		member, known := s.Members[name]
		if !known {
			panic(fmt.Sprintf("%s has no member %s", shapeName, name))
		}

		if o[name] != nil && o[name] != "" {
			m.encode(b, member.Shape, cmp.Or(member.LocationName, name), o[name])
		}
	}
}

// encodeResponse returns the XML body of a successful response.
func (m *apiModel) encodeResponse(operation, requestID string, o object) string {
	var b strings.Builder
	fmt.Fprintf(&b, `<?xml version="1.0" encoding="UTF-8"?>`+"\n"+`<%sResponse xmlns="%s"><requestId>%s</requestId>`,
		operation, m.Metadata.XMLNamespace, requestID)

	if kind := m.Operations[operation].Output.Shape; kind != "" {
		m.encodeMembers(&b, kind, o)
	}

	fmt.Fprintf(&b, "</%sResponse>", operation)
	return b.String()
}

// apiError is an error response of EC2, with its HTTP status.
type apiError struct {
	status        int
	code, message string
}

func (e *apiError) Error() string { return e.code + ": " + e.message }

// badRequest returns an apiError with the status 400.
func badRequest(code, format string, args ...any) error {
	return &apiError{400, code, fmt.Sprintf(format, args...)}
}

// encodeXML returns the body of the error response.
func (e *apiError) encodeXML(requestID string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(e.message)) // Writing to a strings.Builder cannot fail.
	return fmt.Sprintf(`<?xml version="1.0" encoding="UTF-8"?>`+"\n"+`<Response><Errors><Error><Code>%s</`+
		`Code><Message>%s</Message></Error></Errors><RequestID>%s</RequestID></Response>`,
		e.code, b.String(), requestID)
}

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
func (m *model) encode(b *strings.Builder, kind, element string, value any) {
	s := m.Shapes[kind]
	fmt.Fprintf(b, "<%s>", element)
	switch v := value.(type) {
	case object:
		m.members(b, kind, v)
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
			panic(fmt.Sprintf("%s is no %s", text, kind))
		}
		_ = xml.EscapeText(b, []byte(text)) // Writing to a strings.Builder cannot fail.
	}

	fmt.Fprintf(b, "</%s>", element)
}

// encodeMembers writes the members of o as XML elements, sorted by name. It omits members that are nil or "".
func (m *model) members(b *strings.Builder, kind string, o object) {
	s := m.Shapes[kind]
	for _, name := range slices.Sorted(maps.Keys(o)) {
		member, known := s.Members[name]
		if !known {
			panic(fmt.Sprintf("%s has no member %s", kind, name))
		}

		if o[name] != nil && o[name] != "" {
			m.encode(b, member.Shape, cmp.Or(member.LocationName, name), o[name])
		}
	}
}

// encodeResponse returns the XML body of a successful response.
func (m *model) answer(operation, request string, o object) string {
	var b strings.Builder
	fmt.Fprintf(&b, `<?xml version="1.0" encoding="UTF-8"?>`+"\n"+`<%sResponse xmlns="%s"><requestId>%s</requestId>`,
		operation, m.Metadata.XMLNamespace, request)

	if kind := m.Operations[operation].Output.Shape; kind != "" {
		m.members(&b, kind, o)
	}

	fmt.Fprintf(&b, "</%sResponse>", operation)
	return b.String()
}

// apiError is an error response of EC2, with its HTTP status.
type refusal struct {
	status        int
	code, message string
}

func (r *refusal) Error() string { return r.code + ": " + r.message }

// badRequest returns an apiError with the status 400.
func refuse(code, format string, args ...any) error {
	return &refusal{400, code, fmt.Sprintf(format, args...)}
}

// encodeXML returns the body of the error response.
func (r *refusal) body(request string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(r.message)) // Writing to a strings.Builder cannot fail.
	return fmt.Sprintf(`<?xml version="1.0" encoding="UTF-8"?>`+"\n"+`<Response><Errors><Error><Code>%s</`+
		`Code><Message>%s</Message></Error></Errors><RequestID>%s</RequestID></Response>`, r.code, b.String(), request)
}

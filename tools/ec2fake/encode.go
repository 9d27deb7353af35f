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

// encode writes a value as XML. It panics for what the model does not know: then this program has a mistake.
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
		_ = xml.EscapeText(b, []byte(text)) // a builder takes everything
	}

	fmt.Fprintf(b, "</%s>", element)
}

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

// answer returns the body of a successful answer.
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

// refusal is an error of the service.
type refusal struct {
	status        int
	code, message string
}

func (r *refusal) Error() string { return r.code + ": " + r.message }

func refuse(code, format string, args ...any) error {
	return &refusal{400, code, fmt.Sprintf(format, args...)}
}

func (r *refusal) body(request string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(r.message)) // a builder takes everything
	return fmt.Sprintf(`<?xml version="1.0" encoding="UTF-8"?>`+"\n"+`<Response><Errors><Error><Code>%s</`+
		`Code><Message>%s</Message></Error></Errors><RequestID>%s</RequestID></Response>`, r.code, b.String(), request)
}

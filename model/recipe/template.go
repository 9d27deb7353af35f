package recipe

import (
	"cmp"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// TagKind is the kind of a tag in a template.
type TagKind uint8

// The kinds of tags of Mustache.
const (
	TagVariable   TagKind = iota // {{x}}, {{{x}}}, {{&x}}: a value, which is not escaped (PL-45)
	TagSection                   // {{#x}}
	TagInverted                  // {{^x}}
	TagClose                     // {{/x}}
	TagComment                   // {{! ... }}
	TagPartial                   // {{>x}}
	TagDelimiters                // {{=<% %>=}}
)

// Tag is one tag of a template.
type Tag struct {
	Kind TagKind
	Name string
	// Span covers the tag with its braces, NameSpan the name.
	Span, NameSpan source.Span
	// Inside are the names of the enclosing sections, the outermost first.
	Inside []string
}

// Reads reports whether the name of the tag is looked up.
func (t Tag) Reads() bool {
	return t.Kind == TagVariable || t.Kind == TagSection || t.Kind == TagInverted
}

// TemplateFault is a syntax error of a template.
type TemplateFault struct {
	Span   source.Span
	Reason diag.Phrase
}

// Tags parses a template. ok is false if a tag or a section is not closed; the tags before the error are returned
// anyway.
func Tags(text string) (tags []Tag, ok bool) {
	tags, fault := ParseTemplate(text)
	return tags, fault == nil
}

// ParseTemplate is like Tags, but returns the first syntax error, or nil if there is none.
func ParseTemplate(text string) (tags []Tag, fault *TemplateFault) {
	open := "{{"

	shut := "}}"
	var inside []string
	var opened []source.Span
	fail := func(at source.Span, reason diag.Phrase) { fault = cmp.Or(fault, &TemplateFault{at, reason}) }
	for at := 0; ; {
		n := strings.Index(text[at:], open)
		if n < 0 {
			if last := len(inside) - 1; last >= 0 {
				fail(opened[last], diag.Say("the section %s is not closed", inside[last]))
			}
			return tags, fault
		}

		start := at + n
		close := shut
		if open == "{{" && strings.HasPrefix(text[start:], "{{{") {
			close = "}}}"
		}

		length := strings.Index(text[start+len(open):], close)
		opening := source.Span{Start: start, End: start + len(open)}
		if length < 0 {
			fail(opening, diag.Say("the tag is not closed with %s", close))
			return tags, fault
		}

		end := start + len(open) + length + len(close)
		t := parseTag(text, source.Span{Start: start, End: end}, len(open), len(close))
		switch last := len(inside) - 1; {
		case t.Kind == TagComment:
		case t.Kind == TagDelimiters:
			if words := strings.Fields(strings.Trim(t.Name, "=")); len(words) == 2 {
				open = words[0]
				shut = words[1]
			} else {
				fail(t.Span, diag.Say("write two delimiters, as in %s", "{{=<% %>=}}"))
			}
		case strings.Contains(t.Name, open):
			fail(opening, diag.Say("the tag is not closed with %s", close))
		case t.Name == "":
			fail(t.Span, diag.Say("the tag has no name"))
		case t.Kind != TagClose:
		case last < 0 || inside[last] != t.Name:
			fail(t.Span, diag.Say("%s is not the section that is open here", t.Name))
		default:
			inside = inside[:last]
			opened = opened[:last]
		}

		t.Inside = append([]string(nil), inside...)
		tags = append(tags, t)

		if t.Kind == TagSection || t.Kind == TagInverted {
			inside = append(inside, t.Name)
			opened = append(opened, t.Span)
		}

		at = end
	}
}

var tagKindBySigil = map[byte]TagKind{
	'#': TagSection,
	'^': TagInverted,
	'/': TagClose,
	'!': TagComment,
	'>': TagPartial,
	'=': TagDelimiters,
	'&': TagVariable,
	'{': TagVariable,
}

// parseTag parses the text between the braces of a tag. openLen and closeLen are the lengths of the opening and closing
// braces.
func parseTag(text string, whole source.Span, openLen, closeLen int) Tag {
	name := source.Span{Start: whole.Start + openLen, End: whole.End - closeLen}
	t := Tag{Span: whole}
	if name.Len() > 0 {
		if kind, ok := tagKindBySigil[text[name.Start]]; ok {
			t.Kind = kind
			name.Start++
		}
	}

	for name.Start < name.End && text[name.Start] <= ' ' {
		name.Start++
	}

	for name.End > name.Start && text[name.End-1] <= ' ' {
		name.End--
	}

	t.Name = name.Of(text)
	t.NameSpan = name
	return t
}

// ImportedNames returns the local names of imported variables that a template uses, for all prefixes: {{vars.ip}}
// inside imports, {{ip}} inside their vars (PL-45).
func ImportedNames(text string) (uses []Use) {
	tags, _ := Tags(text)
	for _, t := range tags {
		if !t.Reads() {
			continue
		}

		scope := strings.Join(append(append([]string{""}, t.Inside...), ""), ".")
		name := t.Name
		at := t.NameSpan.Start
		if rest, ok := strings.CutPrefix(name, "vars."); ok && isImportScope(scope) {
			name = rest
			at += len("vars.")
		} else if !isImportVarsScope(scope) {
			continue
		}

		if name != "" && name != "." && !strings.ContainsAny(name, ".{} ") {
			uses = append(uses, Use{name, source.Span{Start: at, End: at + len(name)}})
		}
	}

	return uses
}

// isImportScope reports whether the sections select an import: {{#importLists}}{{#imports}}.
func isImportScope(scope string) bool { return strings.HasSuffix(scope, ".imports.") }

// isImportVarsScope reports whether the sections select the variables of an import.
func isImportVarsScope(scope string) bool { return strings.HasSuffix(scope, ".imports.vars.") }

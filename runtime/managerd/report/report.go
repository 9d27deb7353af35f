// Package report creates documents about applications from templates.
//
// The template language is a subset of Handlebars: the language of recipe templates, plus the blocks each, if, unless,
// with, all and is-key.
package report

import (
	"html"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin/mustache"
)

// directivePattern matches the directives of a template, such as {{! roboconf-output: PATH }} and {{! roboconf-escape:
// html }}.
var directivePattern = regexp.MustCompile(`\{\{!\s*roboconf-(output|escape):\s*(.*?)\s*\}\}`)

// Directives returns the directives of a template by name: output, escape.
func Directives(template string) map[string]string {
	all := map[string]string{}
	for _, found := range directivePattern.FindAllStringSubmatch(template, -1) {
		all[found[1]] = found[2]
	}
	return all
}

// Fill renders a template for an application. The warnings name selectors that can never match. An error means that the
// template is invalid (MG-84).
func Fill(template string, app App) (text string, warnings []string, err error) {
	f := renderer{root: templateValues(app)}
	l := mustache.Language{Blocks: map[string]mustache.Block{
		"each":   eachBlock,
		"if":     ifBlock,
		"unless": unlessBlock,
		"with":   withBlock,
		"is-key": isKeyBlock,
		"all":    f.allBlock,
	}}
	switch escape := Directives(template)["escape"]; escape {
	case "html":
		l.Escape = html.EscapeString
	case "", "none":
	default:
		return "", nil, i18n.Errorf(i18n.Textf("roboconf-escape must be html or none, not %s", escape))
	}

	text, err = l.Render(template, f.root, nil)
	return text, f.warnings, err
}

// renderer holds the state of one call to Fill.
type renderer struct {
	root     mustache.Tree
	warnings []string
}

// eachBlock implements {{#each}}: it renders the section for each item of a list.
func eachBlock(s mustache.Section) error {
	switch list := s.Find(s.Argument).(type) {
	case []mustache.Tree:
		return renderForEach(s, list)

	case []any:
		for _, item := range list {
			if err := s.With(item); err != nil {
				return err
			}
		}

		if len(list) > 0 {
			return nil
		}
	}

	return s.Otherwise()
}

// renderForEach renders a section for each item, with variables for the item's position in the list. For an empty list,
// it renders the else part.
func renderForEach(s mustache.Section, list []mustache.Tree) error {
	if len(list) == 0 {
		return s.Otherwise()
	}

	for i, item := range list {
		placed := make(mustache.Tree, len(item)+5)
		for key, value := range item {
			placed[key] = value
		}

		placed["@index"] = i

		placed["@first"] = i == 0
		placed["@last"] = i == len(list)-1
		placed["@odd"] = i%2 == 1
		placed["@even"] = i%2 == 0
		if err := s.With(placed); err != nil {
			return err
		}
	}

	return nil
}

func ifBlock(s mustache.Section) error {
	if mustache.Empty(s.Find(s.Argument)) {
		return s.Otherwise()
	}
	return s.Inside()
}

func unlessBlock(s mustache.Section) error {
	if mustache.Empty(s.Find(s.Argument)) {
		return s.Inside()
	}
	return s.Otherwise()
}

func withBlock(s mustache.Section) error {
	value := s.Find(s.Argument)
	if mustache.Empty(value) {
		return s.Otherwise()
	}
	return s.With(value)
}

// isKeyBlock implements {{#is-key}}: it writes the value of the current variable if the variable has the given name.
// The content of the section is ignored.
func isKeyBlock(s mustache.Section) error {
	if wanted, _ := cutWord(s.Argument); mustache.Show(s.Find("name")) == wanted {
		s.Write(mustache.Show(s.Find("value")))
	}
	return nil
}

// allBlock renders a section for each instance that matches a selector, as in {{#all VM/Tomcat* installer="script"}}.
// Inside an instance, only its descendants are considered.
func (f *renderer) allBlock(s mustache.Section) error {
	selector, installer := parseAllArguments(s.Argument)
	among, inside := s.Find(descendantsKey).([]mustache.Tree)
	if !inside {
		among, _ = f.root["instances"].([]mustache.Tree)
	}

	alternatives, problems := parseSelector(selector)
	for _, text := range problems {
		f.warnings = append(f.warnings,
			"the selector "+selector+" has an empty element in "+text+", which matches nothing")
	}

	var found []mustache.Tree
	for _, i := range among {
		if (installer == "" || strings.EqualFold(installer, mustache.Show(i["installer"]))) && alternatives.match(i) {
			found = append(found, i)
		}
	}

	return renderForEach(s, found)
}

// parseAllArguments parses the arguments of {{#all}}: a selector, which may be quoted, and an optional installer.
func parseAllArguments(text string) (selector, installer string) {
	const word = "installer="
	for text = strings.TrimSpace(text); text != ""; text = strings.TrimSpace(text) {
		var value string
		if rest, ok := strings.CutPrefix(text, word); ok {
			installer, text = cutWord(rest)
			continue
		}
		value, text = cutWord(text)
		selector += value
	}

	return selector, installer
}

// cutWord splits off the first word of text: either a quoted string, or everything up to the next space.
func cutWord(text string) (value, rest string) {
	if text != "" && (text[0] == '"' || text[0] == '\'') {
		if value, rest, closed := strings.Cut(text[1:], text[:1]); closed {
			return value, rest
		}
	}
	value, rest, _ = strings.Cut(text, " ")
	return value, rest
}

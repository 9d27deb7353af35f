// Package page explains each code with a wrong example, then a correct one.
package page

import (
	"embed"
	"iter"
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

// Page is the explanation of one code.
type Page struct {
	Code diag.Code
	// Why explains what the finding means, why it matters and what to do, in a few paragraphs of Markdown.
	Why string
	// French is Why in French. It is "" if there is no translation.
	French string
	// Wrong and Right are small applications: texts by file name; a name that ends with a slash is an empty folder.
	// They are complete, because files that the page leaves out were added. They are empty for codes that files cannot
	// cause.
	Wrong, Right map[string]string
	// ShownWrong and ShownRight are the names of the files that the page itself contains, sorted: those to display.
	ShownWrong, ShownRight []string
	// Places are the places of the findings in Wrong, as file:line:column, or "" for a finding without a place.
	Places []string
	// Others are the codes that Wrong causes besides the code that the page explains.
	Others []diag.Code
	// Strict says that the examples are checked with the strict profile.
	Strict bool
	// Recipe says that the examples are read as reusable recipes (MOD-18).
	Recipe bool
}

var (
	//go:embed pages/*.txt
	pages embed.FS
	//go:embed around
	defaultApp embed.FS
)

// Of returns the page of a code. It returns false when there is none.
func Of(c diag.Code) (Page, bool) {
	text, err := pages.ReadFile("pages/" + string(c) + ".txt")
	if err != nil {
		return Page{}, false
	}

	p, err := Read(c, string(text))
	return p, err == nil
}

// All returns the pages in the order of codes (DIA-4).
func All() iter.Seq[Page] {
	return func(yield func(Page) bool) {
		for c := range diag.Codes() {
			if p, ok := Of(c); ok && !yield(p) {
				return
			}
		}
	}
}

// In returns the explanation in a language, or in English if there is no translation.
func (p Page) In(lang diag.Language) string {
	if lang == diag.French && p.French != "" {
		return p.French
	}
	return p.Why
}

const (
	descriptorFile = "descriptor/application.properties"
	instancesFile  = "instances/model.instances"
	settingsFile   = ".roboconf/check"
)

// defaultAppFile returns a file of the default application around the examples.
func defaultAppFile(name string) (string, bool) {
	text, err := defaultApp.ReadFile("around/" + name)
	return string(text), err == nil
}

// withoutInstances returns the descriptor of an application that has no instances.
func withoutInstances(text string) string {
	before, _, _ := strings.Cut(text, "instance-entry-point")
	return before
}

package console

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/manager"
)

// maxImports limits the number of exporters that the page of an instance lists.
const maxImports = 50

// valueCards returns the cards with the imports and the exports of an instance. Empty cards are omitted.
func (p presenter) valueCards(app api.App, s manager.Status) []api.Card {
	imports := api.Card{Title: p.Translate("[[heading]]Imports")}
	exports := api.Card{Title: p.Translate(present.ExportsTitle(s))}

	redactor := release.NewRedactor(app.Graph, app.Instances)
	for _, i := range s.Imports[:min(len(s.Imports), maxImports)] {
		lines := []string{p.Translate(i18n.Textf("from %s", i.Path))}
		for _, v := range i.Vars {
			_, name := model.SplitName(v.Name)
			shown := displayValue(v, redactor.Hides(i.Path, v, i.Vars))
			lines = append(lines, p.Translate(i18n.Textf("%s = %s", name, shown)))
		}

		imports.Facts = append(imports.Facts, api.Fact{
			Name: p.Translate(i18n.Raw(i.Prefix)),
			Text: strings.Join(lines, "\n"),
		})
	}

	if len(s.Imports) > maxImports {
		imports.Lines = p.translateAll(i18n.Textf("The first %d of %d", maxImports, len(s.Imports)))
	}

	if c := app.Graph.Component(s.Component); c != nil {
		for _, i := range present.MissingImports(app.Graph.Imports(c), s) {
			imports.Facts = append(imports.Facts, p.fact(i18n.Raw(i.Prefix), p.Translate(present.MissingImport(i))))
		}
	}

	for _, v := range exportsOf(app, s.Path) {
		shown := displayValue(v, redactor.Hides(s.Path, v, nil))
		exports.Facts = append(exports.Facts, p.fact(i18n.Raw(v.Name), p.Translate(shown)))
	}

	return slices.DeleteFunc([]api.Card{imports, exports}, func(c api.Card) bool { return c.Facts == nil })
}

// exportsOf returns the variables that the instance at path exports, or nil if the instance is unknown.
func exportsOf(app api.App, path string) []model.Variable {
	i := model.Find(app.Instances, path)
	s, there := app.Status(path)
	if !there || i == nil || app.Graph.Component(i.Component) == nil {
		return nil
	}

	machine := s
	for there && !machine.Machine {
		machine, there = app.Status(model.Parent(machine.Path))
	}

	return present.Exports(app.Graph, app.Instances, i, s, machine.Address)
}

// displayValue returns the text to show for a variable: its value, or a placeholder if the value is hidden, empty or
// not known yet.
func displayValue(v model.Variable, hidden bool) i18n.Text {
	switch {
	case hidden:
		return "(hidden)"
	case v.Value.Text != "":
		return i18n.Raw(v.Value.Text)
	case v.Value.Set:
		return i18n.Raw(`""`)
	}

	return "not known yet"
}

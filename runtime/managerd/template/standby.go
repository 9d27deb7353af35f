package template

import (
	"slices"
	"strings"
	"unicode"

	"github.com/roboconf/workbench/model"
)

// WithInstanceOf returns a copy of the template that has a machine for an image without instances, such as a service
// behind a Compose profile. name is the name of that service. If there is no such image, it returns t.
func (t *Template) WithInstanceOf(name string) *Template {
	instanceName := strings.ReplaceAll(name, ".", "-")
	if model.Find(t.App.Instances, "/"+instanceName) != nil {
		return t
	}

	g := t.App.Graph
	for _, machine := range g.Components() {
		held := imagesOn(g, machine)
		isRoot := g.IsMachine(machine) && len(g.Ancestors(machine)) == 0
		if !isRoot || len(held) != 1 || lettersAndDigits(held[0]) != lettersAndDigits(name) {
			continue
		}

		if t.hasInstanceOf(held[0]) || !slices.Contains(g.Ancestors(g.Component(held[0])), machine) {
			continue
		}

		app := *t.App
		app.Instances = append(slices.Clip(app.Instances), &model.Instance{
			Name:      instanceName,
			Component: machine.Name,
			Children:  []*model.Instance{{Name: instanceName, Component: held[0]}},
		})

		with := *t
		with.App = &app

		return &with
	}

	return t
}

func (t *Template) hasInstanceOf(component string) bool {
	for _, i := range model.Walk(t.App.Instances) {
		if i.Component == component {
			return true
		}
	}

	return false
}

// lettersAndDigits returns a name in lower case and without separators, so that db-seed equals DbSeed.
func lettersAndDigits(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}

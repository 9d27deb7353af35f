package files

import (
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
)

// The intents of this pane. The root model validates the names.
type (
	// Create creates a file and opens it.
	Create struct{ Name string }
	// Rename moves a file or a folder.
	Rename source.Move
	// Delete deletes a file or a folder, after confirmation.
	Delete struct{ Name string }
)

// fileKind is a kind of file that the user can create. The user types the part of the name between the folder and the
// extension.
type fileKind struct {
	key         string
	title       i18n.Text
	folder, ext string
	hint        i18n.Text
}

const scriptExt = ".sh"

var fileKinds = []fileKind{
	{"g", "Graph: components and facets", "graph/", ".graph", "its name"},
	{"i", "Instances of components", "instances/", ".instances", "its name"},
	{"s", "Script of a recipe", "graph/", scriptExt, "COMPONENT/scripts/start, or another action"},
	{"c", "Command: changes instances", "commands/", ".commands", "its name"},
	{"r", "Rule: runs a command after an event", "rules.autonomic/", ".drl", "its name"},
	{"p", "Probe: raises events", "probes/", ".measures", "the name of its component"},
	{"o", "Job: runs a command at certain times", "scheduler/", ".properties", "its name"},
	{"e", "Environment: a place to deploy to", ".roboconf/environments/", ".properties", "its name"},
	{"t", "Target: the machines of an environment", ".roboconf/targets/", ".properties", "its name"},
}

// chooseKind asks for the kind of a new file, then for its name.
func (p *Pane) chooseKind() []pane.Intent {
	option := func(key string, title i18n.Text, ask pane.Ask) pane.Action {
		return pane.Action{
			ID:    "new." + key,
			Key:   key,
			Title: title,
			Do:    func() []pane.Intent { return []pane.Intent{ask} },
		}
	}

	c := pane.Choose{Title: "New file", Options: []pane.Action{option("f", "Any file, by its path", pane.Ask{
		Title: "New file",
		Hint:  "its path in the application",
		Text:  p.selectedFolder(),
		Start: true,
		Then:  func(name string) []pane.Intent { return []pane.Intent{Create{CleanName(name)}} },
	})}}

	for _, k := range fileKinds {
		if p.snap != nil && p.snap.Result != nil && !strings.HasPrefix(k.folder, ".") {
			k.folder = path.Join(p.snap.Result.Base, k.folder) + "/"
		}

		c.Options = append(c.Options, option(k.key, k.title, pane.Ask{
			Title: i18n.Textf("New file %s*%s", k.folder, k.ext),
			Hint:  k.hint,
			Then: func(name string) []pane.Intent {
				name = strings.TrimSuffix(strings.TrimPrefix(CleanName(name), k.folder), k.ext)
				if k.ext == scriptExt {
					return []pane.Intent{p.newScript(k.folder, name)}
				}
				return []pane.Intent{Create{k.folder + name + k.ext}}
			},
		}))
	}

	return []pane.Intent{c}
}

// newScript returns the intent that creates a recipe script, with the typed name completed to a path from which recipes
// are read. If the name is only a component, the intent asks which action the script is for.
func (p *Pane) newScript(folder, name string) pane.Intent {
	typed, rest, _ := strings.Cut(strings.TrimSuffix(name, "/"), "/")
	component, known := p.resolveComponent(typed)
	create := func(script string) Create { return Create{folder + component + "/" + script + scriptExt} }
	switch {
	case strings.Contains(rest, "/"): // the component may be declared later
		return create(rest)
	case !known:
		text := i18n.Textf("%s is not a component; type COMPONENT/scripts/start, or the name of a component", typed)
		return pane.ShowStatus{Text: text, Problem: true}
	case rest != "" && rest != recipe.Scripts:
		return create(recipe.Scripts + "/" + rest)
	}

	c := pane.Choose{Title: i18n.Textf("Which script of %s?", component)}
	for i, action := range recipe.Actions {
		c.Options = append(c.Options, pane.Action{
			ID:    "script." + action,
			Key:   strconv.Itoa(i + 1),
			Title: i18n.Raw(action + scriptExt),
			Do:    func() []pane.Intent { return []pane.Intent{create(recipe.Scripts + "/" + action)} },
		})
	}

	return c
}

// resolveComponent returns the name of a component as the graph spells it. For an unknown component, it returns the
// typed name.
func (p *Pane) resolveComponent(typed string) (name string, known bool) {
	name = typed

	if p.snap == nil || p.snap.Result == nil {
		return name, false
	}

	for _, c := range p.snap.Result.App.Graph.Components() {
		if c.Name == typed || (!known && strings.EqualFold(c.Name, typed)) {
			name = c.Name
			known = true
		}
	}

	return name, known
}

// selectedFolder returns the selected folder, or the folder of the selected file, with a trailing slash. It returns ""
// for the top folder.
func (p *Pane) selectedFolder() string {
	if at := p.Chosen(); at != "" && p.rows[p.list.At].dir {
		return at + "/"
	}
	folder, _ := path.Split(p.Chosen())
	return folder
}

// askRename asks for the new name of the selected file or folder.
func (p *Pane) askRename() []pane.Intent {
	from := p.Chosen()
	folder, name := path.Split(from)
	return []pane.Intent{pane.Ask{
		Title: i18n.Textf("Rename %s", from),
		Hint:  "a name, or a path with / to move it",
		Text:  name,
		Then: func(answer string) []pane.Intent {
			to := CleanName(answer)
			switch {
			case strings.HasSuffix(strings.TrimSpace(answer), "/"):
				to += name
			case !strings.Contains(answer, "/"):
				to = folder + to
			}

			if to == from {
				return nil
			}

			return []pane.Intent{Rename{From: from, To: to}}
		},
	}}
}

// CleanName normalizes a typed path to the form that the workspace uses. It keeps "..", so that such a path is rejected
// later.
func CleanName(typed string) string {
	return strings.TrimPrefix(filepath.ToSlash(strings.TrimSpace(typed)), "./")
}

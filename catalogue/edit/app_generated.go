package edit

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/merge"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
)

const generatedFormat = 1

// generatedImage records the files that AddApp last generated for an image. It is used to distinguish the user's edits
// from changes to the program. Texts are stored as lines, so that version control shows small diffs.
type generatedImage struct {
	Format int `json:"format"`
	// Source, Start and Program are copied from App.
	Source     string   `json:"source"`
	Start      string   `json:"start,omitempty"`
	Program    string   `json:"app,omitempty"`
	Dockerfile []string `json:"dockerfile,omitempty"`
	// LabDotenv restricts .env to the lab. It is set for new images, while older images continue to read .env in
	// environments too.
	LabDotenv bool `json:"labDotenv,omitempty"`
	// Whole is set for new images. Older ones keep their build steps and variables; see detect.Choices.EarlierModel.
	Whole bool `json:"whole,omitempty"`
	// Recipes holds the recipe of each process, without the variables of its services. Bound holds those variables.
	Recipes map[string][]string `json:"recipes"`
	Bound   map[string][]string `json:"bound,omitempty"`
	// Services holds the variables that the program reads for each possible service, so that a service can be added
	// without analysing the program again.
	Services map[detect.Service]map[string]string `json:"services"`
}

// GeneratedFile returns the path of the file that stores the generatedImage of a program.
func GeneratedFile(app string) string { return path.Join("graph", app, ".generated.json") }

func recipeOf(component string) string { return path.Join("graph", component, load.RecipeFile) }

func splitLines(text string) []string {
	if text == "" {
		return nil
	}
	return strings.Split(strings.TrimSuffix(text, "\n"), "\n")
}

func joinLines(lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	return strings.Join(lines, "\n") + "\n"
}

// readGenerated reads the record of what AddApp last generated for a program.
func readGenerated(fsys fs.FS, app string) (g generatedImage, err error) {
	file := GeneratedFile(app)
	data, err := fs.ReadFile(fsys, file)
	if err != nil {
		return g, err
	}

	switch err = json.Unmarshal(data, &g); {
	case g.Format > generatedFormat:
		return g, i18n.Errorf("read %s: it has format %d, and this version reads %d; upgrade roboconf",
			file, g.Format, generatedFormat)
	case err != nil || g.Format < 1 || g.Source == "":
		return g, i18n.Errorf("read %s: %w; restore it from version control",
			file, cmp.Or(err, i18n.Errorf("it is incomplete")))
	}

	return g, nil
}

// generatedTexts returns the text of the Dockerfile and of each recipe in g, keyed by file name.
func (d *Draft) generatedTexts(app string, g generatedImage) map[string]string {
	texts := map[string]string{dockerfileOf(app): joinLines(g.Dockerfile)}
	for process, recipe := range g.Recipes { // any order: each has its own name
		texts[recipeOf(d.processComponent(app, process))] = joinLines(slices.Concat(recipe, g.Bound[process]))
	}
	return texts
}

// mergeGenerated updates the files of an image with a three-way merge of the previously generated files, the files in
// the draft, and the newly generated files. The user's edits are kept. The recipes get the variables of the services
// that are currently bound, and the new record is saved.
func (d *Draft) mergeGenerated(app string, current generatedImage) error {
	last, err := readGenerated(d.files, app)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	current.Bound = d.serviceVariableLines(app, current)

	before := d.generatedTexts(app, last)
	after := d.generatedTexts(app, current)
	for process := range current.Recipes { // any order: each has its own name
		name := recipeOf(d.processComponent(app, process))
		if d.graph().Component(d.processComponent(app, process)) == nil { // the user has removed or renamed it
			after[name] = before[name]
		} else if !d.files.exists(name) { // its component is new, or was replaced
			before[name] = ""
		}
	}

	for _, name := range merge.Changed(before, after) {
		if after[name] == "" && !d.files.exists(name) {
			continue
		}

		merged := merge.File(name, before[name], d.text(name), after[name])
		d.SetFile(name, merged.Text)

		for _, conflict := range merged.Conflicts {
			d.note("kept your version: %s", conflict.In(name))
			d.conflicts = append(d.conflicts, conflict.In(name))
		}
	}

	var data strings.Builder
	e := json.NewEncoder(&data)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	_ = e.Encode(current) // it has only texts and numbers

	if strings.ReplaceAll(d.text(GeneratedFile(app)), "\r\n", "\n") != data.String() {
		d.setText(GeneratedFile(app), data.String())
	}

	return nil
}

// serviceVariableLines returns, for each process, the recipe lines that set the variables of the services that the
// process imports.
func (d *Draft) serviceVariableLines(app string, g generatedImage) map[string][]string {
	all := map[string][]string{}
	for process := range g.Recipes { // any order: each has its own entry
		c := d.graph().Component(d.processComponent(app, process))
		variables := map[string]string{}
		if c == nil {
			continue
		}

		for _, i := range d.graph().Imports(c) {
			for name, value := range g.Services[d.serviceOf(c, i)] { // any order: each has its own name
				variables[name] = detect.Fill(value, func(part string) string {
					return "{{" + i.Prefix + "_0_" + strings.Replace(part, "host", "ip", 1) + "}}"
				})
			}
		}

		for _, name := range slices.Sorted(maps.Keys(variables)) {
			all[process] = append(all[process], image.KeyEnv+name+" = "+variables[name])
		}
	}

	return all
}

// serviceOf returns the kind of service that satisfies an import of a component, or "" if the import is not for a known
// service.
func (d *Draft) serviceOf(c *model.Component, i model.Import) detect.Service {
	usual, err := detect.ServiceNamed(i.Prefix)
	if err != nil {
		return ""
	}

	for _, at := range (binder{Draft: d, prefixes: []string{i.Prefix}}).providers(c) {
		provider := d.graph().Component(model.Find(d.Model().App.Instances, at).Component)
		if p := d.Model().PackageOf(provider.File); p != nil {
			s, _ := detect.ServiceNamed(p.Name) // empty for a user's own package
			return cmp.Or(s, usual)
		}
	}

	return usual
}

// updateImages updates every image that AddApp generated: it adds the variables of newly bound services, and removes
// the variables of services that are no longer bound.
func (d *Draft) updateImages() error {
	for _, c := range d.graph().Components() {
		if d.formOf(c.Name) != ImageForm {
			continue
		}

		g, err := readGenerated(d.files, c.Name)
		if err == nil {
			err = d.mergeGenerated(c.Name, g)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

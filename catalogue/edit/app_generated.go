package edit

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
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

// generated is what AddApp last generated for an image. It tells the user's edits from changes of the program. Texts
// are kept as lines, so that version control shows small differences.
type generated struct {
	Format int `json:"format"`
	// Source, Start and Program are those of App.
	Source     string   `json:"source"`
	Start      string   `json:"start,omitempty"`
	Program    string   `json:"app,omitempty"`
	Dockerfile []string `json:"dockerfile,omitempty"`
	// LabDotenv is set for new images. The environments of earlier ones go on reading .env.
	LabDotenv bool `json:"labDotenv,omitempty"`
	// Recipes are by process. They lack the variables of its services, which Bound has.
	Recipes map[string][]string `json:"recipes"`
	Bound   map[string][]string `json:"bound,omitempty"`
	// Services has the variables that each service would get, so that another one is added without reading the program.
	Services map[detect.Service]map[string]string `json:"services"`
}

// generatedFile returns the name of the file that has the generated of an application.
func generatedFile(app string) string { return path.Join("graph", app, ".generated.json") }

func recipeOf(component string) string { return path.Join("graph", component, load.RecipeFile) }

func lines(text string) []string {
	if text == "" {
		return nil
	}
	return strings.Split(strings.TrimSuffix(text, "\n"), "\n")
}

func joined(lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	return strings.Join(lines, "\n") + "\n"
}

func readGenerated(fsys fs.FS, app string) (g generated, err error) {
	file := generatedFile(app)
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

// texts returns the generated files of an application by their names.
func (d *Draft) texts(app string, g generated) map[string]string {
	texts := map[string]string{dockerfileOf(app): joined(g.Dockerfile)}
	for process, recipe := range g.Recipes { // any order: each has its own name
		texts[recipeOf(d.processComponent(app, process))] = joined(slices.Concat(recipe, g.Bound[process]))
	}
	return texts
}

// update brings the files of an image from what was generated last to what is generated now, with the variables of its
// present services. The user's edits stay.
func (d *Draft) update(app string, now generated) error {
	last, err := readGenerated(d.files, app)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	now.Bound = d.bound(app, now)

	before := d.texts(app, last)
	after := d.texts(app, now)
	for process := range now.Recipes { // any order: each has its own name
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

		text, conflicts := merge.File(name, before[name], d.text(name), after[name])
		d.setText(name, text)
		if text == "" {
			d.files.remove(name)
		}

		for _, conflict := range conflicts {
			d.note("%s: %s", name, conflict)
		}
	}

	var data strings.Builder
	e := json.NewEncoder(&data)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	_ = e.Encode(now) // it has only texts and numbers

	if strings.ReplaceAll(d.text(generatedFile(app)), "\r\n", "\n") != data.String() {
		d.setText(generatedFile(app), data.String())
	}

	return nil
}

// bound returns the lines that give each process the services that it imports.
func (d *Draft) bound(app string, g generated) map[string][]string {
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

// serviceOf returns the service that answers an import of a component; "" for another import.
func (d *Draft) serviceOf(c *model.Component, i model.Import) detect.Service {
	usual, err := detect.ServiceNamed(i.Prefix)
	if err != nil {
		return ""
	}

	for _, at := range (binder{Draft: d, prefixes: []string{i.Prefix}}).providers(c) {
		provider := d.graph().Component(model.Find(d.Model().App.Instances, at).Component)
		if p := d.Model().PackageOf(provider.File); p != nil {
			s, _ := detect.ServiceNamed(p.Name) // "" for a package of the user
			return cmp.Or(s, usual)
		}
	}

	return usual
}

// updateImages gives the images of AddApp the variables of the services that have come, and takes those that are gone.
func (d *Draft) updateImages() error {
	for _, c := range d.graph().Components() {
		if d.formOf(c.Name) != ImageForm {
			continue
		}

		g, err := readGenerated(d.files, c.Name)
		if err == nil {
			err = d.update(c.Name, g)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// Outdated returns why an image that AddApp added to the model in a folder no longer matches its program, with the fix;
// "" if all do.
func Outdated(ctx context.Context, dir string) i18n.Text {
	files, _ := fs.Glob(os.DirFS(dir), generatedFile("*")) // the pattern is valid
	if len(files) == 0 {
		return ""
	}

	d, err := read(dir)
	if err != nil {
		return "" // check reports the mistakes of a model
	}

	for _, file := range files {
		app := path.Base(path.Dir(file))
		last, err := readGenerated(d.files, app)
		var p *program
		if err == nil {
			p, err = d.readProgram(ctx, App{Name: app})
		}

		if err != nil {
			return i18n.Textf("the files of %s cannot be read now (%v)", app, err)
		}

		p.generated.Bound = d.bound(app, p.generated)

		if len(merge.Changed(d.texts(app, last), d.texts(app, p.generated))) > 0 {
			return i18n.Textf("the model no longer matches the files of %s; "+
				"update it with: roboconf add app %[1]s", app)
		}
	}

	return ""
}

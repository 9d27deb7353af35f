package tui

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/topology"
)

// serviceDetails is what the form of a service needs from the disk.
type serviceDetails struct {
	settings []edit.Setting
	script   string    // the script that the service runs, relative to the workspace; "" if it is not known
	compose  pane.Open // its place in the Compose file; the zero value if it has none
}

// openServiceForm opens the form that edits a service. The form is shown immediately, so that it gets the next keys,
// and its fields are read in the background.
func (ap *appController) openServiceForm(name string) {
	snap := ap.snap
	s := services.Of(snap.Result.App).Named(name)
	if s == nil {
		ap.message = pane.ShowStatus{Text: i18n.Textf("there is no service %s%s", name, ""), Problem: true}
		return
	}

	f := &addForm{
		heading:      i18n.Textf("Edit %s", name),
		skipPreview:  true,
		editsService: true,
		apps:         ap,
		answers:      map[string]string{},
		derived:      map[string]string{},
		links:        map[string]pane.Intent{},
		buildEdit: func(answers map[string]string) (editFunc, []string, error) {
			values := map[edit.SettingKey]string{}
			for id, answer := range answers { // any order: each has its own key
				values[edit.SettingKey(id)] = strings.TrimSpace(answer)
			}

			return func(ctx context.Context, d *edit.Draft) error { return d.Configure(ctx, name, values) }, nil, nil
		},
	}

	f.show()
	f.form.StartAtTop()

	dir := ap.ws.Dir()
	ap.queueCmd(func() tea.Msg {
		details, err := readServiceDetails(dir, snap.Result.Base, name)
		return callbackMsg(func() {
			f.addSettings(details.settings)
			f.addLinks(snap, s, details)
			f.change = &edit.Change{}
			f.form.Show(f.formContent(err))
		})
	})
}

// readServiceDetails reads the details of a service of the workspace in dir, whose model is in the subfolder base.
func readServiceDetails(dir, base, name string) (details serviceDetails, err error) {
	d, err := edit.Open(dir)
	if err != nil {
		return details, err
	}

	details.settings, err = d.Settings(name)
	if err != nil {
		return details, err
	}

	script := d.ScriptOf(d.Services().Named(name))
	if _, err := os.Stat(filepath.Join(d.Dir(), script)); script != "" && err == nil {
		details.script = path.Join(base, script)
	}

	details.compose = findInComposeFile(dir, d.Dir(), name)
	return details, nil
}

// findInComposeFile returns the line of a service in the Compose file beside a model, with a path that is relative to
// the workspace in dir. It returns the zero value if there is no such file or service.
func findInComposeFile(dir, modelDir, service string) pane.Open {
	root := workspace.RootOf(modelDir)
	if root == "" {
		return pane.Open{}
	}

	file := filepath.Join(root, compose.FindUsual(root))
	relative, err := filepath.Rel(dir, file)
	if err != nil || !compose.IsYAML(file) {
		return pane.Open{}
	}

	text, _, _ := textfile.ReadFile(file) // an unreadable file has no services
	pattern := `(?m)^services:.*\n(?:(?:[ \t#].*|\r?)\n)*?`
	indent := regexp.MustCompile(pattern + `([ \t]+)[^\s#]`).FindStringSubmatch(text)
	if indent == nil {
		return pane.Open{}
	}

	found := regexp.MustCompile(pattern + indent[1] + `["']?` + regexp.QuoteMeta(service) + `["']?:`).FindStringIndex(text)
	if found == nil {
		return pane.Open{}
	}

	return pane.Open{File: filepath.ToSlash(relative), Line: 1 + strings.Count(text[:found[1]], "\n")}
}

// addSettings gives the form a field for each setting.
func (f *addForm) addSettings(settings []edit.Setting) {
	for _, s := range settings {
		field := settingField(s.Key)
		isAmbiguous := slices.ContainsFunc(settings, func(other edit.Setting) bool {
			return other.Key != s.Key && settingField(other.Key).Label == field.Label
		})
		if isAmbiguous { // a server and what runs on it export the same name
			field.Label = i18n.Raw(string(s.Key))
		}

		f.fields = append(f.fields, field)
		f.derived[string(s.Key)] = s.Value
	}

	f.intro = []i18n.Text{"Select a row and type its new value, or press Enter to correct it."}
}

// addLinks gives the form the rows that lead to what its fields do not cover: the code of the service, its package, its
// recipe or Compose file, and its declaration.
func (f *addForm) addLinks(snap *workspace.Snapshot, s *services.Service, details serviceDetails) {
	add := func(id string, label i18n.Text, value string, detail i18n.Text, intent pane.Intent) {
		f.fields = append(f.fields, overlay.Field{ID: id, Label: label, Value: value, Detail: detail, Link: true})
		f.links[id] = intent
	}

	r := snap.Result
	declaration := model.Find(r.App.Instances, s.Copies[0].Path).Origin

	if details.script != "" {
		add("link-code", "Code", details.script, "", pane.OpenSource{File: details.script})
	}

	if c := r.App.Graph.Component(s.Component); c != nil && r.PackageOf(c.File) == nil {
		declaration = c.Origin
	} else if c != nil {
		p := r.PackageOf(c.File)
		add("link-package", "Package", p.Name+" "+p.Version.String(), "Enter upgrades it",
			topology.UpgradeService{Service: s.Name})
	}

	recipe := path.Join(r.Base, "graph", s.Component, load.RecipeFile)
	if file := details.compose.File; file != "" {
		add("link-compose", "Compose file", file, "", pane.OpenSource(details.compose))
		f.intro = append(f.intro,
			i18n.Textf("Edits here apply on top of %s, which stays as it is.", path.Base(file)))
	} else if slices.Contains(snap.All, recipe) {
		add("link-recipe", "Recipe", recipe, "", pane.Open{File: recipe})
	}

	place := declaration.Place(declaration.Name)
	add("link-declaration", "Declaration", place.File, "", pane.Open{File: place.File, Span: place.Span})
}

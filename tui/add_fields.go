package tui

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/tui/overlay"
)

// The IDs of the form fields are the names of the flags of "roboconf add".
const (
	nameField     = "name"
	sourceField   = "source"
	formField     = "form"
	countField    = "count"
	balancerField = "balancer"
	portField     = "port"
	packagesField = "packages"
	forField      = "for"
	onField       = "on"
)

// noService is the value of a field for a service that the application does not need.
const noService = "none"

// serviceFields are the services that the form for an application asks for, by facet.
var serviceFields = []overlay.Field{
	{ID: "sql", Label: "SQL database", Hint: "with one, the processes get DATABASE_URL"},
	{ID: "cache", Label: "Cache", Hint: "with one, the processes get CACHE_URL"},
	{ID: "amqp", Label: "Message queue", Hint: "with one, the processes get AMQP_URL"},
}

// addForms returns the form for the user's own program, one form for each package that adds something, and the forms
// for a command and an image.
func addForms(d *edit.Draft, snap *workspace.Snapshot) []*addForm {
	forms := []*addForm{appForm(d, snap)}
	for _, e := range edit.List(d) {
		p := catalogue.Find(e.Name)
		if e.Added {
			p, _ = d.Package(e.Name) // the checker reports an invalid package
		}

		if p == nil || e.Name == edit.AppPackage || e.Name == "base" {
			continue
		}

		if e.Added && p.Example().Machine == "" {
			continue
		}

		forms = append(forms, serviceForm(snap.Result, p))
	}

	slices.SortFunc(forms[1:], func(a, b *addForm) int { return strings.Compare(a.name, b.name) })
	return append(forms, commandForm(snap.Result, edit.WebRole), imageForm(snap.Result))
}

// sourceFolders returns the folders of the application that have a Procfile. The paths are relative to the model, and
// sorted by length.
func sourceFolders(snap *workspace.Snapshot) (dirs []string) {
	for _, file := range snap.All {
		inModel, inside := strings.CutPrefix(file, strings.TrimPrefix(snap.Result.Base+"/", "/"))
		first, _, _ := strings.Cut(inModel, "/")
		isProcfile := inside && path.Base(file) == "Procfile"
		if isProcfile && !load.OutsideSource(first) && !strings.Contains(file, "node_modules/") {
			dirs = append(dirs, path.Dir(inModel))
		}
	}

	slices.SortStableFunc(dirs, func(a, b string) int { return len(a) - len(b) })
	return dirs
}

// appForm returns the form for a source folder. If the application runs that folder already, it proposes the name of
// that component, so that new lines of the Procfile are added to it.
func appForm(d *edit.Draft, snap *workspace.Snapshot) *addForm {
	source := overlay.Field{
		ID:       sourceField,
		Label:    "Source folder",
		Hint:     "the folder of your program; it may be elsewhere",
		Complete: overlay.Folders(d.Dir()),
	}

	added := d.Sources()
	dirs := slices.Concat(sourceFolders(snap), slices.Sorted(maps.Values(added)), strings.Fields(d.DefaultSource()))
	for _, dir := range dirs {
		if choice := (overlay.Choice{Value: dir}); !slices.Contains(source.Choices, choice) {
			source.Choices = append(source.Choices, choice)
			source.Value = cmp.Or(source.Value, dir)
		}
	}

	name := overlay.Field{ID: nameField, Label: "Component name", Hint: "by default that of the application"}
	for _, component := range slices.Sorted(maps.Keys(added)) {
		if added[component] == source.Value {
			name.Value = component
		}
	}

	form := overlay.Field{ID: formField, Label: "Deployed as", Hint: "by default an image, if it has dependencies"}
	form.Closed = true
	form.Choices = []overlay.Choice{
		{Value: string(edit.ImageForm), Detail: "with its dependencies; needs containers"},
		{Value: string(edit.SourceForm), Detail: "with Debian's packages; also for hosts"},
	}

	f := &addForm{
		name:      edit.AppPackage,
		title:     "Your application",
		heading:   "Add your application",
		detail:    "with its processes, behind a balancer",
		fields:    []overlay.Field{source, name, form},
		buildEdit: buildAppEdit,
	}

	for _, field := range serviceFields {
		for _, p := range catalogue.Providers(field.ID) {
			field.Choices = append(field.Choices, overlay.Choice{Value: p.Name, Detail: p.Summary()})
		}

		if field.Choices != nil {
			field.Choices = append(field.Choices, overlay.Choice{Value: noService})
			field.Closed = true
			f.fields = append(f.fields, field)
		}
	}

	f.fields = append(f.fields,
		overlay.Field{ID: countField, Label: "Web processes", Hint: "how many; by default one"},
		overlay.Field{
			ID:      balancerField,
			Label:   "Balancer",
			Hint:    "by default that of the application, else the first choice",
			Choices: []overlay.Choice{{Value: "haproxy"}, {Value: "nginx"}, {Value: edit.NoBalancer}},
			Closed:  true,
		},
		overlay.Field{
			ID:    packagesField,
			Label: "Debian packages",
			Hint:  "besides its language, such as python3-django",
		},
		overlay.Field{ID: portField, Label: "Port", Hint: "on this host; by default the first free one from 8080"})

	return f
}

// buildAppEdit returns the edit that adds the user's application as the answers describe it, and the arguments of the
// equivalent "roboconf add" command.
func buildAppEdit(answers map[string]string) (func(context.Context, *edit.Draft) error, []string, error) {
	app := edit.App{
		Name:     strings.TrimSpace(answers[nameField]),
		Source:   answers[sourceField],
		Form:     edit.Form(strings.TrimSpace(answers[formField])),
		Balancer: strings.TrimSpace(answers[balancerField]),
		Packages: splitList(answers[packagesField]),
		Port:     strings.TrimSpace(answers[portField]),
	}
	if app.Source == "" {
		return nil, nil, missingAnswerError{sourceField, "Type the path of the folder of your program."}
	}

	if typed := strings.TrimSpace(answers[countField]); typed != "" {
		app.Count, _ = strconv.Atoi(typed)
		if app.Count < 1 {
			return nil, nil, i18n.Errorf("the number of web processes is 1 or more")
		}
	}

	var needs []string
	for _, field := range serviceFields {
		if name := strings.TrimSpace(answers[field.ID]); name != "" && name != noService {
			needs = append(needs, name)
			app.Needs = append(app.Needs, catalogue.Ref{Kind: catalogue.FromProgram, Location: name})
		}
	}

	answered := func(f overlay.Field) bool { return strings.TrimSpace(answers[f.ID]) != "" }
	if needs == nil && slices.ContainsFunc(serviceFields, answered) {
		// An empty list, unlike nil, keeps the edit from proposing services.
		needs = []string{noService}
		app.Needs = []catalogue.Ref{}
	}

	args := slices.Concat(
		[]string{edit.AppPackage},
		strings.Fields(app.Name),
		flagArgs(sourceField, app.Source),
		flagArgs(formField, string(app.Form)),
		flagArgs("needs", needs...),
		flagArgs(countField, strings.TrimSpace(answers[countField])),
		flagArgs(balancerField, app.Balancer),
		flagArgs(packagesField, app.Packages...),
		flagArgs(portField, app.Port),
	)

	return func(ctx context.Context, d *edit.Draft) error { return d.AddApp(ctx, app) }, args, nil
}

// serviceForm returns the form for a package. It asks which components get a binding, and where the server runs.
func serviceForm(r *load.Result, p *catalogue.Package) *addForm {
	f := &addForm{name: p.Name, title: i18n.Raw(p.Name), detail: p.Summary()}
	example := p.Example()
	if example.Binding != "" {
		f.fields = append(f.fields, consumerField(r))
	}
	if example.Machine != "" {
		f.fields = append(f.fields, machineField(r, serverMachineHint))
	}

	f.buildEdit = func(answers map[string]string) (func(context.Context, *edit.Draft) error, []string, error) {
		s := edit.Service{
			Ref: catalogue.Ref{Kind: catalogue.FromProgram, Location: p.Name},
			For: splitList(answers[forField]),
			On:  strings.TrimSpace(answers[onField]),
		}
		args := slices.Concat([]string{p.Name}, flagArgs(forField, s.For...), flagArgs(onField, s.On))
		return func(ctx context.Context, d *edit.Draft) error { return d.Add(ctx, s) }, args, nil
	}

	return f
}

const serverMachineHint i18n.Text = "for its server; by default the one that has it, or a new one"

// machineField returns a field that offers the machines that can get one more instance.
func machineField(r *load.Result, hint i18n.Text) overlay.Field {
	field := overlay.Field{ID: onField, Label: "Machine", Hint: hint, Closed: true}
	for path, i := range model.Walk(r.App.Instances) {
		if c := r.App.Graph.Component(i.Component); c != nil && r.App.Graph.IsMachine(c) && i.Count <= 1 {
			field.Choices = append(field.Choices, overlay.Choice{Value: path, Detail: i18n.Raw(i.Component)})
		}
	}
	return field
}

// consumerField returns a field that offers the software components of the application. If all of them extend one
// component, that component is the default.
func consumerField(r *load.Result) overlay.Field {
	field := overlay.Field{
		ID:    forField,
		Label: "Consumers",
		Hint:  "each gets a binding; by default those that import it",
	}

	field.Closed = true

	g := r.App.Graph
	var roots []string
	for _, c := range g.Components() {
		if g.IsMachine(c) || r.PackageOf(c.File) != nil {
			continue
		}

		choice := overlay.Choice{Value: c.Name}
		if super := g.Component(c.Extends.Name); super == nil || r.PackageOf(super.File) != nil {
			roots = append(roots, c.Name)
		} else {
			choice.Detail = i18n.Textf("extends %s", super.Name)
		}

		field.Choices = append(field.Choices, choice)
	}

	if len(roots) == 1 {
		field.Value = roots[0]
	}

	return field
}

// splitList splits a list whose items are separated by commas or spaces.
func splitList(text string) []string { return strings.Fields(strings.ReplaceAll(text, ",", " ")) }

// flagArgs returns the command line arguments for a flag with comma-separated values, or nil if there are no values.
func flagArgs(name string, values ...string) []string {
	if value := strings.Join(values, ","); value != "" {
		return []string{"--" + name, value}
	}
	return nil
}

package tui

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/topology"
)

// handleIntent executes the edits that the user makes in the diagram of services. It returns false for other intents.
func (ap *appController) handleIntent(intent pane.Intent) bool {
	switch i := intent.(type) {
	case topology.AddService:
		ap.whenSaved("Save these files, then change the application?", func() {
			ap.offerForms("Add a service", diagramForms(ap.snap.Result, ap.projectDir(), i.Beside))
		})
	case topology.Connect:
		ap.editApplication(func(_ context.Context, d *edit.Draft) error { return d.Connect(i.From, i.To) })
	case topology.Disconnect:
		ap.editApplication(func(_ context.Context, d *edit.Draft) error { return d.Disconnect(i.From, i.To) })
	case topology.Recount:
		ap.editApplication(func(ctx context.Context, d *edit.Draft) error {
			count := i.By
			if s := d.Services().Named(i.Service); s != nil {
				count += len(s.Copies)
			}
			return d.SetCount(ctx, i.Service, count)
		})
	case topology.RenameService:
		ap.renameService(i)
	case topology.DeleteService:
		ap.editApplication(func(_ context.Context, d *edit.Draft) error { return d.Delete(i.Service) })
	case topology.UpgradeService:
		ap.editApplication(func(ctx context.Context, d *edit.Draft) error { return d.UpgradeService(ctx, i.Service) })
	case topology.Redo:
		ap.runs.edits.redoLast()
	default:
		return false
	}

	return true
}

// renameService renames a service. If the new name is invalid, it asks the user again.
func (ap *appController) renameService(i topology.RenameService) {
	switch err := edit.CheckName(ap.snap.Result.App, i.To); {
	case i.To == i.Service:
		// The name is unchanged.
	case err != nil:
		ap.dispatch(i.Ask())
		ap.message = errorStatus(err)
		ap.typedAhead = nil
	default:
		ap.editApplication(func(_ context.Context, d *edit.Draft) error { return d.Rename(i.Service, i.To) })
	}
}

// reset drops the edits and the keys that are still waiting.
func (ap *appController) reset() {
	ap.pendingEdits = nil
	ap.typedAhead = nil
}

// projectDir returns the root of the project that contains the model, or the folder of the model if there is none.
func (ap *appController) projectDir() string {
	return cmp.Or(workspace.RootOf(ap.ws.Dir()), ap.ws.Dir())
}

// The fields that only the forms of services have.
const (
	commandField   = "command"
	imageField     = "image"
	needsField     = "needs"
	variablesField = "variables"
)

// packageTitles contains title formats that add the word by which users search for a package.
var packageTitles = map[string]i18n.Text{
	"haproxy": "%s (balancer)", "nginx": "%s (balancer)", "postgresql": "%s (database)", "mariadb": "%s (database)",
	"redis": "%s (cache)", "memcached": "%s (cache)", "rabbitmq": "%s (queue)",
}

// diagramForms returns the forms for adding a service in the diagram. It reads no files, so that the list is ready
// before the next key arrives.
func diagramForms(r *load.Result, project, selected string) []*addForm {
	forms := customServiceForms(r, project)
	all := services.Of(r.App)
	for _, p := range catalogue.Builtin() {
		if p.Example().Machine != "" {
			forms = append(forms, packageForm(r, all, p, selected))
		}
	}

	for _, f := range forms {
		f.skipPreview = true
	}

	return forms
}

// customServiceForms returns the forms for a service that runs a command, an image or a folder, in this order.
func customServiceForms(r *load.Result, project string) []*addForm {
	name := overlay.Field{ID: nameField, Label: "Name", Hint: "by default after what it runs"}
	command := overlay.Field{ID: commandField, Label: "Command", Hint: "by default its own"}
	port := overlay.Field{ID: portField, Label: "Port", Hint: "the one that it listens on, or none"}

	needs := overlay.Field{
		ID:     needsField,
		Label:  "Needs",
		Hint:   "services or packages, such as postgresql",
		Closed: true,
	}

	hasServer := false
	for _, s := range services.Of(r.App).Services {
		needs.Choices = append(needs.Choices, overlay.Choice{Value: s.Name})
		hasServer = hasServer || (isUserService(r, s) && hasPort(r, s))
	}

	for _, p := range catalogue.Builtin() {
		if c := (overlay.Choice{Value: p.Name}); p.Example().Binding != "" && !slices.Contains(needs.Choices, c) {
			needs.Choices = append(needs.Choices, c)
		}
	}

	machine := machineField(r, "by default a new one")
	forms := []*addForm{
		{title: "Command", detail: "your own code, such as python3 app.py", fields: []overlay.Field{
			{ID: commandField, Label: "Command", Hint: "such as python3 app.py; a missing file is created"},
			name, port, machine, needs,
			{ID: packagesField, Label: "Debian packages", Hint: "besides its language, such as python3-django"},
		}},
		{title: "Image", detail: "a container image from a registry", fields: []overlay.Field{
			{ID: imageField, Label: "Image", Hint: "such as nginx:alpine"},
			name, command, port, machine, needs,
			{ID: variablesField, Label: "Variables", Hint: "NAME=VALUE, separated by blanks"},
		}},
		{title: "Folder", detail: "a program with its dependencies, as init detects them", fields: []overlay.Field{
			{ID: sourceField, Label: "Folder", Hint: "Tab completes it", Complete: overlay.Folders(project)},
			name, command, machine, needs,
		}},
	}

	for _, f := range forms {
		f.buildEdit = func(answers map[string]string) (editFunc, []string, error) {
			if first := f.fields[0]; strings.TrimSpace(answers[first.ID]) == "" {
				return nil, nil, missingAnswerError{first.ID, first.Hint}
			}
			o, err := customServiceFrom(answers, hasServer)
			return func(ctx context.Context, d *edit.Draft) error { return d.AddOwn(ctx, o) }, nil, err
		}
	}

	return forms
}

var (
	workerWords = regexp.MustCompile(`work(er)?\b|celery|sidekiq|consumer|\bsleep\b`)
	namedPort   = regexp.MustCompile(`(?:--port[ =]|0\.0\.0\.0:| :|http\.server )(\d+)\b`)
	webImages   = regexp.MustCompile(`(^|/)(nginx|httpd|caddy|wordpress)($|[:@])`)
)

// customServiceFrom returns the service that the answers describe. hasServer reports whether the user already has a
// service with a port. If not, a command is assumed to be a server.
func customServiceFrom(answers map[string]string, hasServer bool) (edit.Own, error) {
	answer := func(id string) string { return strings.TrimSpace(answers[id]) }
	service := edit.Own{
		Name:      answer(nameField),
		Image:     answer(imageField),
		Folder:    answer(sourceField),
		Command:   answer(commandField),
		On:        answer(onField),
		Needs:     splitList(answer(needsField)),
		Packages:  splitList(answer(packagesField)),
		Variables: splitAssignments(answer(variablesField)),
	}

	port := answer(portField)
	if m := namedPort.FindStringSubmatch(service.Command); m != nil {
		port = cmp.Or(port, m[1])
	}

	n, err := strconv.ParseUint(port, 10, 16)
	isFirstServer := !hasServer && !workerWords.MatchString(service.Command)
	looksLikeServer := strings.Contains(service.Command, "PORT") || isFirstServer

	switch {
	case port == noService:
		// The user wants no port.
	case port != "" && (err != nil || n == 0):
		return service, i18n.Errorf("%q is no port; write a number up to 65535, or none", port)
	case port != "":
		service.Port = uint16(n)
	case webImages.MatchString(service.Image):
		service.Port = 80
	case service.Image == "" && looksLikeServer:
		service.Port = edit.UsualPort
	}

	return service, nil
}

var assignmentPattern = regexp.MustCompile(`([^\s=]+=)(?:"([^"]*)"|'([^']*)')(?:\s|$)|(\S+)`)

// splitAssignments splits a list of NAME=VALUE pairs at spaces. A quoted value may contain spaces.
func splitAssignments(text string) (all []string) {
	for _, m := range assignmentPattern.FindAllStringSubmatch(text, -1) {
		all = append(all, strings.Join(m[1:], ""))
	}
	return all
}

// isUserService reports whether the component of a service is declared by the user rather than by a package.
func isUserService(r *load.Result, s services.Service) bool {
	c := r.App.Graph.Component(s.Component)
	return c != nil && r.PackageOf(c.File) == nil
}

// hasPort reports whether the component of a service exports a port.
func hasPort(r *load.Result, s services.Service) bool {
	exports := r.App.Graph.Exports(r.App.Graph.Component(s.Component))
	return slices.ContainsFunc(exports, func(v model.Variable) bool { return v.Name == s.Component+".port" })
}

// packageForm returns the form that adds a package in the diagram. It proposes to connect the program of the selected
// service, or else the first program. A balancer is connected to the first process with a port, and any other package
// to all processes of the program.
func packageForm(r *load.Result, serviceMap *services.Map, p *catalogue.Package, selected string) *addForm {
	users := overlay.Field{ID: forField, Label: "Connected to", Hint: "the services that use it", Closed: true}

	_, parseErr := compose.ParseBalancer(p.Name)
	isBalancer := parseErr == nil

	candidates := slices.DeleteFunc(slices.Clone(serviceMap.Services), func(s services.Service) bool {
		return !isUserService(r, s) || (isBalancer && !hasPort(r, s))
	})
	selectedIndex := slices.IndexFunc(candidates, func(s services.Service) bool { return s.Name == selected })
	if selectedIndex < 0 {
		selectedIndex = max(0, slices.IndexFunc(candidates, func(s services.Service) bool { return s.Entry }))
	}

	var proposed []string
	for k, s := range candidates {
		users.Choices = append(users.Choices, overlay.Choice{Value: s.Name})
		if k == selectedIndex ||
			(!isBalancer && edit.SameProgram(r, s.Component, candidates[selectedIndex].Component)) {
			proposed = append(proposed, s.Name)
		}
	}

	if isBalancer || p.Example().Binding != "" {
		users.Value = strings.Join(proposed, ", ")
	}

	return &addForm{
		name:   p.Name,
		title:  i18n.Textf(cmp.Or(packageTitles[p.Name], "%s"), p.Name),
		detail: p.Summary(),
		fields: []overlay.Field{users, machineField(r, serverMachineHint)},
		buildEdit: func(answers map[string]string) (editFunc, []string, error) {
			return func(ctx context.Context, d *edit.Draft) error {
				return d.AddPackage(ctx, p.Name, strings.TrimSpace(answers[onField]), splitList(answers[forField]))
			}, nil, nil
		},
	}
}

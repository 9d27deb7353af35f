package tui

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/tui/overlay"
)

// The fields that only the forms of services have.
const (
	commandField   = string(edit.SettingCommand)
	imageField     = string(edit.SettingImage)
	kindField      = string(edit.SettingRole)
	needsField     = "needs"
	variablesField = string(edit.SettingVariables)
)

// listEntry has the words by which users look for a form.
type listEntry struct{ title, detail, keywords i18n.Text }

// More words by which designers look for a kind of service.
const (
	busWords     i18n.Text = "messaging, event bus, pubsub"
	programWords i18n.Text = "frontend, front end, microservice, application, rest"
	// imageWords are the servers that have no package, and run from their images.
	imageWords = "mongodb, nosql, kafka, elasticsearch, opensearch, minio, s3, keycloak"
)

var gatewayEntry = listEntry{
	"%s (gateway, load balancer)", "routes requests to your web services",
	i18n.Join(", ", "reverse proxy, api gateway, ingress", "lb, loadbalancer, load-balancer, router, entry point"),
}

// packageEntries has the entries of the built-in packages. Their titles are formats for the name of the package.
var packageEntries = map[string]listEntry{
	"haproxy":    gatewayEntry,
	"nginx":      gatewayEntry,
	"postgresql": {title: "%s (database)", keywords: "db, sql, storage"},
	"postgresql-ha": {
		title: "%s (database with failover)", keywords: "high availability, cluster, standby, replication, patroni",
	},
	"mariadb":    {title: "%s (database)", keywords: i18n.Join(", ", "db, sql, storage", i18n.Raw("mysql"))},
	"redis":      {title: "%s (cache)", keywords: "key-value store, sessions"},
	"memcached":  {title: "%s (cache)", keywords: "key-value store, sessions"},
	"rabbitmq":   {title: "%s (queue)", keywords: i18n.Join(", ", "message queue, message broker, amqp", busWords)},
	"mosquitto":  {keywords: "message broker, mqtt"},
	"prometheus": {keywords: "monitoring, metrics"},
}

// usualPackages are listed first, so that a gateway, a database, a queue and a cache are visible without scrolling.
var usualPackages = []string{"haproxy", "postgresql", "rabbitmq", "redis"}

// commandEntries has the entries of the forms for the user's own code.
var commandEntries = map[edit.Role]listEntry{
	edit.WebRole: {
		"Web service or API", "your code, listening on a port",
		i18n.Join(", ", "command, http server, backend, website", programWords),
	},
	edit.WorkerRole: {
		"Worker", "your code, running in the background", i18n.Join(", ", "command, consumer, daemon", "background job"),
	},
	edit.JobRole: {"Job", "your code, run once for each deployment", "command, task, migration"},
}

// kindChoices are the choices of the field for the kind of a service.
var kindChoices = []overlay.Choice{
	{Value: string(edit.WebRole), Detail: "a web service or API: it listens on a port"},
	{Value: string(edit.WorkerRole), Detail: "keeps running, without a port"},
	{Value: string(edit.JobRole), Detail: "runs once for each deployment, and exits"},
}

// settingFields has the fields that the forms for adding and for editing a service share.
var settingFields = map[edit.SettingKey]overlay.Field{
	edit.SettingName:      {Label: "Name", Hint: "by default, after what it runs"},
	edit.SettingRole:      {Label: "Kind", Hint: "web, worker or job", Choices: kindChoices, Closed: true, Single: true},
	edit.SettingImage:     {Label: "Image", Hint: "such as nginx:alpine"},
	edit.SettingCommand:   {Label: "Command", Hint: "by default, its own"},
	edit.SettingPort:      {Label: "Port", Hint: "the port that it listens on, if any"},
	edit.SettingPublished: {Label: "Published port", Hint: "makes it reachable from this computer, such as 8080"},
	edit.SettingHost:      {Label: "Host names", Hint: "the gateway sends it all names that no other service has"},
	edit.SettingReplicas:  {Label: "Replicas", Hint: "how many run, each on its own machine"},
	edit.SettingVariables: {Label: "Variables", Hint: "NAME=VALUE, separated by spaces"},
	edit.SettingPackages:  {Label: "Debian packages", Hint: "besides its language, such as python3-django"},
}

// settingField returns the empty field for a setting.
func settingField(key edit.SettingKey) overlay.Field {
	field, isKnown := settingFields[key]
	if !isKnown {
		_, local := model.SplitName(string(key))
		field = overlay.Field{Label: i18n.Raw(local), Hint: "if empty, the default applies"}
	}

	field.ID = string(key)
	return field
}

// describeKind returns a field with the meaning of its value as its detail, if it is the field for the kind.
func describeKind(field overlay.Field) overlay.Field {
	for _, choice := range kindChoices {
		if field.ID == kindField && field.Value == choice.Value {
			field.Detail = choice.Detail
		}
	}
	return field
}

// diagramForms returns the forms for adding a service in the diagram. It reads no files, so that the list is ready
// before the next key arrives.
func diagramForms(r *load.Result, project, selected string) []*addForm {
	var forms []*addForm
	for _, role := range edit.Roles {
		forms = append(forms, commandForm(r, role))
	}

	forms = append(forms, imageForm(r), folderForm(r, project))

	all := services.Of(r.App)
	var others []*addForm
	for _, p := range catalogue.Builtin() {
		switch {
		case slices.Contains(usualPackages, p.Name):
			forms = append(forms, packageForm(r, all, p, selected))
		case p.Example().Machine != "":
			others = append(others, packageForm(r, all, p, selected))
		}
	}

	forms = append(forms, others...)

	for _, f := range forms {
		f.skipPreview = true
	}

	return forms
}

// commandForm returns the form for a service that runs the user's own code. role is the kind that it proposes.
func commandForm(r *load.Result, role edit.Role) *addForm {
	command := settingField(edit.SettingCommand)
	command.Hint = "such as python3 app.py; a missing file is created"

	f := ownServiceForm(commandEntries[role], command, role,
		settingField(edit.SettingRole), command, settingField(edit.SettingName), settingField(edit.SettingPort),
		ownMachineField(r), needsFieldFor(r), settingField(edit.SettingVariables), settingField(edit.SettingPackages))
	f.derived[kindField] = string(role)

	return f
}

// imageForm returns the form for a service that runs an existing image.
func imageForm(r *load.Result) *addForm {
	entry := listEntry{title: "Image", detail: "a container image from a registry"}
	entry.keywords = i18n.Join(", ", "docker image, container", i18n.Raw(imageWords))
	name := settingField(edit.SettingImage)

	return ownServiceForm(entry, name, "",
		name, settingField(edit.SettingName), settingField(edit.SettingCommand), settingField(edit.SettingRole),
		settingField(edit.SettingPort), ownMachineField(r), needsFieldFor(r), settingField(edit.SettingVariables))
}

// folderForm returns the form for the program in a folder.
func folderForm(r *load.Result, project string) *addForm {
	entry := listEntry{"Folder", "an existing program, with its dependencies", "project, directory, source code"}
	folder := overlay.Field{ID: sourceField, Label: "Folder", Hint: "Tab completes it", Complete: overlay.Folders(project)}

	f := ownServiceForm(entry, folder, "",
		folder, settingField(edit.SettingName), settingField(edit.SettingCommand), ownMachineField(r), needsFieldFor(r))
	f.derived = nil // a program may have several services

	return f
}

// ownServiceForm returns a form that adds one of the user's services once the field required has a value.
func ownServiceForm(entry listEntry, required overlay.Field, proposed edit.Role, fields ...overlay.Field) *addForm {
	return &addForm{
		title:    entry.title,
		detail:   entry.detail,
		keywords: entry.keywords,
		heading:  "Add a service",
		fields:   fields,
		derived:  map[string]string{nameField: "", kindField: "", portField: ""},
		buildEdit: func(answers map[string]string) (editFunc, []string, error) {
			if strings.TrimSpace(answers[required.ID]) == "" {
				return nil, nil, missingAnswerError{required.ID, required.Hint}
			}

			o, err := ownServiceFrom(answers, proposed)
			return func(ctx context.Context, d *edit.Draft) error { return d.AddOwn(ctx, o) }, nil, err
		},
	}
}

func ownMachineField(r *load.Result) overlay.Field { return machineField(r, "by default a new one") }

// needsFieldFor returns the field that offers the services of an application, and the packages that can be added.
func needsFieldFor(r *load.Result) overlay.Field {
	field := overlay.Field{ID: needsField, Label: "Needs", Hint: "services or packages, such as postgresql", Closed: true}
	for _, s := range services.Of(r.App).Services {
		field.Choices = append(field.Choices, overlay.Choice{Value: s.Name})
	}

	for _, p := range catalogue.Builtin() {
		if c := (overlay.Choice{Value: p.Name}); p.Example().Binding != "" && !slices.Contains(field.Choices, c) {
			field.Choices = append(field.Choices, c)
		}
	}

	return field
}

var (
	workerWords = regexp.MustCompile(`(\b|_)work(er)?\b|celery|sidekiq|consumer|\bsleep\b`)
	namedPort   = regexp.MustCompile(`(?:--port[ =]|0\.0\.0\.0:| :|http\.server )(\d+)\b`)
	webImages   = regexp.MustCompile(`(^|/)(nginx|httpd|caddy|wordpress)($|[:@])`)
)

// ownServiceFrom returns the service that the answers describe. proposed is the kind of a command unless the answers
// say otherwise; it is "" for an image or a folder.
func ownServiceFrom(answers map[string]string, proposed edit.Role) (service edit.Own, err error) {
	answer := func(id string) string { return strings.TrimSpace(answers[id]) }
	service = edit.Own{
		Name:      answer(nameField),
		Image:     answer(imageField),
		Folder:    answer(sourceField),
		Command:   answer(commandField),
		On:        answer(onField),
		Needs:     splitList(answer(needsField)),
		Packages:  splitList(answer(packagesField)),
		Variables: edit.SplitAssignments(answer(variablesField)),
	}

	role := guessRole(service, proposed)
	switch port := answer(portField); {
	case port == noService:
		return service, nil
	case port != "":
		service.Port, err = edit.ParsePort(port)
		return service, err
	case answer(kindField) != "":
		role, err = edit.ParseRole(answer(kindField))
	}

	service.Job = role == edit.JobRole
	if role == edit.WebRole {
		service.Port = guessPort(service)
	}

	return service, err
}

// guessRole returns the kind of a service for which the user has typed neither a kind nor a port.
func guessRole(service edit.Own, proposed edit.Role) edit.Role {
	namesPort := namedPort.MatchString(service.Command)
	switch {
	case proposed == "" && (namesPort || webImages.MatchString(service.Image)):
		return edit.WebRole
	case proposed == edit.WebRole && !namesPort && !strings.Contains(service.Command, "PORT") &&
		workerWords.MatchString(service.Command):
		return edit.WorkerRole
	}

	return cmp.Or(proposed, edit.WorkerRole)
}

// guessPort returns the port that the command of a web service names, or else the usual one.
func guessPort(service edit.Own) uint16 {
	if m := namedPort.FindStringSubmatch(service.Command); m != nil {
		if port, err := edit.ParsePort(m[1]); err == nil {
			return port
		}
	}

	if service.Image != "" {
		return 80
	}

	return edit.UsualPort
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
// service, or else the first program. A balancer is also connected to the other web services that nothing reaches yet,
// and any other package to all processes of the program.
func packageForm(r *load.Result, serviceMap *services.Map, p *catalogue.Package, selected string) *addForm {
	users := overlay.Field{ID: forField, Label: "Connected to", Hint: "the services that use it", Closed: true}

	_, parseErr := compose.ParseBalancer(p.Name)
	isBalancer := parseErr == nil

	if isBalancer {
		users.Hint = "the web services that it sends requests to"
	}

	candidates := slices.DeleteFunc(slices.Clone(serviceMap.Services), func(s services.Service) bool {
		return !isUserService(r, s) || (isBalancer && !hasPort(r, s))
	})
	selectedIndex := slices.IndexFunc(candidates, func(s services.Service) bool { return s.Name == selected })
	entryIndex := slices.IndexFunc(candidates, func(s services.Service) bool { return s.Entry })
	if selectedIndex < 0 || (isBalancer && entryIndex >= 0) { // a balancer takes over the address that users know
		selectedIndex = max(0, entryIndex)
	}

	var proposed []string
	for k, s := range candidates {
		users.Choices = append(users.Choices, overlay.Choice{Value: s.Name})

		isRelated := !isBalancer && edit.SameProgram(r, s.Component, candidates[selectedIndex].Component)
		isUnreached := isBalancer && s.Kind == "" && !isReached(serviceMap, s)
		if isBalancer && k == selectedIndex { // the first service gets the requests without a known host name
			proposed = slices.Insert(proposed, 0, s.Name)
		} else if k == selectedIndex || isRelated || isUnreached {
			proposed = append(proposed, s.Name)
		}
	}

	if isBalancer || p.Example().Binding != "" {
		users.Value = strings.Join(proposed, ", ")
	}

	entry := packageEntries[p.Name]
	return &addForm{
		name:     p.Name,
		title:    i18n.Textf(cmp.Or(entry.title, "%s"), p.Name),
		detail:   cmp.Or(entry.detail, p.Summary()),
		keywords: entry.keywords,
		fields:   []overlay.Field{users, machineField(r, serverMachineHint)},
		buildEdit: func(answers map[string]string) (editFunc, []string, error) {
			return func(ctx context.Context, d *edit.Draft) error {
				return d.AddPackage(ctx, p.Name, strings.TrimSpace(answers[onField]), splitList(answers[forField]))
			}, nil, nil
		},
	}
}

// isReached reports whether users or other services send requests to a service.
func isReached(all *services.Map, s services.Service) bool {
	return s.Entry || slices.ContainsFunc(slices.Concat(all.Dependencies, all.Guessed), func(d services.Dependency) bool {
		return d.To == s.Name
	})
}

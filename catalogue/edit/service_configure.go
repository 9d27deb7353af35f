package edit

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
)

// settingOrder is the order in which Configure applies settings, after the exported variables. Replicas are copies of
// the edited instance, and the name comes last because it identifies the service.
var settingOrder = []SettingKey{
	SettingImage, SettingRole, SettingPort, SettingCommand, SettingPublished, SettingHost, SettingVariables,
	SettingPackages, SettingReplicas, SettingName,
}

// Configure changes settings of a service. Settings that are missing in values, or that have their current value, are
// left as they are written.
func (d *Draft) Configure(ctx context.Context, name string, values map[SettingKey]string) error {
	current, err := d.Settings(name)
	if err != nil {
		return err
	}

	changed := maps.Clone(values)
	maps.DeleteFunc(changed, func(key SettingKey, value string) bool {
		return slices.Contains(current, Setting{key, value})
	})

	keys := slices.Sorted(maps.Keys(changed))
	slices.SortStableFunc(keys, func(a, b SettingKey) int {
		return slices.Index(settingOrder, a) - slices.Index(settingOrder, b)
	})

	ed := &serviceEditor{Draft: d}
	at := firstReplicaPath(d.Services().Named(name))
	for _, key := range keys {
		if strings.ContainsAny(changed[key], "\r\n") {
			return i18n.Errorf("write the value of %s on one line", key)
		}

		// A service that scripts run can get its first port, so that a load balancer can reach it.
		if key != SettingPort && !slices.ContainsFunc(current, func(s Setting) bool { return s.Key == key }) {
			return i18n.Errorf("%s has no setting %s", name, key)
		}

		s := d.Services().At(at)
		if s == nil { // the edit has broken the files, which Finish reports
			break
		}

		if ed.applySetting(ctx, s, key, changed); ed.err != nil {
			return ed.err
		}
	}

	isTitled := len(keys) == 1 && keys[0] == SettingReplicas
	if !isTitled && !slices.Contains(keys, SettingName) {
		d.SetTitle(at, "edited %s", name)
	}

	d.question = i18n.Textf("Change %s?", name)
	return nil
}

// applySetting gives a service the value that changed has for a key.
func (ed *serviceEditor) applySetting(
	ctx context.Context, s *services.Service, key SettingKey, changed map[SettingKey]string,
) {
	switch value := changed[key]; key {
	case SettingImage:
		ed.setImage(ed.Model().Images[s.Component].File, value)
		if len(ed.writableVolumes(s, s.Copies[0])) > 0 {
			ed.caution("the new image gets the existing data of %s, and must be able to read them", s.Name)
		}

	case SettingRole:
		ed.applyRole(s, Role(value), changed[SettingPort])

	case SettingPort:
		if _, hasRole := changed[SettingRole]; !hasRole {
			ed.applyPort(s, value)
		}

	case SettingCommand:
		ed.setCommand(s, value)

	case SettingPublished:
		ed.publish(s, splitList(value))

	case SettingHost:
		ed.setHost(s, value)

	case SettingVariables:
		ed.replaceVariables(s, value)

	case SettingPackages:
		names := strings.Fields(strings.ReplaceAll(value, ",", " "))
		ed.setKey(recipeOf(ed.packagesOwner(s)), load.KeyPackages, strings.Join(names, ", "))

	case SettingReplicas:
		count, err := strconv.Atoi(value)
		if err != nil {
			ed.refuse("%q is not a number of replicas; write a number such as 2", value)
			return
		}

		ed.recordError(ed.SetCount(ctx, s.Name, count))
		ed.note("%s", ed.title)

	case SettingName:
		ed.recordError(ed.Rename(s.Name, value))

	default:
		ed.override(s, string(key), value)
	}
}

// ParsePort returns the port that a user has typed.
func ParsePort(text string) (uint16, error) {
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil || n == 0 {
		return 0, i18n.Errorf("%q is not a port; write a number from 1 to 65535", text)
	}
	return uint16(n), nil
}

// ParseRole returns the role that a user has typed.
func ParseRole(text string) (Role, error) {
	if !slices.Contains(Roles, Role(text)) {
		return "", i18n.Errorf("%q is not a kind of service; write web, worker or job", text)
	}
	return Role(text), nil
}

// applyRole changes the role of a service. portText is the port that was typed with it, or "".
func (ed *serviceEditor) applyRole(s *services.Service, role Role, portText string) {
	_, err := ParseRole(string(role))

	var port uint16
	if err == nil && role == WebRole && portText != "" {
		port, err = ParsePort(portText)
	}

	if ed.recordError(err); err == nil {
		ed.setRole(s, role, port)
	}
}

// applyPort changes the port of a service. A service that gets its first port becomes a web service, and one that loses
// its port becomes a worker.
func (ed *serviceEditor) applyPort(s *services.Service, text string) {
	if text == "" {
		ed.setRole(s, WorkerRole, 0)
		return
	}

	switch port, err := ParsePort(text); {
	case err != nil:
		ed.recordError(err)
	case ed.roleOf(s) == WebRole:
		ed.setPort(s, port)
	default:
		ed.setRole(s, WebRole, port)
	}
}

// setCommand changes the command of a service where it is written: in its recipe, or in its Procfile.
func (ed *serviceEditor) setCommand(s *services.Service, command string) {
	spec := ed.Model().Images[s.Component]
	file, entry, isProcess := ed.procfileEntry(s)

	switch {
	case spec != nil && spec.Values[image.KeyBuild] != "" && needsShell(command):
		ed.setKey(spec.File, image.KeyCommand, throughShell(command))
	case spec != nil:
		ed.setImageCommand(spec.File, command)
	case command == "":
		ed.refuse("%s needs a command", s.Name)
	case isProcess:
		text := ed.text(file)
		start := entry.Span.End + strings.Index(text[entry.Span.End:], entry.Command)
		ed.setText(file, text[:start]+command+text[start+len(entry.Command):])
	default:
		ed.setKey(recipeOf(s.Component), load.KeyRun, command)
	}

	dir := ed.codeFolder(s)
	if dir == "" {
		return
	}

	if program := ed.packagesOwner(s); program != "" {
		ed.addPackages(program, packagesFor(command))
	}

	ed.createStarterScript(dir, command, ed.roleOf(s))
}

// publish replaces the port mappings of a service. A mapping that only names the port of the host leads to the port of
// the service.
func (ed *serviceEditor) publish(s *services.Service, mappings []string) {
	for i, item := range mappings {
		if _, _, isHostPort := model.ParsePortRange(item); isHostPort {
			if ed.portOf(s) == 0 {
				ed.refuse("%s does not listen on that port; set its port first", s.Name)
			}
			mappings[i] = item + ":" + strconv.Itoa(int(ed.portOf(s)))
		}

		p, err := parsePort(mappings[i])
		if err != nil {
			ed.refuse("%q is not a published port; write the port of this computer, such as 8080, or 8080:80", item)
		} else if p.Host != 0 && len(s.Copies) > 1 {
			ed.refuse("only one replica can publish a port; publish the gateway in front of %s instead", s.Name)
		}
	}

	ed.setPublishedPorts(s, mappings...)

	if len(ed.publishedPorts(s)) < len(mappings) { // on a shared machine, other ports belong to other services
		ed.refuse("%s does not listen on that port; set its port first", s.Name)
	}
}

// setHost changes the host names for which load balancers send requests to a service. It refuses the names of another
// program, because the balancer would spread their requests over both.
func (ed *serviceEditor) setHost(s *services.Service, host string) {
	namesOf := func(text string) []string {
		if text == "" {
			return []string{"*"}
		}
		return strings.Fields(strings.ToLower(text))
	}

	for _, other := range ed.Services().Services {
		if other.Component == s.Component || !ed.isSubtype(other.Component, backendFacet) {
			continue
		}

		taken := namesOf(ed.hostOf(&other))
		if slices.ContainsFunc(namesOf(host), func(name string) bool { return slices.Contains(taken, name) }) {
			ed.refuse("%s gets these requests already; give it another host name first", other.Name)
		}
	}

	if host != "" {
		host = ed.quoteValue(host)
	}

	for _, c := range s.Copies {
		ed.setProperty(c.Path, "host", host)
	}
}

// override gives an exported variable a value in each instance of a service that has the variable. The default value
// and an empty one remove the override.
func (ed *serviceEditor) override(s *services.Service, variable, value string) {
	component, local := model.SplitName(variable)
	declared := ed.graph().Exports(ed.graph().Component(component))
	own := declared[model.Overridden(declared, variable).Full]

	// The local name also sets the variables of facets, which is wrong if they mean something else.
	name := local
	for _, k := range model.Overridden(declared, local).Local {
		if declared[k].Value != own.Value {
			name = variable
		}
	}

	written := ""
	if value != "" && value != own.Value.Text {
		written = ed.quoteValue(value)
	}

	isPort := local == "port" && component == s.Component
	if isPort && value != "" {
		_, err := ParsePort(value)
		ed.recordError(err)
	}

	previous, published := ed.portOf(s), ed.publishedPorts(s)
	for _, c := range s.Copies {
		for _, at := range append([]string{c.Path}, c.Parts...) {
			if ed.err == nil && ed.instance(at).Component == component {
				ed.setOverride(at, variable, name, written)
			}
		}
	}

	if isPort && ed.err == nil {
		ed.movePublishedPort(s, published, previous, ed.portOf(s))
	}
}

// setOverride sets a variable in the block of an instance under the given name, or removes it if value is empty. It
// keeps the full name if the block has that already.
func (ed *serviceEditor) setOverride(at, variable, name, value string) {
	if refactor.Property(ed.Model(), at, variable) != "" {
		name = variable
	}

	ed.setProperty(at, name, value)
}

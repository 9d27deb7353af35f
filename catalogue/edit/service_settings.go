package edit

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/services"
)

// SettingKey identifies something that Configure can change. It is one of the constants, or the full name of an
// exported variable, such as PostgreSQL.memory.
type SettingKey string

// The settings that are not exported variables.
const (
	SettingName      SettingKey = "name"
	SettingRole      SettingKey = "kind"
	SettingImage     SettingKey = "image"
	SettingCommand   SettingKey = "command"
	SettingPort      SettingKey = "port"
	SettingPublished SettingKey = "published" // the port mappings of the host
	SettingHost      SettingKey = "host"      // the names for which a load balancer sends requests
	SettingReplicas  SettingKey = "replicas"
	SettingVariables SettingKey = "variables" // NAME=VALUE pairs, as SplitAssignments reads them
	SettingPackages  SettingKey = "packages"  // Debian packages
)

// Setting is something about a service that Configure can change, with its current value.
type Setting struct {
	Key   SettingKey
	Value string
}

// Settings returns the settings that a service has, in the order in which a form shows them.
func (d *Draft) Settings(name string) ([]Setting, error) {
	s, err := d.findService(name)
	if err != nil {
		return nil, err
	}

	var all []Setting
	add := func(has bool, key SettingKey, value string) {
		if has {
			all = append(all, Setting{key, value})
		}
	}

	spec := d.Model().Images[s.Component]
	isOwn := d.packageOf(s.Component) == nil
	isProgram := d.isProgram(s)
	command, hasCommand := d.commandOf(s)

	if spec != nil && isOwn && spec.Values[image.KeyBuild] == "" {
		add(true, SettingImage, spec.Values[image.KeyImage])
	}

	add(hasCommand, SettingCommand, command)
	add(isOwn, SettingName, s.Name)
	add(isProgram && d.kindOf(s) == "", SettingRole, string(d.roleOf(s)))
	add(isProgram, SettingPort, strings.TrimPrefix(strconv.Itoa(int(d.portOf(s))), "0"))
	add(!s.External, SettingReplicas, strconv.Itoa(len(s.Copies)))

	canPublish := s.Copies[0].Machine != "" && !s.External && (isProgram || d.portOf(s) != 0)
	add(canPublish, SettingPublished, strings.Join(d.publishedPorts(s), ", "))
	add(d.isSubtype(s.Component, backendFacet), SettingHost, d.hostOf(s))
	add(isProgram, SettingVariables, joinAssignments(d.variablesOf(s)))

	program := d.packagesOwner(s)
	add(program != "", SettingPackages, strings.Join(d.declaredPackages(program), ", "))

	if !isProgram {
		all = append(all, d.exportSettings(s)...)
	}

	return all, nil
}

// SubjectSettings returns the settings of the service that the last edit has added or changed, or nil if there is none.
func (d *Draft) SubjectSettings() []Setting {
	s := d.Services().At(d.subject)
	if s == nil {
		return nil
	}

	all, _ := d.Settings(s.Name) // Finish reports files with mistakes
	return all
}

// isProgram reports whether a service is the user's own image, process of a Procfile, or command. Other services are
// run by scripts or by a package, which decide what their ports and variables mean.
func (d *Draft) isProgram(s *services.Service) bool {
	if d.packageOf(s.Component) != nil || s.External {
		return false
	}

	hasSource := d.keyValue(recipeOf(s.Component), load.KeySource) != ""
	return d.Model().Images[s.Component] != nil || d.runsProcfile(s.Component) || (hasSource && d.runCommand(s) != "")
}

// runCommand returns the run key in the recipe of one of the user's components, or "" if it has none or names a script.
func (d *Draft) runCommand(s *services.Service) string {
	if run := d.keyValue(recipeOf(s.Component), load.KeyRun); run != model.RunScript && d.packageOf(s.Component) == nil {
		return run
	}
	return ""
}

// procfileEntry returns the Procfile of a process and its line there. It returns false if the service is no such
// process, or if the Procfile is outside the model.
func (d *Draft) procfileEntry(s *services.Service) (file string, entry packages.Entry, ok bool) {
	process, runs := packages.ProcessOf(d.graph().Component(s.Component))
	overlay := d.Model().Overlays[s.Component]
	if !runs || overlay == nil || !d.runsProcfile(s.Component) {
		return "", entry, false
	}

	file = path.Join(overlay.Source, procfile)
	for _, e := range packages.ParseProcfile(d.text(file)) {
		if e.Name == process.Value.Text {
			entry = e
		}
	}

	return file, entry, entry.Name != ""
}

// commandOf returns the command of a service, and whether it can be changed. An image may have an empty command.
func (d *Draft) commandOf(s *services.Service) (command string, ok bool) {
	if spec := d.Model().Images[s.Component]; spec != nil {
		command = typedDollars.Replace(spec.Values[image.KeyCommand])
		return command, d.packageOf(s.Component) == nil && !strings.Contains(command, "\n")
	}

	if _, entry, ok := d.procfileEntry(s); ok {
		return entry.Command, true
	}

	command = d.runCommand(s)
	return command, command != "" && !strings.Contains(command, "\n")
}

// ScriptOf returns the script that the command of a service runs, relative to the model, or "" if that is not known.
func (d *Draft) ScriptOf(s *services.Service) string {
	command, _ := d.commandOf(s)
	script := scriptOf(strings.TrimPrefix(command, exportPort))
	if dir := d.codeFolder(s); script != "" && dir != "" {
		return path.Join(dir, script)
	}
	return ""
}

// codeFolder returns the folder with the code of a service, relative to the model, or "" if it has none.
func (d *Draft) codeFolder(s *services.Service) string {
	if spec := d.Model().Images[s.Component]; spec != nil && spec.Values[image.KeyBuild] != "" {
		return path.Join(d.projectDir(), spec.Values[image.KeyBuild])
	}

	if overlay := d.Model().Overlays[s.Component]; overlay != nil {
		return overlay.Source
	}

	return ""
}

// packagesOwner returns the component whose recipe lists the Debian packages of a service, or "" if the service has no
// such recipe of the user.
func (d *Draft) packagesOwner(s *services.Service) string {
	if d.Model().Images[s.Component] != nil || s.External {
		return ""
	}

	for _, name := range []string{s.Component, d.graph().Component(s.Component).Extends.Name} {
		hasKey := d.keyValue(recipeOf(name), load.KeyPackages)+d.keyValue(recipeOf(name), load.KeySource) != ""
		if name != "" && hasKey && d.packageOf(name) == nil {
			return name
		}
	}

	return ""
}

// hostOf returns the host names for which a load balancer sends requests to a service, or "" for all others.
func (d *Draft) hostOf(s *services.Service) string {
	at := firstReplicaPath(s)
	for _, v := range model.EffectiveExports(d.graph(), at, d.instance(at), "") {
		if v.Name == backendFacet+".host" {
			return v.Value.Text
		}
	}

	return ""
}

// routeVariables are the variables with which a backend tells load balancers which requests it gets.
var routeVariables = []string{"host", "paths", "pages", "origins", "allowed_origin", "direct_ports"}

// exportSettings returns the exported variables of a service that its instances may override. It leaves out addresses,
// generated values and the folders of data, because changing those would break the service or hide its data.
func (d *Draft) exportSettings(s *services.Service) (all []Setting) {
	first := s.Copies[0]
	volumes := d.writableVolumes(s, first)

	for _, at := range append([]string{first.Path}, first.Parts...) {
		i := d.instance(at)
		declared := d.graph().Exports(d.graph().Component(i.Component))

		for _, v := range model.EffectiveExports(d.graph(), at, i, "") {
			prefix, local := model.SplitName(v.Name)
			if prefix != i.Component || slices.ContainsFunc(all, func(o Setting) bool { return string(o.Key) == v.Name }) {
				continue
			}

			isComputed := slices.ContainsFunc(declared, func(o model.Variable) bool {
				return o.Name == v.Name && o.Value.Set && !isLiteral(o)
			})
			isVolume := slices.ContainsFunc(volumes, func(o string) bool { return strings.HasSuffix(o, ":"+v.Value.Text) })
			isAddress := model.IsAddress(v.Name) && !s.External
			// A binding provides the variables of its facets to its consumers.
			isProvided := at != first.Path && len(model.Overridden(declared, local).Local) > 1
			isHost := slices.Contains(routeVariables, local) && d.isSubtype(s.Component, backendFacet)

			if isLiteral(v) && !isComputed && !isVolume && !isAddress && !isProvided && !isHost {
				all = append(all, Setting{SettingKey(v.Name), v.Value.Text})
			}
		}
	}

	return all
}

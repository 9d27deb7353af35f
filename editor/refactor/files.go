package refactor

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/source"
)

// RenameFile returns the change that moves a graph, instances, command, rule or target file and corrects the places
// that name it. It returns false if there is no such place, or if they cannot name the new path.
func RenameFile(snap langquery.Snapshot, m source.Move) (source.Change, bool) {
	if m.From == config.Path(config.Targets, stem(m.From)) {
		c := source.Change{
			Edits: renameTargetInEnvironments(snap.FS, stem(m.From), stem(m.To)),
			Moves: []source.Move{m},
		}
		return c, len(c.Edits) > 0 && m.To == config.Path(config.Targets, stem(m.To))
	}

	n := names.Name{Kind: names.File, Text: m.From}
	to := path.Base(m.To)
	switch path.Ext(m.From) {
	case commandExt:
		n = names.Name{Kind: names.Command, Text: stem(m.From)}
		to = stem(m.To)
	case ruleExt:
		n = names.Name{Kind: names.Rule, Text: stem(m.From)}
		to = stem(m.To)
	default:
		if path.Dir(m.From) != path.Dir(m.To) {
			to = "./" + strings.TrimPrefix(m.To, names.Root(snap, m.From)+"/")
		}
	}

	r, err := RenameName(snap, n, to)
	return r.Change, err == nil && len(r.Edits) > 0 && slices.Equal(r.Moves, []source.Move{m})
}

// renameTargetInEnvironments writes the new name of a target in the environments that use it.
func renameTargetInEnvironments(fsys fs.FS, from, to string) (edits []source.Edit) {
	for _, name := range config.Names(fsys, config.Environments) {
		e, err := config.ReadEnvironment(fsys, name)
		if err != nil {
			continue // the checks report it
		}

		for _, entry := range e.File.Entries {
			if key, _, _ := strings.Cut(entry.Key, "."); key == config.KeyTarget && entry.Value == from {
				edits = append(edits, source.Edit{Place: source.Place{File: e.Name, Span: entry.ValueSpan}, With: to})
			}
		}
	}

	return edits
}

// UnwritableChar returns the first character of a file name that other files could not write in a reference to the
// file. It returns "" if there is none, or if other files do not refer to files of this kind.
func UnwritableChar(file string) string {
	referred := []string{".graph", ".instances", commandExt, ruleExt}
	if !slices.Contains(referred, strings.ToLower(path.Ext(file))) && !config.IsEnvironmental(file) {
		return ""
	}

	name := []rune(stem(file))
	for i, c := range name {
		atEnd := i == 0 || i == len(name)-1
		if !unicode.IsPrint(c) || strings.ContainsRune(`#;"`, c) ||
			(atEnd && unicode.In(c, unicode.Zs, unicode.Quotation_Mark)) {
			return string(c)
		}
	}

	return ""
}

// stem returns the name of a file without its folder and extension.
func stem(file string) string { return strings.TrimSuffix(path.Base(file), path.Ext(file)) }

// NewFile returns a new file with the initial text for its kind, which follows from its path. The text runs nothing by
// itself. It is empty for unknown kinds.
func NewFile(r *load.Result, name string) source.File {
	inner := strings.TrimPrefix(name, r.Base+"/")
	if f, ok := newRecipeFile(r, inner); ok {
		return source.File{Name: name, Text: f.Text, Executable: f.Executable}
	}

	f := source.File{Name: name, Text: initialTexts[inner]}
	switch ext := strings.ToLower(path.Ext(name)); {
	case f.Text != "":
	case strings.HasSuffix(name, parametersExt):
		f.Text = initialTexts[parametersExt]
	case ext == ".properties" && strings.HasPrefix(inner, "scheduler/"):
		f.Text = initialTexts["scheduler/"]
	case ext == ".properties":
		f.Text = initialTexts[path.Dir(inner)+"/"]
	default:
		f.Text = initialTexts[ext]
		f.Executable = ext == ".sh"
	}

	first := firstParameterlessCommand(r)
	if first == "" && f.Text == initialTexts[ruleExt] {
		f.Text = repairRule
	}

	instance := stem(name)
	if !model.IsID(instance) {
		instance = "machine"
	}

	f.Text = strings.NewReplacer(
		"{name}", stem(name), "{instance}", instance, "{command}",
		cmp.Or(first, "my-command"), "{machine}", firstMachine(r),
		"{import}", strings.TrimPrefix(strings.TrimPrefix(inner, "graph/"), "instances/"),
	).Replace(f.Text)

	return f
}

// TargetOf returns the target file that the initial text of an environment file names. It returns false for other
// files.
func TargetOf(name string) (string, bool) {
	return config.Path(config.Targets, stem(name)), name == config.Path(config.Environments, stem(name))
}

// newRecipeFile returns the generated text for the file of a recipe at a path, or false if there is none.
func newRecipeFile(r *load.Result, name string) (source.File, bool) {
	parts := strings.SplitN(name, "/", 3)
	if len(parts) < 3 || parts[0] != "graph" {
		return source.File{}, false
	}

	s := recipe.Sketch{Component: parts[1]}
	if t := r.App.Graph.Component(parts[1]); t != nil {
		s = recipeSketch(r.App.Graph, t)
	}

	if action := stem(name); parts[2] == fmt.Sprintf("%s/%s.sh", recipe.Scripts, action) &&
		slices.Contains(recipe.Actions, action) {
		return recipe.ScriptFor(s, action), true
	}

	for _, s.Installer = range []string{"target", "file", "puppet", "script"} {
		if f := recipe.Skeleton(s)[0]; f.Name == parts[2] {
			return f, true
		}
	}

	return source.File{}, false
}

// firstParameterlessCommand returns the name of the first command that no other command executes with parameters, or ""
// if there is none.
func firstParameterlessCommand(r *load.Result) string {
	var files []*command.File
	for _, s := range r.App.Scripts {
		if strings.HasPrefix(s.Name, "commands/") && path.Ext(s.Name) == commandExt && UnwritableChar(s.Name) == "" {
			files = append(files, command.Parse(s.Name, stem(s.Name), s.Text))
		}
	}

	parameters := command.KnownLater(files, nil)
	for _, f := range files {
		if len(parameters[f.Command]) == 0 {
			return f.Command
		}
	}

	return ""
}

// firstMachine returns a component of which the application has root instances, or can have some.
func firstMachine(r *load.Result) string {
	if len(r.App.Instances) > 0 {
		return r.App.Instances[0].Component
	}

	if g := r.App.Graph; g != nil {
		for _, c := range g.Components() {
			if g.IsRoot(c) {
				return c.Name
			}
		}
	}

	return "VM"
}

// repairRule is the initial text of a rule in an application without commands.
const repairRule = `# Replaces a dead machine. A new rule only observes, until you accept it.
# After "when" can be an event of a probe, after "then" a file of commands/, without its extension.
rule "{name}"
when
	@machine-dead
then
	@repair
end
` + scaleExample

const scaleExample = `
# To add and remove machines by a value that a probe measures, replace the rule by one line:
# scale Web between 2 and 6 to keep sessions at 150
`

// initialTexts holds the initial texts of files by path, by the folder of a properties file, or by extension.
var initialTexts = map[string]string{
	".graph": `# Components and facets. Another graph file reads them with:
# import {import};
#
# Cache {
# 	installer: script;
# 	exports: ip, port = 6379;
# }
`,
	".instances": `# Instances. Another instances file reads them with:
# import {import};
#
# instance of {machine} {
# 	name: {instance};
# }
`,
	commandExt: `# Adds a machine. It runs from a rule, from a job, or from the pane Rules.
define machine = {instance}$(SMART_INDEX)
create {machine} as $(machine)
deploy and start all /$(machine)
`,
	ruleExt: `# A probe raises the event. A new rule only observes, until you accept it.
rule "{name}"
when
	busy
then
	{command}
end
` + scaleExample,
	measuresExt: `# Checked on the machines of {name}. Each check raises an event for rules.
[EVENT rest busy]
Check http://localhost:8080/status THAT waiting > 100
`,
	rollout.Ext: rollout.Starter,
	parametersExt: `# Values for the probes of the same name, which read them as {{ limit }}.
# limit = 100
`,
	"scheduler/": `# Runs a command every night at 2:00, once it is enabled.
job-name = {name}
command-file-name = {command}
cron = 0 0 2 * * ?
enabled = false
`,
	".roboconf/environments/": `# An environment. Its machines come from a file of .roboconf/targets.
target = {name}
# manager = ssh://user@host
`,
	".roboconf/targets/": `# The machines of an environment. Here: hosts with SSH, one for each machine.
handler = embedded
embedded.ip =
# embedded.ip = 192.0.2.11, 192.0.2.12
# scp.user = debian
#
# For processes of this host, replace all of the above by:
# handler = local
`,
	".roboconf/preferences.properties": `# How commands send e-mail, and how many machines rules may create.
# mail.smtp.host = smtp.example.org
# mail.from = roboconf@example.org
# alarm.recipients = ops@example.org
# alarm.webhook = ${secret:chat}
# autonomic.maximum.vm.number = 5
`,
	".roboconf/profile": `# Durations and failures in simulations: subject, operation, duration, failures.
# *        deploy   1s..3s
# machine  create   20s..40s   fails 1%
`,
	"descriptor/application.properties": `name = application
version = 1.0
dsl-id = roboconf-1.0
graph-entry-point = main.graph
instance-entry-point = main.instances
`,
	".sh": "#!/bin/sh\nset -eu\n",
	".md": "# {name}\n",
}

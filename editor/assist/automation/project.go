// Package automation answers editor queries about commands, rules, probes, rollout files.
package automation

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/rule"
)

// The folders and extensions of these languages.
const (
	commandsDir   = "commands"
	rulesDir      = "rules.autonomic"
	probesDir     = "probes"
	commandsExt   = ".commands"
	rulesExt      = ".drl"
	measuresExt   = ".measures"
	parametersExt = ".measures.properties"
)

// project is an application with its commands, rules and probes. Each part is read on first use.
type project struct {
	langquery.Snapshot

	commandsLoaded, rulesLoaded, probesLoaded bool
	scripts                                   []script
	ruleFiles                                 []*rule.File
	probeFiles                                []probeFile
	cachedContext                             *command.Context
	cachedRuntimeVariables                    map[string][]string
}

// script is a command with its text.
type script struct {
	name, file string
	*command.File
}

// probeFile is a parsed probe file with its parameters.
type probeFile struct {
	component string
	*probe.File
	parameters     *properties.File // nil if there is no file
	parametersFile string           // the name of the file with the parameters, which may not exist
}

// listFiles returns the files of a folder that have an extension, and their names without the extension.
func (p *project) listFiles(dir, ext string) (files, names []string) {
	prefix := path.Join(p.Result.Base, dir) + "/"
	for _, f := range p.Result.All {
		if strings.HasPrefix(f, prefix) && strings.HasSuffix(strings.ToLower(f), ext) {
			base := path.Base(f)
			files = append(files, f)
			names = append(names, base[:len(base)-len(ext)])
		}
	}

	return files, names
}

// commands returns the parsed command files of the application.
func (p *project) commands() []script {
	if !p.commandsLoaded {
		p.commandsLoaded = true
		files, names := p.listFiles(commandsDir, commandsExt)
		for i, f := range files {
			if text, ok := p.Text(f); ok {
				p.scripts = append(p.scripts, script{names[i], f, command.Parse(f, names[i], text)})
			}
		}
	}

	return p.scripts
}

// command returns a command by its name, or false if it does not exist.
func (p *project) command(name string) (script, bool) {
	for _, s := range p.commands() {
		if s.name == name {
			return s, true
		}
	}
	return script{}, false
}

func (p *project) rules() []*rule.File {
	if !p.rulesLoaded {
		p.rulesLoaded = true

		files, _ := p.listFiles(rulesDir, rulesExt)
		_, commands := p.listFiles(commandsDir, commandsExt)
		for _, f := range files {
			if text, ok := p.Text(f); ok {
				p.ruleFiles = append(p.ruleFiles, rule.ParseAmong(f, text, commands))
			}
		}
	}

	return p.ruleFiles
}

func (p *project) probes() []probeFile {
	if !p.probesLoaded {
		p.probesLoaded = true
		files, _ := p.listFiles(probesDir, measuresExt)
		for _, f := range files {
			if text, ok := p.Text(f); ok {
				p.probeFiles = append(p.probeFiles, p.parseProbeFile(f, text))
			}
		}
	}

	return p.probeFiles
}

// parseProbeFile parses a probe file with the parameters beside it (PRB-15).
func (p *project) parseProbeFile(file, text string) probeFile {
	bare := file[:len(file)-len(measuresExt)]
	m := probeFile{component: path.Base(bare), parametersFile: bare + parametersExt}
	values := map[string]string{}
	if beside, ok := p.Text(m.parametersFile); ok {
		m.parameters = properties.Parse(beside)
		for _, e := range m.parameters.Entries {
			values[e.Key] = e.Value
		}
	}

	m.File = probe.Parse(file, text, values)
	return m
}

// commandContext returns the context in which scripts are checked (CMD-51).
func (p *project) commandContext() command.Context {
	if p.cachedContext == nil {
		_, names := p.listFiles(commandsDir, commandsExt)
		p.cachedContext = &command.Context{
			Graph:     p.Result.App.Graph,
			Instances: command.Of(p.Result.App.Instances),
			Commands:  names,
			Targets:   render.Sorted(p.targetIDs()),
			Scripts:   map[string]*command.File{},
		}

		for _, s := range p.commands() {
			p.cachedContext.Scripts[s.name] = s.File
		}
	}

	return *p.cachedContext
}

// targetIDs returns the ids of target definitions (MOD-56).
func (p *project) targetIDs() map[string]bool {
	ids := map[string]bool{}
	for _, d := range p.targetDefinitions() {
		ids[d.id] = true
	}
	return ids
}

// targetDefinition is a target definition of the project.
type targetDefinition struct{ id, file, component, handler, name string }

// targetDefinitions returns the target definitions that have an ID, for all machines, sorted by file.
func (p *project) targetDefinitions() (out []targetDefinition) {
	graph := p.Result.App.Graph
	for _, c := range graph.Components() {
		if !graph.IsMachine(c) {
			continue
		}

		for _, f := range p.Result.Resources[c.Name] {
			if strings.Contains(f, "/") || !strings.EqualFold(path.Ext(f), ".properties") {
				continue
			}

			file := path.Join(p.Result.Base, "graph", c.Name, f)
			if text, ok := p.Text(file); ok {
				if keys := properties.Parse(text); keys.Value("id") != "" {
					out = append(out, targetDefinition{
						keys.Value("id"), file, c.Name, keys.Value("handler"), keys.Value("name"),
					})
				}
			}
		}
	}

	slices.SortStableFunc(out, func(a, b targetDefinition) int { return strings.Compare(a.file, b.file) })
	return out
}

// probesByEvent returns the probe files that raise each event.
func (p *project) probesByEvent() map[string][]probeFile {
	out := map[string][]probeFile{}
	for _, m := range p.probes() {
		for _, s := range m.Sections {
			if s.Gauge {
				continue
			}

			if list := out[s.Event.Text]; len(list) == 0 || list[len(list)-1].Name != m.Name {
				out[s.Event.Text] = append(list, m)
			}
		}
	}

	return out
}

// rulesByEvent returns the rules that wait for each event.
func (p *project) rulesByEvent() map[string][]*rule.File {
	out := map[string][]*rule.File{}
	for _, r := range p.rules() {
		for _, e := range r.Awaited {
			name := rule.BareEvent(e.Text)
			if list := out[name]; len(list) == 0 || list[len(list)-1] != r {
				out[name] = append(list, r)
			}
		}
	}

	return out
}

// callersOf returns the names of the rules, commands and jobs that run a command.
func (p *project) callersOf(name string) (rules, commands, jobs []string) {
	for _, r := range p.rules() {
		if slices.ContainsFunc(r.Rule.Commands, func(w rule.Word) bool { return w.Text == name }) {
			rules = append(rules, ruleName(r))
		}
	}

	for _, s := range p.commands() {
		if s.name != name && slices.Contains(executedCommands(s.File), name) {
			commands = append(commands, s.name)
		}
	}

	files, _ := p.listFiles(job.Dir, job.Ext)
	for _, f := range files {
		text, _ := p.Text(f)
		if j := job.Parse("", text); j.Command == name {
			jobs = append(jobs, cmp.Or(j.Name, bareName(f, job.Ext)))
		}
	}

	return rules, commands, jobs
}

// ruleName returns the name of a rule for users.
func ruleName(f *rule.File) string {
	if f.Rule.Name.Text != "" {
		return f.Rule.Name.Text
	}
	return strings.TrimSuffix(path.Base(f.Name), rulesExt)
}

// executedCommands returns the commands that a script executes, except commands whose name is a variable.
func executedCommands(f *command.File) (names []string) {
	for _, l := range f.Lines() {
		if l.Instruction != nil && l.Instruction.Kind == command.Execute && l.Instruction.Command.Text != "" {
			names = append(names, l.Instruction.Command.Text)
		}
	}
	return names
}

// leadsTo reports whether the command from is the command to, or executes it directly or indirectly.
func (p *project) leadsTo(from, to string) bool {
	seen := map[string]bool{}
	for todo := []string{from}; len(todo) > 0; todo = todo[1:] {
		if todo[0] == to {
			return true
		}

		if s, ok := p.command(todo[0]); ok && !seen[todo[0]] {
			seen[todo[0]] = true
			todo = append(todo, executedCommands(s.File)...)
		}
	}

	return false
}

// bareName returns the name of a file without its folder and its extension.
func bareName(file, ext string) string {
	return strings.TrimSuffix(path.Base(file), ext)
}

// countInstances returns how many instances a component has.
func (p *project) countInstances(component string) (n int) {
	for range p.instancesOf(component) {
		n++
	}
	return n
}

// instancesOf returns the paths of the instances of a component, in the order of the application. Components that
// extend it do not count.
func (p *project) instancesOf(component string) (paths []string) {
	for at, i := range model.Walk(p.Result.App.Instances) {
		if i.Component == component {
			paths = append(paths, at)
		}
	}
	return paths
}

package detect

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Task is what a Tool does.
type Task int

// The tasks of tools.
const (
	// Migrate creates and changes tables before the program starts. Only the first such tool of a project runs.
	Migrate Task = iota
	// Work runs background jobs.
	Work
	// Schedule starts jobs at set times, so it must never run twice.
	Schedule
	// ServeSockets accepts WebSocket connections on a port of its own, which the placeholder {port} gives.
	ServeSockets
	// Seed loads sample data. It may delete rows, so it is only mentioned.
	Seed
)

// Tool is an entry in a language's table of migration tools, workers and schedulers. It applies to a project that meets
// all of its conditions, and for which every placeholder of its command has a value. Of the entries with the same Task
// and Runs, only the first that applies is used.
type Tool struct {
	// Name is unique in its table. The entry's example is testdata/tools/NAME.txtar, in lower case and with dashes.
	Name string
	Task Task

	// Libraries is a condition: the project depends on one of these libraries, which are separated by spaces.
	Libraries string
	// Files is a condition: a file matches one of these patterns, which are separated by spaces. A pattern that ends
	// with a slash stands for any file below that folder.
	Files string
	// Code is a condition: it matches in one of the Files, or without those, anywhere in the code.
	Code *regexp.Regexp
	// Unless is a condition: it matches nowhere in the code.
	Unless *regexp.Regexp
	// If is a condition: these placeholders have values.
	If string
	// Named is a condition: it matches the name of a Script. Each such script becomes a process.
	Named *regexp.Regexp

	// Command is a shell command. {file} and {dir} stand for the file that met the conditions and its folder, {1} for
	// the first group of Code, and {script} for the command of a Script. Stack.Value knows the other placeholders.
	// A migration tool has no command if the program runs it at its start.
	Command string
	// Process is the name of the process, if it is not the usual one for the Task.
	Process string
	// Runs matches the commands that already do the work of an entry that is not a migration.
	Runs *regexp.Regexp
	// Brokers lists the services that can hold the tool's jobs. If the project gets none, the first is proposed.
	Brokers []Service
	// Variables holds what the tool reads for its broker, with the placeholders of Service.
	Variables map[string]string

	// Caveat is a finding for the projects in which the tool runs.
	Caveat i18n.Text
	// Obstacle is a finding that says why the tool does not run.
	Obstacle i18n.Text
	// Original is set for the entries that version 0.4 had. Only these apply to its models; see Choices.EarlierModel.
	Original bool
}

// Script is a program of the project that has a name, such as a script of package.json or a main package of Go.
type Script struct {
	Name, Command string
	At            Place
	// Process is the name that a process for the script should get.
	Process string
	// File is the file that the command runs, or "" if it is not known.
	File string
}

// Stack is what a language tells its table of tools about one project. Only Tools and Library are required.
type Stack struct {
	Tools []Tool
	// Dir is the folder to which Tool.Files is relative.
	Dir string
	// Suffixes selects the files in which Tool.Code and Tool.Unless are searched.
	Suffixes []string
	// Library returns the line that declares a library, if the project depends on it.
	Library func(name string) (Place, bool)
	// Value returns the shell text for a placeholder, or "" if the project has none. m is what met the conditions.
	Value func(placeholder string, m Match) string
	// Scripts returns the scripts that are fit for a task, the preferred ones first.
	Scripts func(Task) []Script
	// Launch returns the line that runs a tool's command in a generated image.
	Launch func(t *Tool, m Match, command string) string
	// Expand returns what a command line runs through the language's package manager.
	Expand func(line string) string
	// Adapt returns the line that runs a process in the project's own image, or "" if that image may lack something.
	Adapt func(image OwnImage, proc Process) string
	// StopSignal is the stop signal of the workers, if that of the image does not suit them.
	StopSignal string
}

// Process is a command that a Tool adds to a program.
type Process struct {
	Tool          *Tool
	Name, Command string
	// At is the line that shows that the project uses the tool.
	At Place
	// File is a file of the project that the command needs, or "".
	File string
	// Port is the port on which the process listens, or 0.
	Port uint16
	// StopSignal replaces the stop signal of the image, unless it is "".
	StopSignal string
}

// IsScheduler reports whether two such processes must never run at once.
func (proc Process) IsScheduler() bool { return proc.Tool != nil && proc.Tool.Task == Schedule }

// processNames holds the usual name of the process for each task.
var processNames = map[Task]string{
	Migrate: ReleaseProcess, Work: WorkerProcess, Schedule: "scheduler", ServeSockets: "websocket", Seed: "seed",
}

// findProcesses returns the processes of the entries that apply to a project, in the order of the table.
func (p *Project) findProcesses(s *Stack) (found []Process) {
	for n := range s.Tools {
		t := &s.Tools[n]
		isAlternative := func(other Process) bool { return other.Tool.Task == t.Task && other.Tool.Runs == t.Runs }
		if slices.ContainsFunc(found, isAlternative) {
			continue
		}

		if at, m, applies := p.matchTool(s, t); applies {
			found = append(found, s.processesOf(t, at, m)...)
		}
	}

	return found
}

// matchTool checks the conditions of a tool that concern libraries, files and code. It returns the line to show to the
// user, and what matched in the files.
func (p *Project) matchTool(s *Stack, t *Tool) (at Place, m Match, applies bool) {
	if t.Libraries != "" {
		for _, name := range strings.Fields(t.Libraries) {
			if at, applies = s.Library(name); applies {
				break
			}
		}
		if !applies {
			return at, m, false
		}
	}

	if t.Files != "" || t.Code != nil {
		matches := p.findToolFiles(s, t)
		if len(matches) == 0 {
			return at, m, false
		}
		m = matches[0]
	}

	isExcluded := t.Unless != nil && len(p.SearchActive(t.Unless, s.Suffixes...)) > 0
	return cmp.Or(at, m.At, Place{File: p.Manifest}), m, !isExcluded
}

// findToolFiles returns the places that meet the conditions Files and Code of a tool.
func (p *Project) findToolFiles(s *Stack, t *Tool) (matches []Match) {
	if t.Files == "" {
		return p.SearchActive(t.Code, s.Suffixes...)
	}

	for pattern := range strings.FieldsSeq(t.Files) {
		names := p.Glob(path.Join(s.Dir, pattern))
		if strings.HasSuffix(pattern, "/") {
			names = p.filesBelow(path.Join(s.Dir, pattern))
		}

		for _, name := range names {
			if t.Code == nil {
				matches = append(matches, Match{At: Place{File: name}})
			} else {
				matches = append(matches, slices.DeleteFunc(matchesIn(name, p.Code(name), t.Code), p.isCommentedOut)...)
			}
		}
	}

	return matches
}

// filesBelow returns the files in a folder and in its subfolders.
func (p *Project) filesBelow(dir string) []string {
	first, _ := slices.BinarySearch(p.Files, dir+"/")
	end, _ := slices.BinarySearch(p.Files, dir+"0") // the character after the slash
	return p.Files[first:end]
}

// SearchActive is like Search, but leaves out the matches in comment lines.
func (p *Project) SearchActive(pattern *regexp.Regexp, suffixes ...string) []Match {
	return slices.DeleteFunc(p.Search(pattern, suffixes...), p.isCommentedOut)
}

var commentStart = regexp.MustCompile(`^\s*(#($|[^\[])|//|/?\*)`) // #[ begins an attribute of PHP

func (p *Project) isCommentedOut(m Match) bool { return commentStart.MatchString(p.LineAt(m.At)) }

// processesOf returns the processes of a tool whose conditions on files are met. It returns none if a placeholder has
// no value.
func (s *Stack) processesOf(t *Tool, at Place, m Match) (processes []Process) {
	scripts := []Script{{At: at, File: m.At.File}}
	if t.Named != nil {
		scripts = slices.DeleteFunc(s.Scripts(t.Task), func(script Script) bool { return !t.Named.MatchString(script.Name) })
	}

	for _, script := range scripts {
		if t.Named != nil {
			m = Match{At: Place{File: script.File}}
		}

		command, isComplete := s.fill(t.Command, m, script)
		_, hasValues := s.fill(t.If, m, script)
		if !isComplete || !hasValues {
			continue
		}

		if s.Launch != nil && t.Named == nil && command != "" {
			command = s.Launch(t, m, command)
		}

		proc := Process{Tool: t, Command: command, At: script.At, File: script.File, StopSignal: s.StopSignal}
		proc.Name = cmp.Or(t.Process, script.Process, processNames[t.Task])
		if t.Task == ServeSockets && s.Value != nil {
			proc.Port = parsePort(s.Value("port", m))
		}

		if !slices.ContainsFunc(processes, func(other Process) bool { return other.Name == proc.Name }) {
			processes = append(processes, proc)
		}
	}

	return processes
}

var toolPlaceholder = regexp.MustCompile(`\{\w+\}`)

// fill replaces the placeholders in a text of a tool, and reports whether all of them have values.
func (s *Stack) fill(text string, m Match, script Script) (filled string, isComplete bool) {
	isComplete = true
	filled = toolPlaceholder.ReplaceAllStringFunc(text, func(placeholder string) (value string) {
		switch name := strings.Trim(placeholder, "{}"); name {
		case "file":
			value = Line("%s", s.relative(m.At.File))
		case "dir":
			value = Line("%s", path.Dir(s.relative(m.At.File)))
		case "1":
			value = Line("%s", m.Groups[1])
		case "script":
			value = script.Command
		default:
			value = s.Value(name, m)
		}

		isComplete = isComplete && value != ""
		return value
	})

	return filled, isComplete
}

// relative returns the path of a file of the project, relative to Dir.
func (s *Stack) relative(name string) string { return strings.TrimPrefix(name, s.Dir+"/") }

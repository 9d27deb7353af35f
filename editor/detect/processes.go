package detect

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/image"
)

// UseTools sets the migration and the workers of a description from a language's table, and proposes their brokers. A
// language calls it once it has set Start, Needs and Variables. The migration of a tool replaces Release.
func (p *Project) UseTools(d *Description, s Stack) {
	d.stack = &s
	if p.hasOwnImage {
		return // ApplyOwnImage knows what the image starts
	}

	lines := p.Commands()
	if !p.HasProcess() {
		lines = append(lines, d.Start)
	}

	p.addProcesses(d, p.startupText(d.stack, lines...))
}

// addProcesses adds the processes of the tools that apply, except for what the given commands already run.
func (p *Project) addProcesses(d *Description, startup string) {
	d.migratesItself = migrationCall.MatchString(startup)

	for _, proc := range p.findProcesses(d.stack) {
		switch proc.Tool.Task {
		case Migrate:
			p.addMigration(d, proc)
		case Seed:
			if !strings.Contains(startup, "seed") {
				d.seed = cmp.Or(d.seed, &proc)
			}
		default:
			p.proposeBroker(d, proc)
			if !proc.isPartOf(startup) {
				p.addWorker(d, proc)
			}
		}
	}
}

// migrationCall matches a command that migrates a database.
var migrationCall = regexp.MustCompile(`\bmigrat(e|ion)|\bdb[ :]push|db:(prepare|setup)|\b(alembic|db|aerich) .*upgrade|` +
	`\b(goose|dbmate|flyway|liquibase) `)

func (p *Project) addMigration(d *Description, proc Process) {
	if d.migratesItself || d.migration != nil || p.Processes[ReleaseProcess] != "" {
		return
	}

	d.migration = &proc
	switch t := proc.Tool; {
	case t.Obstacle != "":
		p.Warn(proc.At, "%s", t.Obstacle)
	case proc.Command == "":
		d.migratesItself = true
	case p.KeepsProcesses() && !t.Original:
		p.noteNotAdded(proc)
		d.migration = nil
	default:
		d.Release = proc.Command
	}
}

// isPartOf reports whether the given commands run the process.
func (proc Process) isPartOf(commands string) bool {
	if proc.Tool.Named != nil && proc.File != "" {
		return strings.Contains(commands, strings.TrimSuffix(shortPath(proc.File), path.Ext(proc.File)))
	}
	hasCommand := proc.Command != "" && strings.Contains(commands, proc.Command)
	return hasCommand || (proc.Tool.Runs != nil && proc.Tool.Runs.MatchString(commands))
}

// shortPath returns the part of a path that a source file has in common with what it is compiled to.
func shortPath(name string) string {
	if base := path.Base(name); !strings.HasPrefix(base, "index.") && !strings.HasPrefix(base, "main.") {
		return base
	}
	return path.Join(path.Base(path.Dir(name)), path.Base(name))
}

func (p *Project) addWorker(d *Description, proc Process) {
	isOnlyProgram := d.Worker && !p.HasProcess() && !p.hasOwnImage &&
		(d.Start == "" || (proc.File != "" && strings.HasSuffix(d.Start, " "+proc.File)))

	switch {
	case proc.Tool.Obstacle != "":
		p.Warn(proc.At, "%s", proc.Tool.Obstacle)
	case proc.Tool.Task == ServeSockets && proc.Port == 0:
		p.Warn(proc.At, "this WebSocket server is not started, because its port is not known; "+
			"write into a Procfile: %s: %s", proc.Name, proc.Command)
	case p.hasWorkers():
		p.Note(proc.At, "the Procfile has other workers, so this one is not added; to run it, add the line: %s: %s",
			proc.Name, proc.Command)
	case p.KeepsProcesses():
		p.noteNotAdded(proc)
	case isOnlyProgram && proc.Tool.Task == Work:
		d.Start = proc.Command
	default:
		proc.Name = d.freeProcessName(proc.Name)
		d.Workers = append(d.Workers, proc)
	}
}

// freeProcessName returns name, prefixed with "other-" until no process has that name.
func (d *Description) freeProcessName(name string) string {
	isMain := name == WebProcess || name == ReleaseProcess || (d.Worker && name == WorkerProcess)
	if isMain || slices.ContainsFunc(d.Workers, func(other Process) bool { return other.Name == name }) {
		return d.freeProcessName("other-" + name)
	}
	return name
}

// KeepsProcesses reports whether the project only gets the processes and variables that version 0.4 gave it.
func (p *Project) KeepsProcesses() bool { return p.EarlierModel || p.OnlyProcfile }

// noteNotAdded adds the finding for a process that a new model would get.
func (p *Project) noteNotAdded(proc Process) {
	if p.OnlyProcfile {
		p.Note(proc.At, "nothing runs this; to run it, write into a Procfile: %s: %s", proc.Name, proc.Command)
		return
	}

	p.Note(proc.At, "nothing runs this; to add it, run roboconf init --reset, or write into a Procfile: %s: %s",
		proc.Name, proc.Command)
}

// proposeBroker proposes a broker for the jobs of a process, unless there is one, and sets the tool's variables for it.
func (p *Project) proposeBroker(d *Description, proc Process) {
	t := proc.Tool
	if len(t.Brokers) == 0 || p.KeepsProcesses() {
		return
	}

	isAvailable := d.needs
	if p.Needs != nil {
		isAvailable = func(s Service) bool { return slices.Contains(p.Needs, s) }
	}

	broker := t.Brokers[max(0, slices.IndexFunc(t.Brokers, isAvailable))]
	d.Need(broker, t.Name, proc.At)
	for _, name := range slices.Sorted(maps.Keys(t.Variables)) {
		d.Bind(broker, name, t.Variables[name])
	}
}

// finalizeWorkers leaves out the workers whose broker does not belong to the application, because .env may name a
// broker with real jobs.
func (p *Project) finalizeWorkers(d *Description) {
	declinedServices := p.Needs != nil && len(p.Needs) == 0
	d.Workers = slices.DeleteFunc(d.Workers, func(proc Process) bool {
		lacksBroker := len(proc.Tool.Brokers) > 0 && !slices.ContainsFunc(proc.Tool.Brokers, d.needs)
		if !lacksBroker && (!declinedServices || proc.Tool.Task == ServeSockets) {
			return false
		}

		p.Note(proc.At, "this is not started, because the application has no queue of its own; "+
			"to start it, write into a Procfile: %s: %s", proc.Name, proc.Command)
		return true
	})
}

// NoteSeed adds the finding with the command that loads the seed data in a service, if the project has such data.
func (d *Description) NoteSeed(p *Project, service string) {
	if d.seed != nil {
		p.Note(d.seed.At, "the seed data is not loaded; to load it: roboconf exec %s -- %s", service, asWords(d.seed.Command))
	}
}

// asWords returns a command line in a form that needs no shell around it.
func asWords(line string) string {
	if compoundCommand.MatchString(line) {
		return Line("sh -c %s", line)
	}
	return line
}

var (
	commandWord   = regexp.MustCompile(`[\w./-]+`)
	silentLine    = regexp.MustCompile(`(?m)^\s*(#.*|echo [^&|;\n]*)$`)
	startupScript = regexp.MustCompile(`\.sh$|supervisord?\.conf$|ecosystem\.config\.c?js$`)
)

// startupText returns command lines, followed by the text of the scripts that they call.
func (p *Project) startupText(s *Stack, lines ...string) string {
	text := strings.Join(lines, "\n")
	seen := map[string]bool{}
	for added := text; added != ""; {
		if s.Expand != nil {
			expanded := "\n" + s.Expand(added)
			text += expanded
			added += expanded
		}

		if p.KeepsProcesses() {
			break
		}

		words := commandWord.FindAllString(added, -1)
		added = ""
		for _, word := range words {
			if name := p.findScript(word); name != "" && !seen[name] {
				seen[name] = true
				added += "\n" + silentLine.ReplaceAllString(p.Code(name), "")
			}
		}

		text += added
	}

	return text
}

// findScript returns the shell script of the project that a word of a command names, or "". An image may have the
// script in another folder, so the file with the longest common end of the path is taken.
func (p *Project) findScript(word string) string {
	if !strings.Contains(word, "/") && !startupScript.MatchString(word) && !strings.Contains(word, "entry") {
		return ""
	}

	for tail, more := path.Clean(word), true; more; _, tail, more = strings.Cut(tail, "/") {
		for _, name := range slices.Concat([]string{tail}, p.filesEndingWith("/"+tail)) {
			if p.Has(name) && (startupScript.MatchString(name) || strings.HasSuffix(p.Interpreter(name), "sh")) {
				return name
			}
		}
	}

	return ""
}

func (p *Project) filesEndingWith(suffix string) (names []string) {
	for _, name := range p.Files {
		if strings.HasSuffix(name, suffix) {
			names = append(names, name)
		}
	}
	return names
}

// backgroundCommand matches the commands of workers and schedulers that no table lists.
var backgroundCommand = regexp.MustCompile(`(?i)worker\b|\b(workers|queue|jobs?|consumer|cron|clock|schedule[r]?)\b`)

// serverOption matches what only the command of a web server has.
var serverOption = regexp.MustCompile(`PORT|[gu](uni|vi)corn|\bpuma\b|--bind|--host`)

// listsOnlyWorkers reports whether the Procfile has processes that keep running, and all of them clearly are workers
// beside a web process that it does not name.
func (p *Project) listsOnlyWorkers(l Language) bool {
	hasWorkerTools := slices.ContainsFunc(l.Tools, func(t Tool) bool { return t.Task == Work })
	if !hasWorkerTools || !p.hasWorkers() || p.Processes[WebProcess] != "" || p.KeepsProcesses() {
		return false
	}

	for name, line := range p.Processes { // the order does not matter
		isKnown := slices.ContainsFunc(l.Tools, func(t Tool) bool { return t.Runs != nil && t.Runs.MatchString(line) })
		isWorker := (isKnown || backgroundCommand.MatchString(line)) && !serverOption.MatchString(line)
		if !isWorker && name != ReleaseProcess && !image.IsInteractive(name) {
			return false
		}
	}

	return true
}

// applyProcfile replaces the commands that a language found with the commands that the user wrote. The web process
// that the language found stays beside the workers of a Procfile.
func (p *Project) applyProcfile(d *Description) {
	if line := cmp.Or(p.Start, p.Processes[WebProcess]); line != "" {
		d.Start = line
		d.Worker = false
		return
	}

	if !p.hasWorkers() {
		return
	}

	isOtherServer := d.Start != "" && !d.Worker && !p.procfileRuns(d.Start)
	if isOtherServer && p.keepsWeb {
		return
	}

	if isOtherServer {
		p.Note(Place{File: procfile}, "it has no web process; if the project needs one, add the line: web: %s", d.Start)
	}

	d.Start = ""
	d.Worker = true
}

// procfileRuns reports whether a line of the Procfile runs the same program as a command.
func (p *Project) procfileRuns(command string) bool {
	words := strings.Fields(command)
	program := path.Base(words[len(words)-1])
	return slices.ContainsFunc(p.Commands(), func(line string) bool {
		return serverOption.MatchString(line) || path.Base(line[strings.LastIndex(line, " ")+1:]) == program
	})
}

// hasWorkers reports whether the Procfile has a process that keeps running, besides the web process.
func (p *Project) hasWorkers() bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(p.Processes)), func(name string) bool {
		return name != WebProcess && name != ReleaseProcess && !image.IsInteractive(name)
	})
}

// Runs reports whether the migration, a worker or the command for seed data begins with a program.
func (d *Description) Runs(program string) bool {
	lines := []string{d.Release}
	for _, proc := range d.Workers {
		lines = append(lines, proc.Command)
	}
	if d.seed != nil {
		lines = append(lines, d.seed.Command)
	}

	return slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line+" ", program+" ") })
}

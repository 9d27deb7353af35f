package golang

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var runsWorker = regexp.MustCompile(`worker|consumer`)

// tools lists the main packages that run beside a server. The files of goose, golang-migrate and the like need no entry,
// because package detect applies SQL files in any language.
var tools = []detect.Tool{
	{Name: "migration program", Named: regexp.MustCompile(`^(db-?)?migrat(e|ions?|or)$`), Command: "{script}"},
	{
		Name: "worker program", Task: detect.Work, Named: regexp.MustCompile(`^([\w-]+[_-])?(workers?|consumer)$`),
		Command: "{script}", Runs: runsWorker,
	},
	{
		Name: "queue program", Task: detect.Work, Libraries: "github.com/hibiken/asynq github.com/riverqueue/river",
		Named: regexp.MustCompile(`^(jobs?|queue|tasks?|processor|asynq|river)$`), Command: "{script}", Runs: runsWorker,
	},
	{
		Name: "scheduler program", Task: detect.Schedule, Named: regexp.MustCompile(`^(scheduler|cron|clock)$`),
		Command: "{script}",
	},
	{Name: "seed program", Task: detect.Seed, Named: regexp.MustCompile(`^seed(er)?$`), Command: "{script}"},
}

// useTools adds the migration and the workers of the project to a description. It returns the outputs with the
// programs that these need.
func useTools(p *detect.Project, w workspace, d *detect.Description, programs []program, outputs []buildOutput) []buildOutput {
	var others []buildOutput
	for _, pr := range programs {
		isBuilt := slices.ContainsFunc(outputs, func(o buildOutput) bool { return o.program == pr })
		if !isBuilt && !toolFolder.MatchString(pr.dir) {
			others = append(others, buildOutput{pr, "bin/" + pr.name})
		}
	}

	p.UseTools(d, detect.Stack{
		Tools: tools,
		Library: func(name string) (detect.Place, bool) {
			at := slices.IndexFunc(w.requires, func(r requirement) bool { return r.path == name })
			if at < 0 {
				return detect.Place{}, false
			}
			return w.requires[at].at, true
		},
		Scripts: func(task detect.Task) []detect.Script { return scriptsFor(p, task, others) },
	})

	var added []string
	for _, o := range others {
		if d.Runs(o.command()) {
			outputs = append(outputs, o)
			added = append(added, o.name)
		}
	}

	p.RunsApps(detect.Place{File: p.Manifest}, added)
	return outputs
}

func (o buildOutput) command() string { return detect.Line("%s", path.Join(detect.AppDir, o.file)) }

var (
	// readsArguments matches the code of a program that needs arguments, which are only known for the word up.
	readsArguments = regexp.MustCompile(`\bflag\.|cobra|urfave/cli|os\.Args`)
	requiredFlag   = regexp.MustCompile(`flag\.String\w*\(.*, "",`)
	dropsTables    = regexp.MustCompile(`(?i)drop ?table|\.(Down|Drop|Reset)\(`)
)

// scriptsFor returns the programs that are fit for a task.
func scriptsFor(p *detect.Project, task detect.Task, outputs []buildOutput) (scripts []detect.Script) {
	for _, o := range outputs {
		files := p.Glob(path.Join(o.dir, "main.go"), path.Join(o.dir, "*.go"))
		if len(files) == 0 {
			continue
		}

		s := detect.Script{Name: o.name, Command: o.command(), At: detect.Place{File: files[0]}}
		switch code := p.Code(files[0]); {
		case task != detect.Migrate:
			s.Process = strings.ReplaceAll(strings.ToLower(o.name), "_", "-")
		case strings.Contains(code, "os.Args") && strings.Contains(code, `"up"`) && !requiredFlag.MatchString(code):
			s.Command += " up"
		case readsArguments.MatchString(code) || dropsTables.MatchString(code):
			continue
		}

		scripts = append(scripts, s)
	}

	return scripts
}

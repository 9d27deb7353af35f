package python

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var (
	redis     = []detect.Service{detect.Redis}
	anyBroker = []detect.Service{detect.RabbitMQ, detect.Redis}

	runsCelery   = regexp.MustCompile(`celery\b.*\bworker\b`)
	runsBeat     = regexp.MustCompile(`celery\b.*(\bbeat\b| -B\b)`)
	runsRQ       = regexp.MustCompile(`\brq ?worker`)
	runsDramatiq = regexp.MustCompile(`dramatiq`)
	runsHuey     = regexp.MustCompile(`huey`)

	createsTables    = regexp.MustCompile(`\.create_all\b`)
	dropsThenCreates = regexp.MustCompile(`\.drop_all\b.*\s+.*\.create_all\b`)

	taskiqBroker = regexp.MustCompile(`(?m)^(\w+)(?: *: *\w+)? *= *\(?\s*(?:ListQueue|RedisStream|PubSub|AioPika)Broker\(`)
)

// tools lists the migration tools, workers and schedulers of Python. The placeholders are those of project.toolValue.
// Workers start two processes, because their default is one for each CPU of the host.
var tools = []detect.Tool{
	{Name: "Django", Command: "{djangoMigration}", Files: "manage.py */manage.py", Original: true},
	{
		Name: "Flask-Migrate", Libraries: "flask-migrate", Files: "migrations/env.py",
		Command: "FLASK_APP={application} flask db upgrade", Original: true,
	},
	{
		Name: "Alembic", Libraries: "alembic", Files: "alembic.ini", If: "{application} {needsAlembic}",
		Command: "alembic upgrade head", Original: true,
	},
	{
		Name: "Alembic elsewhere", Libraries: "alembic", Files: "alembic.ini */alembic.ini */*/alembic.ini",
		If: "{needsAlembic}", Command: "{alembic} upgrade head",
	},
	{
		Name: "Aerich", Libraries: "aerich", Files: "pyproject.toml aerich.ini",
		Code:    regexp.MustCompile(`\[(tool\.)?aerich\]`),
		Command: "aerich upgrade",
	},
	{
		Name: "reset of the tables", Libraries: "sqlalchemy sqlmodel flask-sqlalchemy", Code: dropsThenCreates,
		If: "{onlyResetsTables}",
		Obstacle: "only this code creates the tables, and it deletes all rows first, so no job runs it; " +
			"unless the program does, run it once yourself",
	},
	{
		Name: "Alembic without settings", Libraries: "alembic", Files: "alembic/env.py", If: "{needsAlembic}",
		Obstacle: "no job applies these migrations, because the folder of the program has no alembic.ini; " +
			"move that file there, and correct its script_location",
	},

	{
		Name: "Celery", Task: detect.Work, Libraries: "celery", Code: celeryCreation,
		Command: "{celery} worker {celeryOptions}", Runs: runsCelery,
		Brokers: anyBroker, Variables: map[string]string{"CELERY_BROKER_URL": "{url}"},
	},
	{
		Name: "Celery in a function", Task: detect.Work, Libraries: "celery", Code: celeryCreation, Runs: runsCelery,
		Brokers: anyBroker, Variables: map[string]string{"CELERY_BROKER_URL": "{url}"},
		Obstacle: "no worker runs, because no module has the Celery application; " +
			"write into a Procfile: worker: celery -A MODULE worker",
	},
	{
		Name: "django-celery-beat", Task: detect.Schedule, Libraries: "django-celery-beat",
		Code:    regexp.MustCompile(`["']django_celery_beat["']`),
		Command: "{celery} beat --loglevel info --scheduler django_celery_beat.schedulers:DatabaseScheduler",
		Process: "beat", Runs: runsBeat, Brokers: anyBroker,
	},
	{
		Name: "Celery beat", Task: detect.Schedule, Libraries: "celery",
		Code:    regexp.MustCompile(`(?i)beat_schedule\b|add_periodic_task\(`),
		Command: "{celery} beat --loglevel info --schedule /tmp/celerybeat-schedule",
		Process: "beat", Runs: runsBeat, Brokers: anyBroker,
	},
	{
		Name: "django-rq", Task: detect.Work, Libraries: "django-rq", Code: regexp.MustCompile(`RQ_QUEUES\s*=`),
		Command: "python {manage} rqworker --with-scheduler {djangoQueues}", Runs: runsRQ, Brokers: redis,
	},
	{
		Name: "RQ", Task: detect.Work, Libraries: "rq", Code: regexp.MustCompile(`\.enqueue(_\w+)?\(|@job\(`),
		Command: "rq worker --with-scheduler {rqQueues}", Runs: runsRQ,
		Brokers: redis, Variables: map[string]string{"RQ_REDIS_URL": "{url}"},
	},
	{
		Name: "django-dramatiq", Task: detect.Work, Libraries: "django-dramatiq",
		Command: "python {manage} rundramatiq --processes 2", Runs: runsDramatiq, Brokers: anyBroker,
	},
	{
		Name: "Dramatiq", Task: detect.Work, Libraries: "dramatiq", Code: dramatiqActor,
		Command: "dramatiq {actors} --processes 2", Runs: runsDramatiq, Brokers: anyBroker,
	},
	// The consumer of Huey also starts the periodic tasks. In Django it refuses to start in immediate mode, which is the
	// default with DEBUG.
	{
		Name: "Huey in Django", Task: detect.Schedule, Libraries: "huey", Code: regexp.MustCompile(`huey\.contrib\.djhuey`),
		If: "{hueyIsDeferred}", Command: "python {manage} run_huey", Process: detect.WorkerProcess, Runs: runsHuey,
	},
	{
		Name: "Huey in Django with DEBUG", Task: detect.Schedule, Libraries: "huey",
		Code: regexp.MustCompile(`huey\.contrib\.djhuey`), Runs: runsHuey,
		Obstacle: "no worker runs, because Huey has none while DEBUG is on; " +
			"without DEBUG, write into a Procfile: worker: python manage.py run_huey",
	},
	{
		Name: "Huey", Task: detect.Schedule, Libraries: "huey", Code: regexp.MustCompile(`(?m)^(\w+) *= *\w*Huey\(`),
		Unless:  regexp.MustCompile(`huey\.contrib\.djhuey|immediate\s*=\s*True|MemoryHuey`),
		Command: "huey_consumer {hueyModule}.{1}", Process: detect.WorkerProcess, Runs: runsHuey,
	},
	{
		Name: "arq", Task: detect.Work, Libraries: "arq", Code: regexp.MustCompile(`(?m)^class (\w*WorkerSettings)\b`),
		Command: "arq {module}.{1}", Runs: regexp.MustCompile(`\barq\b`), Brokers: redis,
	},
	{
		Name: "Django Q", Task: detect.Work, Libraries: "django-q2 django-q", Code: regexp.MustCompile(`Q_CLUSTER\s*=`),
		Command: "python {manage} qcluster", Runs: regexp.MustCompile(`qcluster`),
	},
	{
		Name: "django-tasks", Task: detect.Work, Libraries: "django-tasks django-tasks-db",
		Code:    regexp.MustCompile(`django_tasks\S*\.DatabaseBackend`),
		Command: "python {manage} db_worker", Runs: regexp.MustCompile(`db_worker`),
	},
	{
		Name: "Taskiq", Task: detect.Work, Libraries: "taskiq taskiq-redis taskiq-aio-pika", Code: taskiqBroker,
		Command: "taskiq worker {module}:{1} {taskiqModules}", Runs: regexp.MustCompile(`taskiq worker`), Brokers: anyBroker,
	},
	{
		Name: "Taskiq scheduler", Task: detect.Schedule, Libraries: "taskiq taskiq-redis taskiq-aio-pika",
		Code:    regexp.MustCompile(`(?m)^(\w+) *= *TaskiqScheduler\(`),
		Command: "taskiq scheduler {module}:{1} {taskiqModules}", Runs: regexp.MustCompile(`taskiq scheduler`),
		Brokers: anyBroker,
	},
	{
		Name: "worker script", Task: detect.Work, Libraries: "redis pika aio-pika",
		Files: "worker.py consumer.py */worker.py",
		Code:  mainGuard, Unless: regexp.MustCompile(`(?m)^(from|import) (celery|rq|dramatiq|huey|arq|taskiq)\b`),
		Command: "python -m {module}", Runs: regexp.MustCompile(`\b(worker|consumer)\b`),
	},

	{
		Name: "seed script", Task: detect.Seed, Files: "seed.py seed_d*.py */seed.py */seed_d*.py */*/seed.py",
		Command: "python -m {module}",
	},
	{
		Name: "Django seed command", Task: detect.Seed,
		Files:   "*/management/commands/seed*.py */*/management/commands/seed*.py",
		Command: "python {manage} {stem}",
	},
}

// useTools adds the migration and the workers of the project to its description.
func (p *project) useTools() {
	p.proposeBrokers()
	p.UseTools(p.desc, detect.Stack{
		Tools:    tools,
		Suffixes: []string{".py"},
		Library:  p.placeOfLibrary,
		Value:    p.toolValue,
		Launch:   p.withImportPath,
		Adapt:    adaptToImage,
	})
}

func (p *project) placeOfLibrary(name string) (detect.Place, bool) {
	if l := p.findLibrary(name); l != nil {
		return l.at, true
	}
	return detect.Place{}, false
}

// toolValue returns the value of a placeholder in tools, or "" if the project has none.
func (p *project) toolValue(placeholder string, m detect.Match) string {
	switch placeholder {
	case "djangoMigration":
		return p.djangoMigration
	case "manage":
		return quoteAll(p.manage)
	case "application":
		return quoteAll(p.application)
	case "module":
		return quoteAll(p.moduleOf(m.At.File))
	case "stem":
		return quoteAll(strings.TrimSuffix(path.Base(m.At.File), ".py"))
	case "alembic":
		return p.alembicCommand(m.At.File)
	case "needsAlembic":
		if !p.hasUnusedAlembic() {
			return "true"
		}
	case "celery":
		return p.celeryCommand()
	case "celeryOptions":
		return p.celeryOptions()
	case "djangoQueues":
		return p.djangoQueues(m.At.File)
	case "rqQueues":
		return p.rqQueues()
	case "actors":
		return p.modulesMatching(dramatiqActor)
	case "taskiqModules":
		return p.modulesMatching(taskiqTask)
	case "hueyModule":
		return p.hueyModule(m)
	case "hueyIsDeferred":
		return p.hueyIsDeferred()
	case "onlyResetsTables":
		if len(p.Search(createsTables, ".py")) == len(p.Search(dropsThenCreates, ".py")) {
			return "true"
		}
	}

	return ""
}

// quoteAll returns the words that are not empty, quoted for a shell.
func quoteAll(words ...string) string {
	words = slices.DeleteFunc(words, func(word string) bool { return word == "" })
	return strings.TrimSpace(detect.Line(strings.Repeat(" %s", len(words)), words...))
}

// locateModule returns the name under which the running program imports a file, and the folder to which that name is
// relative. Unlike importNameOf, it prefers the folder from which the web process imports.
func (p *project) locateModule(file string) (dir, module string) {
	dir = path.Dir(p.manage)
	if p.manage == "" && p.application != "" {
		main, _, _ := strings.Cut(p.application, ":")
		dir, _ = p.importNameOf(main)
	}

	rest, isBelow := detect.CutDir(file, dir)
	if !isBelow || p.manage+p.application == "" {
		return p.importNameOf(file)
	}

	return dir, strings.ReplaceAll(strings.TrimSuffix(strings.TrimSuffix(rest, ".py"), "/__init__"), "/", ".")
}

func (p *project) moduleOf(file string) string {
	_, module := p.locateModule(file)
	return module
}

// withImportPath makes the modules that the command of a tool names importable.
func (p *project) withImportPath(t *detect.Tool, m detect.Match, command string) string {
	if t.Task == detect.Migrate || strings.Contains(t.Command, "{manage}") {
		return command
	}

	if dir, _ := p.locateModule(m.At.File); dir != "." {
		return detect.Line("env PYTHONPATH=%s ", dir) + command
	}

	return command
}

// hasUnusedAlembic reports whether Alembic has no revision, and the program creates its own tables. Nobody has then
// run its env.py, which often fails. It adds a finding in that case.
func (p *project) hasUnusedAlembic() bool {
	isRevision := func(name string) bool { return strings.Contains(name, "versions/") && path.Ext(name) == ".py" }
	if p.EarlierModel || slices.ContainsFunc(p.Files, isRevision) || len(p.Search(createsTables, ".py")) == 0 {
		return false
	}

	p.Note(detect.Place{File: p.Manifest}, "no job runs Alembic until it has a revision")
	return true
}

var scriptLocation = regexp.MustCompile(`(?m)^script_location\s*=\s*(\S+)`)

// alembicCommand returns the call of Alembic for a file of settings. Its paths are relative to the working directory.
func (p *project) alembicCommand(file string) string {
	m := scriptLocation.FindStringSubmatch(p.Code(file))
	switch dir := path.Dir(file); {
	case m == nil: // the file of Flask-Migrate
		return ""
	case dir == ".":
		return "alembic"
	case p.Has(path.Join(m[1], "env.py")):
		return detect.Line("alembic -c %s", file)
	default:
		return detect.Line("cd %s && alembic", path.Join(detect.AppDir, dir))
	}
}

var (
	// launcher matches the tools that run a command in the project's virtual environment.
	launcher = regexp.MustCompile(`\b(?:uv|poetry|pipenv|pdm) run(?: --(?:no-\w+|frozen|locked))* `)
	// virtualEnv matches the folder of a program that the image starts by its path.
	virtualEnv = regexp.MustCompile(`[\w./-]*env/bin/`)
	// toolProgram matches the program of each command in a line from tools, after what precedes it.
	toolProgram = regexp.MustCompile(`(^|&& |\|\| |=\S+ )(python|flask|alembic|aerich|celery|rq|dramatiq|huey_consumer|arq|taskiq) `)
)

// adaptToImage calls the programs of a process in the way in which the project's own image calls its server.
func adaptToImage(image detect.OwnImage, proc detect.Process) string {
	if !image.Mentions("python") && !image.Mentions("uv") {
		return ""
	}

	start := image.Entrypoint + " " + image.Command
	prefix := cmp.Or(launcher.FindString(start), virtualEnv.FindString(start))
	return toolProgram.ReplaceAllString(proc.Command, "${1}"+prefix+"${2} ")
}

package node

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

const (
	queueLibraries = "bullmq bull bee-queue pg-boss graphile-worker agenda amqplib @nestjs/bullmq @nestjs/bull"
	// variant matches the ends of a script's name that do not change its job.
	variant     = `([:-](start|run|prod|production|dev))*$`
	workerFiles = "worker.*s src/worker.*s server/worker.*s workers/index.*s src/workers/index.*s src/worker/index.*s " +
		"*/*orker.*s */*/*orker.*s"
)

var (
	// The scripts that the tables of version 0.4 ran, the preferred ones first.
	migrationScripts = []string{
		"migrate:deploy", "db:migrate:deploy", "db:migrate", "migrate", "migration:run", "migrate:latest",
	}
	syncsModels = regexp.MustCompile(`\.sync\(|[uU]mzug`)
	runsWorker  = regexp.MustCompile(`(?i)\bworkers?\b`)
)

// toolTable lists the migration tools, workers and schedulers of Node. The placeholders are those of project.toolValue.
var toolTable = []detect.Tool{
	{Name: "Prisma", If: "{prismaMigrations}", Command: "prisma migrate deploy", Original: true},
	{
		Name: "migration script", Named: regexp.MustCompile("^(" + strings.Join(migrationScripts, "|") + ")$"),
		Command: "{script}", Original: true,
	},
	{
		Name: "Knex", Libraries: "knex", Files: "knexfile.*s", If: "{knexMigrations}",
		Command: "knex migrate:latest", Original: true,
	},
	{
		Name: "Sequelize", Libraries: "sequelize-cli", Files: "migrations/ .sequelizerc",
		Command: "sequelize db:migrate", Original: true,
	},
	{
		Name: "Sequelize without its CLI", Libraries: "sequelize", Files: "migrations/ .sequelizerc", Unless: syncsModels,
		Obstacle: "no migration runs, because sequelize-cli is not a dependency; add it", Original: true,
	},
	{
		Name: "node-pg-migrate", Libraries: "node-pg-migrate", Files: "migrations/",
		Command: "node-pg-migrate up", Original: true,
	},
	{
		Name: "Drizzle", Libraries: "drizzle-kit", Files: "drizzle.config.*s", If: "{drizzleMigrations}",
		Command: "drizzle-kit migrate", Original: true,
	},
	{
		Name: "migration script with another name", Command: "{script}",
		Named: regexp.MustCompile(`^((db|prisma|typeorm|knex|drizzle|orm)[:-])?(run[:-]?)?` +
			`(migrate|migrations?|deploy-?migrations)([:-](db|up|run|latest|deploy|apply|prod|production))*$`),
	},
	{
		Name: "TypeORM at the start", Libraries: "typeorm",
		Code: regexp.MustCompile(`(migrationsRun|synchronize)["']?: *true|\.runMigrations\(`),
	},
	{
		Name: "TypeORM", Libraries: "typeorm",
		Code:    regexp.MustCompile(`(?s)new DataSource\(.*\bmigrations\b|\bmigrations:.*new DataSource\(`),
		Command: "{typeorm} migration:run -d {file}",
	},
	{
		Name: "MikroORM", Libraries: "@mikro-orm/cli", Files: "migrations/ src/migrations/",
		Command: "mikro-orm migration:up",
	},
	{
		Name: "Kysely", Libraries: "kysely-ctl", Files: "kysely.config.*s .config/kysely.config.*s",
		Command: "kysely migrate:latest",
	},
	{Name: "db-migrate", Libraries: "db-migrate", Files: "migrations/", Command: "db-migrate up"},
	// Without a terminal and without their options for that, both tools refuse the changes that would delete data.
	{
		Name: "Prisma without migrations", If: "{prismaTables}",
		Command: "env PRISMA_MIGRATE_SKIP_GENERATE=1 prisma db push",
		Caveat: "there are no migrations, so prisma db push creates the tables; it refuses changes that would delete data. " +
			"For those, commit migrations: npx prisma migrate dev",
	},
	{
		Name: "Drizzle without migrations", Libraries: "drizzle-kit", Files: "drizzle.config.*s",
		// drizzle-kit also exits with 0 after an error or an unanswered question, so only its output shows a success.
		Command: `drizzle-kit push | awk '1; /Changes applied|No changes detected/ { ok = 1 } END { exit !ok }'`,
		Caveat: "there are no migrations, so drizzle-kit push creates the tables; it does not rename columns or delete data. " +
			"For that, commit migrations: npx drizzle-kit generate",
	},
	{
		Name: "other migrations", Files: "migrations/[0-9M]*.*s */migrations/[0-9M]*.*s */*/migrations/[0-9M]*.*s",
		Unless:   regexp.MustCompile(`\.sync\(|[uU]mzug|Migrator\b|[mM]igrat\w+(\.\w+)?\(`),
		Obstacle: "nothing applies these migrations; write into a Procfile: release: COMMAND",
	},

	{
		Name: "worker script", Task: detect.Work, Command: "{script}", Runs: runsWorker,
		Named: regexp.MustCompile(`^(\w+[:-])?[wW]orkers?([:-]\w+)?` + variant + `|^(start|run)Worker$`),
	},
	{
		Name: "queue script", Task: detect.Work, Libraries: queueLibraries, Command: "{script}", Runs: runsWorker,
		Named: regexp.MustCompile(`^((start|run|dev):)?(queues?|jobs|consumer|processor)(:work)?` + variant),
	},
	{
		Name: "worker file", Task: detect.Work, Libraries: queueLibraries, Files: workerFiles,
		Code:    regexp.MustCompile(`new Worker\b|\.(process|work|consume)(<.*>)?\(|\brun\(\{`),
		Command: "{program}", Runs: runsWorker,
	},
	{
		Name: "Graphile Worker", Task: detect.Work, Libraries: "graphile-worker", Files: "tasks/*.js",
		Unless: regexp.MustCompile(`\btaskDirectory\b`), Command: "graphile-worker", Runs: runsWorker,
	},
	{
		Name: "scheduler script", Task: detect.Schedule, Libraries: "node-cron cron croner node-schedule bree agenda",
		Named: regexp.MustCompile(`^((start|run|dev):)?(scheduler|cron|clock)` + variant), If: "{schedules}",
		Command: "{script}",
	},
	{
		Name: "WebSocket script", Task: detect.ServeSockets,
		Libraries: "ws socket.io uWebSockets.js y-websocket @hocuspocus/server",
		Named:     regexp.MustCompile(`^((start|run|dev|server):)?(ws|wss|(web)?sockets?|realtime)([:-]server)?` + variant),
		Command:   "{script}",
	},

	{Name: "seed script", Task: detect.Seed, Named: regexp.MustCompile(`^(\w+:)?seed(:run|:db)?$`), Command: "{script}"},
	{
		Name: "Prisma seed", Task: detect.Seed, Libraries: "prisma", Files: "package.json prisma.config.*s",
		Code: regexp.MustCompile(`\bseed["']?\s*:`), Command: "prisma db seed",
	},
	{Name: "Knex seeds", Task: detect.Seed, Libraries: "knex", Files: "seeds/ db/seeds/", Command: "knex seed:run"},
	{
		Name: "Sequelize seeds", Task: detect.Seed, Libraries: "sequelize-cli", Files: "seeders/",
		Command: "sequelize db:seed:all",
	},
}

// useTools adds the migration and the workers of the project to a description.
func (p *project) useTools(d *detect.Description) {
	p.UseTools(d, detect.Stack{
		Tools: toolTable,
		Dir:   p.app.dir,
		Library: func(name string) (detect.Place, bool) {
			return p.lineOf(p.app, name), p.app.findDependency(name) != ""
		},
		Value:   func(placeholder string, m detect.Match) string { return p.toolValue(d, placeholder, m) },
		Scripts: p.scriptsFor,
		Launch: func(t *detect.Tool, _ detect.Match, command string) string {
			return inFolder(p.packageOf(t), p.launchTool(command))
		},
		Expand: p.expandedText,
		Adapt:  p.adaptToImage,
	})
}

// commandLines returns the lines that run in the image of a program.
func (p *project) commandLines(d *detect.Description) []string {
	if len(p.Processes) == 0 {
		return slices.Concat([]string{cmp.Or(p.Start, d.Start), d.Release}, commandsOf(d.Workers))
	}

	lines := p.Commands()
	if p.KeepsProcesses() {
		return lines
	}

	if !p.HasProcess() {
		lines = append(lines, d.Start)
	}

	return slices.Concat(lines, []string{d.Release}, commandsOf(d.Workers))
}

func commandsOf(processes []detect.Process) (lines []string) {
	for _, proc := range processes {
		lines = append(lines, proc.Command)
	}
	return lines
}

// packageOf returns the package in whose folder a tool runs. The Prisma schema may belong to a library.
func (p *project) packageOf(t *detect.Tool) *manifest {
	if m, _ := p.prismaSchema(); m != nil && strings.Contains(t.Command, "prisma ") {
		return m
	}
	return p.app
}

// variablePrefix matches the variables before the program of a command.
var variablePrefix = regexp.MustCompile(`^(cd \S+ && )?(env( \w+=\S*)+ )?`)

func (p *project) launchTool(command string) string {
	prefix := variablePrefix.FindString(command)
	return prefix + p.programCommand(strings.TrimPrefix(command, prefix))
}

// expandedText returns the commands that a text runs, with those of the scripts that it calls.
func (p *project) expandedText(text string) string {
	var lines []string
	for _, c := range p.expandCommands(p.root, withRelativeDirs(text)) {
		lines = append(lines, c.String())

		// A script runner such as concurrently or run-p has the names of scripts as its arguments.
		if slices.Contains([]string{"concurrently", "run-p", "run-s", "npm-run-all"}, c.words[0]) {
			for _, word := range c.words[1:] {
				lines = append(lines, c.pkg.Scripts[strings.TrimPrefix(word, "npm:")])
			}
		}
	}

	return strings.Join(lines, "\n")
}

var (
	scheduleCall = regexp.MustCompile(`\b(schedule|scheduleJob|CronJob|Cron|Bree|Agenda)\b`)
	socketPort   = regexp.MustCompile(`(?i)(?:port\b.*?|listen\(\s*)\b([1-9]\d{3,4})\b`)
)

// toolValue returns the value of a placeholder in toolTable, or "" if the project has none. A placeholder that only
// serves as a condition has any value.
func (p *project) toolValue(d *detect.Description, placeholder string, m detect.Match) string {
	holds := false
	switch _, schema := p.prismaSchema(); placeholder {
	case "program":
		return p.programFor(d, m.At.File)
	case "port":
		return firstGroup(socketPort, p.Code(p.sourceOf(m.At.File)))
	case "typeorm":
		return p.typeormProgram(m.At.File)
	case "schedules":
		holds = scheduleCall.MatchString(p.Code(p.sourceOf(m.At.File)))
	case "prismaMigrations":
		holds = schema != "" && p.HasDir(prismaMigrations(schema))
	case "prismaTables":
		text := p.Code(schema)
		holds = strings.Contains(text, "\nmodel ") && firstGroup(prismaProvider, text) != "mongodb"
	case "knexMigrations":
		holds = p.HasDir(p.app.path("migrations")) || strings.Contains(p.Text(m.At.File), "directory")
	case "drizzleMigrations":
		_, config := p.readConfig(p.app, "drizzle.config")
		holds = p.HasDir(p.app.path(cmp.Or(configValue(config, "out"), "drizzle")))
	}

	if holds {
		return "true"
	}

	return ""
}

// typeormProgram returns the program of TypeORM that can load a data source, or "" if the project lacks its loader.
func (p *project) typeormProgram(dataSource string) string {
	switch {
	case !strings.HasSuffix(dataSource, "ts"):
		return "typeorm"
	case p.app.findDependency("tsx") != "":
		return "tsx node_modules/typeorm/cli.js"
	case p.app.findDependency("ts-node") == "":
		return ""
	case p.app.Type == "module":
		return "typeorm-ts-node-esm"
	}

	return "typeorm-ts-node-commonjs"
}

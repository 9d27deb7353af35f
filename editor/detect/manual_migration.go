package detect

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Migration says how the database of a program in a Compose file gets its tables.
type Migration struct {
	// RunsAtStart is set if a command or the program itself applies the migrations.
	RunsAtStart bool
	// Command applies the migrations of the tool that is named at At. It is "" if there is none, or if RunsAtStart is set.
	Command string
	At      Place
	// SQLDir is a folder of numbered SQL files that neither a tool nor the program applies, or "".
	SQLDir string
}

// FindMigration returns the migration of a program with its own image. lines are the commands that start it.
func FindMigration(languages []Language, p *Project, lines []string) Migration {
	stack := &Stack{}
	if generated := Services(languages, p).generated; generated != nil {
		stack = cmp.Or(generated.stack, stack)
	}

	if migrationCall.MatchString(p.startupText(stack, lines...)) {
		return Migration{RunsAtStart: true}
	}

	processes := p.findProcesses(stack)
	at := slices.IndexFunc(processes, func(proc Process) bool { return proc.Tool.Task == Migrate })
	if at < 0 {
		return Migration{SQLDir: p.findUnappliedSQL()}
	}
	if processes[at].Tool.Obstacle != "" {
		return Migration{}
	}

	proc := processes[at]
	return Migration{RunsAtStart: proc.Command == "", Command: asWords(OwnImage{}.withOwnPaths(proc.Command)), At: proc.At}
}

func (p *Project) findUnappliedSQL() string {
	dir := p.findMigrationFolder("")
	if dir == "" {
		return ""
	}

	if _, isApplied := p.findApplier(dir); isApplied {
		return ""
	}

	return dir
}

// ManualStep is a command that a README tells its reader to run in a service of a Compose file.
type ManualStep struct {
	Service string
	Command []string
	// UsesEntrypoint is set for "docker compose run", which passes the command to the entry point of the image.
	UsesEntrypoint bool
	At             Place
}

var (
	// composeStep matches a command in a service. Its groups are the subcommand, the service and the command.
	composeStep = regexp.MustCompile(
		`\bdocker[- ]compose (exec|run)(?: (?:--rm|-T|-it))* ([\w.-]+) ([\w./:@ -]*\w)\s*(?:$|[#` + "`" + `])`)
	// applyCommand matches the commands that only apply the migrations that are pending. Similar ones write new
	// migrations or delete data, such as "flask db migrate" and "artisan migrate:fresh".
	applyCommand = regexp.MustCompile(`(^|[ /])(alembic upgrade heads?|(db|aerich) upgrade( head)?|` +
		`manage\.py migrate( --no-?input)?|prisma migrate deploy|artisan migrate( --force)?|drizzle-kit migrate|` +
		`(rails|rake|sequelize|sequelize-cli) db:migrate|knex migrate:latest|` +
		`(npm run|yarn( run)?|pnpm( run)?) (db:migrate|migration:run|migrate:(up|latest|deploy)))$`)
	// setupCommand matches the commands that create the tables of a new database. Many of them first drop these tables.
	setupCommand = regexp.MustCompile(`(?i)\b((init|setup|create|recreate)[_:-]?(db|database|tables)|db[_:-](init|setup|create))\b`)
)

// DocumentedMigrations returns the steps of the project's README that apply migrations, the first for each service.
func (p *Project) DocumentedMigrations() []ManualStep { return p.documentedSteps(applyCommand) }

// FindInReadme returns the first line of the project's README that runs a command outside of containers. It returns no
// place if there is none, if the command needs a shell, or if it does more than to apply migrations.
func (p *Project) FindInReadme(command string) Place {
	if !applyCommand.MatchString(command) || strings.ContainsAny(command, `='"`) {
		return Place{}
	}

	file := p.First(readmeNames...)
	documented := strings.TrimSuffix(command, " --noinput")
	for n, line := range strings.Split(p.Code(file), "\n") {
		if strings.HasSuffix(strings.TrimRight(line, " \r`"), documented) && !strings.Contains(line, "docker") {
			return Place{File: file, Line: n + 1}
		}
	}

	return Place{}
}

// DocumentedSetups is like DocumentedMigrations, for the steps that must only run once.
func (p *Project) DocumentedSetups() []ManualStep { return p.documentedSteps(setupCommand) }

func (p *Project) documentedSteps(command *regexp.Regexp) (steps []ManualStep) {
	file := p.First(readmeNames...)
	for n, line := range strings.Split(p.Code(file), "\n") {
		m := composeStep.FindStringSubmatch(line)
		if m == nil || !command.MatchString(m[3]) {
			continue
		}

		if !slices.ContainsFunc(steps, func(s ManualStep) bool { return s.Service == m[2] }) {
			step := ManualStep{Service: m[2], Command: strings.Fields(m[3]), UsesEntrypoint: m[1] == "run"}
			step.At = Place{File: file, Line: n + 1}
			steps = append(steps, step)
		}
	}

	return steps
}

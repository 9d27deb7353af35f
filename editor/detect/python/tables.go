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
	setupFile = regexp.MustCompile(`^((init|setup|create|build)_?(db|database|tables)|(db|database)_?(init|setup|create))\.py$`)
	// setupCommand matches a Flask command that initialises the database, by the name in its decorator or the name of
	// its function.
	setupCommand = regexp.MustCompile(`\.command\((?:["']((?:init|create)[-_]?db)["']|\)\s*(?:@.*\s*)*def ((?:init|create)_?db)\()`)
	alchemyModel = regexp.MustCompile(`\bdb\.Model\b`)
)

// findTableSetup sets the command that creates the tables of an application, unless a migration tool replaces it. The
// application is an object in file, and creator is the file that creates it.
func (p *project) findTableSetup(file, object, creator string) {
	app := file

	// Flask finds these objects itself, and before 1.0 it accepts no name after a file.
	if object != "app" && object != "create_app()" {
		app += ":" + object
	}

	code := p.Text(file) + p.Text(creator)
	callsCreateAll := strings.Contains(code, "create_all(") && !strings.Contains(code, ".command(")
	createsTablesAtStart := callsCreateAll &&
		(len(p.Commands()) == 0 || strings.Contains(mainGuard.Split(code, 2)[0], "create_all("))

	// In such a project, only manage.py registers Flask-Migrate.
	p.application = app
	if !strings.Contains(code, "Migrate") && strings.Contains(p.Code("manage.py"), "Migrate(app") {
		p.application = "manage.py"
	}

	switch {
	case createsTablesAtStart || unguardedRun.MatchString(code):
		// The program creates its tables itself, or importing it would start its server.
	case p.usesLibrary("flask-sqlalchemy") && len(p.Search(alchemyModel, ".py")) > 0:
		p.desc.Release = detect.Line("python %s %s", tablesScript, app)
	default:
		scripts := p.Glob("*.py")
		if found := p.Search(setupCommand, ".py"); len(found) > 0 {
			// Click writes the name of a function with dashes (its changelog, version 7.0).
			name := cmp.Or(found[0].Groups[1], strings.ReplaceAll(found[0].Groups[2], "_", "-"))
			p.desc.Setup = detect.Line("FLASK_APP=%s flask %s", app, name)
		} else if at := slices.IndexFunc(scripts, setupFile.MatchString); at >= 0 {
			p.desc.Setup = detect.Line("python %s", scripts[at])
		}
	}
}

const tablesScript = "/home/" + detect.AppUser + "/create_tables.py"

// writeTablesScript returns the step that writes tablesScript. Before Flask-SQLAlchemy 3, the extension is a state
// object whose field db holds the database.
func (p *project) writeTablesScript() detect.Step {
	return detect.If(strings.Contains(p.desc.Release, tablesScript) && p.Processes[detect.ReleaseProcess] == "",
		detect.Comment("The project has no migrations. This creates missing tables, and changes no others."),
		detect.WriteFile(tablesScript,
			"import sys, flask.cli",
			"app = flask.cli.ScriptInfo(sys.argv[1]).load_app()",
			"app.app_context().push()",
			`db = app.extensions.get("sqlalchemy")`,
			`db and getattr(db, "db", db).create_all()`))
}

var djangoModel = regexp.MustCompile(`(?m)^class \w+\(.*(models\.Model|AbstractUser|AbstractBaseUser)\b`)

// djangoMigrateCommand returns the command that migrates a Django project. It first generates the migrations of
// installed applications that have none, because many projects do not commit them. It generates no later migrations,
// because they could drop data.
func (p *project) djangoMigrateCommand(manage string, models []detect.Match) string {
	var apps []string
	first := ""
	for _, m := range models {
		dir := path.Dir(m.At.File)
		name := path.Base(dir)
		if path.Base(m.At.File) != "models.py" || slices.Contains(apps, name) {
			continue
		}

		hasMigrations := len(p.Glob(dir+"/migrations/[0-9]*.py")) > 0
		if hasMigrations || !identifier.MatchString(name) || strings.Contains(p.Code(dir+"/apps.py"), "label") {
			continue
		}

		installed := regexp.MustCompile(`_APPS\s*\+?=\s*[\[(][^\]]*\n[^#\n\]]*["'.]` + name + `(\.apps\.\w+)?["']`)
		if len(p.Search(installed, ".py")) > 0 && !strings.Contains(p.Code(m.At.File), "abstract = True") {
			apps = append(apps, name)
			first = cmp.Or(first, dir+"/migrations/0001_initial.py")
			p.Note(m.At, "%s has no migrations; commit them before you change its models: python %s makemigrations",
				name, manage)
		}
	}

	line := detect.Line("python %s migrate --noinput", manage)
	if apps != nil {
		line = detect.Line("test -e %s || python %s makemigrations ", first, manage) +
			strings.Join(apps, " ") + " && " + line
	}

	return line
}

var identifier = regexp.MustCompile(`^\w+$`)

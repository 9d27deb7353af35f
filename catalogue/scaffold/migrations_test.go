package scaffold

import (
	"maps"
	"strings"
	"testing"
)

// composeWithAlembic returns a Compose project whose API has migrations that nothing applies.
func composeWithAlembic(more files) files {
	content := files{
		"compose.yaml": "services:\n  db: {image: 'postgres:17'}\n  worker: {build: api, command: python work.py}\n" +
			"  api: {build: api, ports: ['8000:8000'], container_name: api, environment: [DB=db], restart: always}\n",
		"api/Dockerfile":               "FROM python\nCOPY . .\nENTRYPOINT [\"./start.sh\"]\n",
		"api/start.sh":                 "#!/bin/sh\nexec uvicorn main:app\n",
		"api/requirements.txt":         "fastapi\nuvicorn\nalembic\npsycopg2\n",
		"api/main.py":                  "app = FastAPI()\n",
		"api/alembic.ini":              "[alembic]\nscript_location = migrations\n",
		"api/migrations/env.py":        "from alembic import context\n",
		"api/migrations/versions/1.py": "def upgrade(): pass\n",
	}

	maps.Copy(content, more)
	return content
}

const (
	migrationRecipe = "roboconf/graph/ApiRelease/recipe.properties"
	migrationAdvice = "nothing seems to apply the migrations; if tables are missing, run: roboconf exec api -- alembic upgrade head"
)

func TestMigrationStepOfTheReadmeBecomesAJob(t *testing.T) {
	p := initProject(t, composeWithAlembic(files{
		"README.md": "    docker compose exec api alembic revision --autogenerate\n" +
			"Then run `docker-compose exec -T api alembic upgrade head` once.\n",
	}), InitOptions{})

	p.wantText(migrationRecipe, "alembic", "upgrade", "env.DB = db", "entrypoint = []")
	if recipe := p.snapshot()[migrationRecipe]; strings.Contains(recipe, "ports") || strings.Contains(recipe, "always") {
		t.Errorf("the job runs like a server:\n%s", recipe)
	}

	graph := p.snapshot()[mainGraph]
	if strings.Count(graph, "imports: ApiRelease.ip") != 2 || !strings.Contains(graph, "imports: Db.ip") {
		t.Errorf("the job does not run between the database and the two programs:\n%s", graph)
	}

	if report := p.report(InitOptions{}); strings.Contains(report, "+++") || strings.Contains(report, migrationAdvice) {
		t.Errorf("a second run reports:\n%s", report)
	}
}

func TestMigrationJobWaitsForADatabaseThatIsBuilt(t *testing.T) {
	content := composeWithAlembic(files{
		"README.md":     "docker compose exec api alembic upgrade head\n",
		"db/Dockerfile": "FROM postgres:17\nCOPY create.sql /docker-entrypoint-initdb.d\n",
	})
	content["compose.yaml"] = strings.Replace(content["compose.yaml"], "image: 'postgres:17'", "build: db", 1)

	p := initProject(t, content, InitOptions{})
	p.wantText(mainGraph, "imports: Db.ip")
	p.wantNotIn(p.read(migrationRecipe), "start-after")
}

func TestMigrationsOfAComposeFileThatGetNoJob(t *testing.T) {
	const step = "docker compose exec api alembic upgrade head\n"

	for name, c := range map[string]struct {
		more      files
		hasAdvice bool
	}{
		"no README":             {nil, true},
		"a step that goes back": {files{"README.md": "docker compose exec api alembic downgrade base\n"}, true},
		"a part of a step":      {files{"README.md": "docker compose exec api alembic upgrade head --sql\n"}, true},
		"an unknown service":    {files{"README.md": strings.Replace(step, "api", "web", 1)}, true},
		"a script that migrates": {
			files{"README.md": step, "api/start.sh": "#!/bin/sh\nalembic upgrade head\nexec uvicorn main:app\n"}, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := initProject(t, composeWithAlembic(c.more), InitOptions{})
			if p.snapshot()[migrationRecipe] != "" {
				t.Error("a job was added")
			}

			if report := p.report(InitOptions{Reset: true}); strings.Contains(report, migrationAdvice) != c.hasAdvice {
				t.Errorf("the report is:\n%s", report)
			}
		})
	}
}

func TestMigrationThatTheReadmeRunsWithoutComposeBecomesAJob(t *testing.T) {
	content := composeWithAlembic(files{"README.md": "    cd api\n    alembic upgrade head\n"})
	initProject(t, content, InitOptions{}).wantText(migrationRecipe, "alembic", "upgrade")

	content["compose.yaml"] = strings.Replace(content["compose.yaml"], "postgres:17", "redis:7", 1)
	if initProject(t, content, InitOptions{}).snapshot()[migrationRecipe] != "" {
		t.Error("a job migrates a database that is not in the Compose file")
	}
}

func TestSetupStepOfTheReadmeIsOnlyAFinding(t *testing.T) {
	p := initProject(t, composeWithAlembic(files{"README.md": "docker-compose exec api flask init-db\n"}), InitOptions{})
	p.wantIn(p.report(InitOptions{Reset: true}), "run once: roboconf exec api -- flask init-db")

	if p.snapshot()[migrationRecipe] != "" {
		t.Error("a job was added")
	}
}

func TestSQLFilesThatAComposeFileDoesNotApply(t *testing.T) {
	const finding = "api/migrations: api: nothing seems to apply these migrations"

	for _, c := range []struct {
		name, volumes, code string
		isFinding           bool
	}{
		{"nothing applies them", "[]", "package main", true},
		{"the program does", "[]", `m, err := migrate.New("file://migrations", url)`, false},
		{"the database does", `["./api/migrations:/docker-entrypoint-initdb.d"]`, "package main", false},
	} {
		p := project{t, realTempDir(t)}
		p.write(files{
			"compose.yaml": "services:\n  api: {build: api}\n  db: {image: postgres, volumes: " + c.volumes + "}\n",

			"api/Dockerfile":                "FROM golang\nCOPY . .\nCMD [\"/api\"]\n",
			"api/go.mod":                    "module api\n",
			"api/main.go":                   c.code,
			"api/migrations/1_notes.up.sql": "CREATE TABLE notes (id int);",
		})

		if report := p.report(InitOptions{}); strings.Contains(report, finding) != c.isFinding {
			t.Errorf("%s, and the report is:\n%s", c.name, report)
		}
	}
}

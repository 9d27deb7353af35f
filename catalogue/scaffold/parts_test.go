package scaffold

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/internal/i18n"
)

// twoServers returns a repository in which an API and a WebSocket server share a database and a secret.
func twoServers(more files) files {
	content := files{
		"frontend/package.json": `{"scripts": {"build": "vite build"}, "devDependencies": {"vite": "^7"}}`,
		"frontend/index.html":   "<p>",
		"api/package.json": `{"scripts": {"start": "node index.js", "migrate": "node migrate.js"}, ` +
			`"dependencies": {"express": "^5", "pg": "^8"}}`,
		"api/index.js":    "sign(process.env.JWT_SECRET); multer({dest: 'uploads'}); app.listen(process.env.PORT)",
		"ws/package.json": `{"scripts": {"start": "node index.js"}, "dependencies": {"ws": "^8", "pg": "^8"}}`,
		"ws/index.js":     "verify(process.env.JWT_SECRET); multer({dest: 'uploads'}); server.listen(process.env.PORT)",
	}

	maps.Copy(content, more)
	return content
}

func (p project) report(o InitOptions) string {
	p.Helper()
	plan, err := PlanInit(p.Context(), p.root, o)
	if err != nil {
		p.Fatal(err)
	}
	return i18n.Join("\n", plan.Report()...).String()
}

func (p project) wantText(name string, texts ...string) {
	p.Helper()
	for _, text := range texts {
		if got := p.snapshot()[name]; !strings.Contains(got, text) {
			p.Errorf("%s lacks %q:\n%s", name, text, got)
		}
	}
}

func TestPartsShareDatabaseAndSecretsButNotVolumes(t *testing.T) {
	p := initProject(t, twoServers(nil), InitOptions{})

	p.wantText(initRecord, `"format": 3`)
	p.wantText("roboconf/graph/Api/recipe.properties", "build = api\n", "../roboconf/Dockerfile.api\n",
		"{{ApiRelease_0_JWT_SECRET}}", "env.DATABASE_URL = {{postgres_0_url}}", "api-data-uploads:/app/uploads")
	p.wantText("roboconf/graph/Ws/recipe.properties",
		"{{ApiRelease_0_JWT_SECRET}}", "env.DATABASE_URL = {{postgres_0_url}}", "ws-data-uploads:/app/uploads")

	if recipe := p.snapshot()["roboconf/graph/Frontend/recipe.properties"]; strings.Contains(recipe, "_0_url") ||
		strings.Contains(recipe, "SECRET") {
		t.Errorf("the front end gets the database or the secret:\n%s", recipe)
	}

	if report := p.report(InitOptions{}); strings.Contains(report, "+++") {
		t.Errorf("a second run changes the model:\n%s", report)
	}
}

func TestComposeFileOfAPartIsAFindingWhoseAdviceWorks(t *testing.T) {
	p := initProject(t, twoServers(files{
		"api/compose.yaml": "services:\n  api: {build: ., ports: ['3000:3000']}\n  mail: {image: mailer}\n",
		"api/Dockerfile":   "FROM node:24\nCOPY . .\nCMD node index.js\n",
	}), InitOptions{})

	if report := p.report(InitOptions{Reset: true}); !strings.Contains(report, "include: [api/compose.yaml]") {
		t.Errorf("the report does not name the Compose file:\n%s", report)
	}

	p.write(files{"compose.yaml": "include: [api/compose.yaml]\n"})
	report := p.report(InitOptions{Reset: true})
	if !strings.Contains(report, "mail") || !strings.Contains(report, "frontend") || strings.Contains(report, "not used") {
		t.Errorf("after the advice, the report is:\n%s", report)
	}
}

func TestANewModelLeavesOutAComposeFileThatCannotBeBuilt(t *testing.T) {
	const dockerfile = "FROM node:24\nCOPY . .\nCMD node index.js\n"
	content := twoServers(files{"compose.yaml": "services:\n  api: {build: api, ports: ['3000:3000']}\n"})

	p := initProject(t, content, InitOptions{})
	p.wantText("roboconf/graph/Api/recipe.properties", "../roboconf/Dockerfile.api\n")
	if report := p.report(InitOptions{}); strings.Contains(report, "+++") {
		t.Errorf("a second run changes the model:\n%s", report)
	}

	// A model that follows the file keeps doing so, because the parts would get another database.
	content["api/Dockerfile"] = dockerfile
	existing := initProject(t, content, InitOptions{})
	existing.write(files{"api/Dockerfile": ""})
	existing.wantInReport(InitOptions{}, "api/Dockerfile is missing, so the image cannot be built")
}

func TestEarlierModelKeepsItsOneProgram(t *testing.T) {
	p := initProject(t, files{"requirements.txt": "flask\n", "app.py": "app = Flask(__name__)\n"}, InitOptions{})
	p.write(files{initRecord: strings.Replace(p.snapshot()[initRecord], `"whole": true,`, "", 1)})
	p.write(twoServers(nil))

	report := p.report(InitOptions{})
	if strings.Contains(report, "Dockerfile.frontend") || !strings.Contains(report, "use: roboconf init --reset") {
		t.Errorf("the report is:\n%s", report)
	}

	p.init(InitOptions{Reset: true})
	p.wantText(webRecipe, "build.dockerfile = roboconf/Dockerfile\n", "build.without = api, frontend, ws\n")
	p.wantText("roboconf/Dockerfile.frontend", "npm run build")
}

func TestAddedProgramIsNoPart(t *testing.T) {
	for _, form := range []edit.Form{edit.ImageForm, edit.SourceForm} {
		p := initProject(t, files{"requirements.txt": "flask\n", "app.py": "app = Flask(__name__)\n"}, InitOptions{})
		p.write(files{"api/requirements.txt": "flask\n", "api/Procfile": "web: gunicorn app:app\n"})
		p.edit("roboconf", func(d *edit.Draft) error {
			return d.AddApp(t.Context(), edit.App{Name: "Api", Source: "../api", Form: form})
		})

		if report := p.report(InitOptions{}); strings.Contains(report, "api/") || strings.Contains(report, ".api") {
			t.Errorf("as %s, the program becomes a part too:\n%s", form, report)
		}
	}
}

func TestPartsThatTheComposeFileLacks(t *testing.T) {
	content := twoServers(files{
		"compose.yaml":            "services:\n  api: {build: api, ports: ['5000:3000'], environment: {MODE: own}}\n",
		"api/Dockerfile":          "FROM node\nEXPOSE 3000\n",
		"frontend/vite.config.js": `export default {server: {proxy: {"/api": "http://localhost:5000"}}}`,
	})
	p := initProject(t, content, InitOptions{})

	p.wantText("roboconf/graph/Frontend/recipe.properties", "build = frontend\n")
	p.wantText("roboconf/graph/Api/recipe.properties", "env.MODE = own\n", "web = 3000\n")
	p.wantText(mainGraph, `paths = "/ /api"`, `direct_ports = "5000"`, `pages = "static"`)
	p.wantInReport(InitOptions{}, "ws/: not started: compose.yaml has no service for it; add one there, "+
		"or run all parts without that file: roboconf init --app api --app frontend --app ws")

	p.init(InitOptions{Apps: []string{"api", "frontend", "ws"}})
	p.wantText("roboconf/graph/Ws/recipe.properties", "build = ws\n")
	p.wantText("roboconf/graph/Api/recipe.properties", "build = api\n", "DATABASE_URL")
}

func TestComposeFileThatOnlyPullsImages(t *testing.T) {
	p := initProject(t, twoServers(files{"compose.yaml": "services:\n  shop: {image: acme/shop}\n"}), InitOptions{})
	p.wantInReport(InitOptions{}, "compose.yaml only pulls images, so your code does not run; "+
		"to run it instead: roboconf init --app api --app frontend --app ws")

	p.init(InitOptions{Apps: []string{"api", "frontend"}})
	p.wantText(mainGraph, "children: Nginx;", `pages = "static"`)
}

func TestPartsWaitForTheMigrationToolOfTheComposeFile(t *testing.T) {
	p := initProject(t, twoServers(files{
		"api/migrations/1_notes.up.sql": "CREATE TABLE notes (id int);",
		"compose.yaml": `services:
  db: {image: "postgres:17", environment: {POSTGRES_PASSWORD: a}}
  migrate: {image: "migrate/migrate:v4", depends_on: [db], volumes: ["./api/migrations:/migrations"]}
  metrics: {image: prom/prometheus, volumes: ["./metrics:/etc/prometheus"]}
`,
	}), InitOptions{})

	p.wantText("roboconf/graph/Migrate/recipe.properties", "job = true")
	if graph := p.snapshot()[mainGraph]; strings.Count(graph, "Migrate.ip") != 2 || strings.Contains(graph, "ApiRelease") {
		t.Errorf("both servers must wait for the tool, and for no job of their own:\n%s", graph)
	}
}

func TestPartsJoinTheNetworkOfTheirDatabase(t *testing.T) {
	p := initProject(t, twoServers(files{
		"compose.yaml": "services:\n  db: {image: 'postgres:17', networks: [data]}\nnetworks: {data: {}}\n",
	}), InitOptions{})

	for _, component := range []string{"Api", "ApiRelease", "Ws"} {
		p.wantText("roboconf/graph/"+component+"/recipe.properties", "networks = data, default\n")
	}
}

func TestDockerfileThatBuildsAllPartsGetsTheirDatabase(t *testing.T) {
	p := initProject(t, twoServers(files{"Dockerfile": "FROM node\nCOPY frontend api ws ./\nEXPOSE 3000\n"}), InitOptions{})
	p.wantText(webRecipe, "env.DATABASE_URL = {{postgres_0_url}}")
}

func TestAppThatAnEarlierVersionAddedKeepsItsBuild(t *testing.T) {
	const manifest = `{"scripts": {"build": %q}, "devDependencies": {"vite": "^7", "typescript": "^5"}}`

	for _, isEarlier := range []bool{false, true} {
		p := project{t, filepath.Join(realTempDir(t), "shop")}
		if err := CreateEmpty(p.root); err != nil {
			t.Fatal(err)
		}

		p.write(files{"src/package.json": fmt.Sprintf(manifest, "vite build"), "src/index.html": "<p>"})
		p.edit(".", func(d *edit.Draft) error { return d.AddApp(t.Context(), edit.App{Form: edit.ImageForm}) })

		if record := edit.GeneratedFile("Shop"); isEarlier {
			p.write(files{record: strings.Replace(p.read(record), `"whole": true,`, "", 1)})
		}

		p.write(files{"src/package.json": fmt.Sprintf(manifest, "tsc --noEmit && vite build")})
		p.refresh(forLab)

		if dockerfile := p.read("graph/Shop/Dockerfile"); strings.Contains(dockerfile, "ROBOCONF_LAB") == isEarlier {
			t.Errorf("added by an earlier version: %t; the Dockerfile is:\n%s", isEarlier, dockerfile)
		}
	}
}

func TestSQLJobOfAPartWithItsOwnDockerfileIsNotReportedAsMissing(t *testing.T) {
	p := project{t, realTempDir(t)}
	p.write(twoServers(files{
		"api/package.json":       `{"scripts": {"start": "node index.js"}, "dependencies": {"express": "^5", "pg": "^8"}}`,
		"api/Dockerfile":         "FROM node\nCOPY . .\nCMD node index.js\n",
		"api/migrations/001.sql": "CREATE TABLE notes (id int);\n",
	}))

	report := p.report(InitOptions{})
	p.wantIn(report, "api-schema")
	p.wantNotIn(report, "is missing")
}

func TestSQLFilesOutsideOfTheParts(t *testing.T) {
	const table = "CREATE TABLE notes (id int);\n"
	const plainServer = `{"scripts": {"start": "node index.js"}, "dependencies": {"express": "^5", "pg": "^8"}}`

	for name, c := range map[string]struct {
		files       files
		job, copies string
	}{
		"a file at the root": {files{"init.sql": table}, "load init.sql", "init.sql"},
		"a folder beside the parts": {
			files{"database/schema.sql": table, "database/seed.sql": "INSERT INTO notes VALUES (1);"},
			"roboconf exec postgresql <database/seed.sql", "database/schema.sql",
		},
		"migrations": {files{"db/migrations/1_notes.sql": table}, "apply the new files in db/migrations/", "db/migrations"},
		"a part with its own Dockerfile": {
			files{"init.sql": table, "api/Dockerfile": "FROM node\nCOPY . .\nCMD node index.js\n"},
			"load init.sql", "init.sql",
		},
		"the part has its own file":  {files{"init.sql": table, "api/own.sql": table}, "load api/own.sql", ""},
		"another part has the files": {files{"init.sql": table, "ws/own.sql": table}, "load ws/own.sql", ""},
		"the code creates the tables": {
			files{"init.sql": table, "api/index.js": "db.query('create table notes'); app.listen(process.env.PORT)"}, "", "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := project{t, realTempDir(t)}
			p.write(twoServers(files{"api/package.json": plainServer}))
			p.write(c.files)

			report := p.report(InitOptions{})
			p.wantIn(report, c.job)
			if c.copies == "" {
				p.wantNotIn(report, "init.sql")
				return
			}

			p.wantNotIn(report, "ws-schema")
			p.init(InitOptions{})
			p.wantText("roboconf/Dockerfile.api-schema", " "+c.copies+" ")
			p.wantText("roboconf/graph/ApiSchema/recipe.properties", "build = .\n", "api, ws, frontend\n")
		})
	}
}

func TestServicesWaitForAPlainDatabase(t *testing.T) {
	const file = `services:
  web: {image: shop, depends_on: [db, checked, api]}
  api: {image: api}
  db: {image: "postgres:17"}
  checked: {image: redis, healthcheck: {test: [CMD, missing]}}
`

	p := initProject(t, files{"compose.yaml": file}, InitOptions{})
	p.wantText(webRecipe, "start-after = Api, Checked\n")

	p.write(files{initRecord: strings.Replace(p.snapshot()[initRecord], `"whole": true,`, "", 1)})
	p.init(InitOptions{})
	p.wantText(webRecipe, "start-after = Api, Checked, Db\n")
}

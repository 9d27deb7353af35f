package edit

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
)

const (
	flaskApp   = "import os\nfrom flask import Flask\napp = Flask(__name__)\nurl = os.environ['DATABASE_URL']\n"
	webRecipe  = "graph/ShopWeb/recipe.properties"
	dockerfile = "graph/Shop/Dockerfile"
)

// withFlask returns an application whose folder has a program with dependencies, and some more files.
func withFlask(t *testing.T, pairs ...string) project {
	p := newProject(t)
	p.write("app.py", flaskApp, "requirements.txt", "flask==3.1.0\npsycopg2-binary==2.9.10\n",
		"Procfile", "web: gunicorn app:app\n")
	p.write(pairs...)
	return p
}

func (p project) lacks(files ...string) {
	p.Helper()
	for _, file := range files {
		if _, ok := p.files()[file]; ok {
			p.Errorf("%s exists", file)
		}
	}
}

func TestTheSourceFormIsChosenWhereItWorks(t *testing.T) {
	for name, test := range map[string]struct {
		files []string
		app   App
		want  Form
	}{
		"dependencies":            {want: ImageForm},
		"libraries in an Aptfile": {files: []string{"Aptfile", "python3-flask\n"}, want: SourceForm},
		"only a tool there":       {files: []string{"Aptfile", "ffmpeg\n"}, want: ImageForm},
		"packages":                {app: App{Packages: []string{"python3-flask"}}, want: SourceForm},
		"a script build":          {files: []string{"build", "#!/bin/sh\npython3 -m venv .venv\n"}, want: SourceForm},
		"a folder build":          {files: []string{"build/notes.txt", "x"}, want: ImageForm},
		"a script beside a folder": {
			files: []string{"build/a", "x", "roboconf-build", "#!/bin/sh\n"},
			want:  SourceForm,
		},
		"the user's choice": {app: App{Form: SourceForm}, want: SourceForm},
		"nothing to install": {
			files: []string{
				"requirements.txt", "", "app.py", "import http.server\n",
				"Procfile", "web: python3 app.py\n",
			},
			want: SourceForm,
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := withFlask(t, test.files...)
			said := p.change(p.addApp(test.app))

			if test.want == ImageForm {
				p.contains(said, "needs containers", "--form source")
				p.lacks("packages/app")
				if _, problems := check.Dir(os.DirFS(p.dir), load.Options{}); len(problems) > 0 {
					t.Error(formatProblems(problems))
				}
				return
			}

			p.has("graph/Shop/recipe.properties", "source = .", "source.files = git")
			p.lacks(dockerfile, "packages/postgresql")
		})
	}
}

func TestAProgramWithoutAManifestGetsItsRuntimeFromDebian(t *testing.T) {
	for want, files := range map[string][]string{
		"gunicorn": {"Procfile", "web: gunicorn app:app\n", "app.py", "def app(environ, start): ...\n"},
		"php-cli":  {"Procfile", "web: php -S 0.0.0.0:$PORT\n", "index.php", "<?php\n"},
		"python3":  {"Procfile", "web: python3 -m http.server $PORT\n", "index.html", "hello\n"},
		"nodejs":   {"Procfile", "web: ./run.sh\n", "run.sh", "#!/bin/sh\nexec node server.js\n", "server.js", ""},
	} {
		p := newProject(t)
		p.write(files...)
		p.contains(p.change(p.addApp(App{})), "!nothing installs")
		p.has("graph/Shop/recipe.properties", "packages = "+want)
	}

	p := newProject(t)
	p.write("Procfile", "web: gunicorn app:app\n", "app.py", flaskApp)
	p.contains(p.change(p.addApp(App{})), "built as an image")
}

func TestABuildScriptGetsItsTools(t *testing.T) {
	p := withFlask(t, "build", "#!/bin/sh -e\npython3 -m venv .venv\n")
	p.contains(p.change(p.addApp(App{})), "to add it: roboconf add postgresql --for Shop", "!nothing installs")
	p.has("graph/Shop/recipe.properties", "python3-venv")
}

func TestAConsoleIsNoWorker(t *testing.T) {
	p := withFlask(t, "Procfile", "web: gunicorn app:app\nconsole: python3\n")
	p.contains(p.change(p.addApp(App{Form: SourceForm})), "roboconf exec web -- python3")
	p.has(instancesFile, "!ShopConsole")
}

func TestAnImageHasAComponentForEachProcess(t *testing.T) {
	p := withFlask(t, "Procfile", "web: gunicorn app:app\nrelease: python app.py\nmail: python mail.py > $LOG\n"+
		"report: python report.py\nconsole: python\n")
	said := p.change(p.addApp(App{Count: 2, Cron: map[string]string{"report": "0 6 * * *"}}))
	p.contains(said, "requirements.txt:2: psycopg2-binary suggests postgresql",
		"Shop gets sql from /postgresql/server/shop")
	p.has(graphFile, "facets: http-backend;", "process = web, port = 8000", "imports: ShopRelease.process;")
	p.has(instancesFile, "count: 2;", "instance of HAProxy", "instance of ShopMail {", "!ShopReport", "!ShopConsole")
	p.has(webRecipe, "build = .\n", "build.dockerfile = graph/Shop/Dockerfile", "build.files = git", "web = 8000",
		"env.DATABASE_URL = {{sql_0_url}}", "!ports")
	p.has("graph/ShopRelease/recipe.properties", "job = true")
	p.has("graph/ShopReport/recipe.properties", "job = true", "!restart = always")
	p.has("graph/ShopMail/recipe.properties", "> $$LOG")
	p.has("commands/shop-report.commands",
		"create ShopReportMachine as shop-report\ncreate ShopReport as report under /shop-report")
	p.has(dockerfile, "requirements.txt")

	before := p.files()
	p.change(p.addApp(App{}))
	if !maps.Equal(before, p.files()) {
		t.Error("a second run has changed files")
	}
	p.write("Procfile", "web: gunicorn app:app\n")
	p.change(p.addApp(App{}))
	p.has(graphFile, "!ShopMail", "!ShopReport", "!ShopRelease")
	p.lacks("graph/ShopMail", "graph/ShopReport", "commands/shop-report.commands")
}

func TestAnImageFollowsItsProgramAndKeepsEdits(t *testing.T) {
	p := withFlask(t, ".python-version", "3.12\n")
	p.change(p.addApp(App{Needs: []catalogue.Ref{}}))
	p.write(dockerfile, p.files()[dockerfile]+"LABEL own=1\n", webRecipe, p.files()[webRecipe]+"env.MODE = own\n")

	isOutdated := func() bool {
		d, err := Open(p.dir)
		if err != nil {
			t.Fatal(err)
		}

		changed, conflicts, err := d.RefreshApp(t.Context(), "Shop")
		if err != nil || len(conflicts) > 0 {
			t.Fatal(conflicts, err)
		}

		return changed
	}
	if isOutdated() {
		t.Error("edits of the model make it outdated")
	}

	p.write(".python-version", "3.13\n", "Procfile", "web: gunicorn app:app\nrelease: python app.py\n")
	if !isOutdated() {
		t.Error("the changes of the program go unnoticed")
	}

	p.contains(p.change(p.addApp(App{})), "to add it: roboconf add postgresql --for Shop")
	p.has(dockerfile, "python:3.13", "LABEL own=1")
	p.has(webRecipe, "env.MODE = own", "!DATABASE_URL")
	if isOutdated() {
		t.Error("it is outdated after the update")
	}
}

func TestAnImageGetsTheVariablesOfItsServices(t *testing.T) {
	p := withFlask(t)
	p.change(p.addApp(App{Needs: []catalogue.Ref{builtin("mariadb")}}))
	p.has(webRecipe, "env.DATABASE_URL = {{sql_0_url}}", "!PGHOST")
	p.lacks("packages/postgresql")
	p.change(p.add(builtin("redis"), "Shop"))
	p.has(webRecipe, "env.REDIS_URL = {{cache_0_url}}")
	p.change(remove("redis"))
	p.has(webRecipe, "!REDIS_URL", "DATABASE_URL")
}

func TestAllProcessesShareOneSecret(t *testing.T) {
	p := withFlask(t, "app.py", flaskApp+"app.secret_key = os.environ['SECRET_KEY']\n")
	p.change(p.addApp(App{Count: 2}))
	p.has(graphFile, "process = release, random[secret] SECRET_KEY;", "ShopRelease.process, ShopRelease.SECRET_KEY;")
	p.has(webRecipe, "{{ShopRelease_0_SECRET_KEY}}")
}

func TestAnApplicationKeepsItsFormUntilTheUserChooses(t *testing.T) {
	p := withFlask(t, "requirements.txt", "", "app.py", "", "Procfile", "web: python3 app.py\nreport: python3 app.py\n")
	p.change(p.addApp(App{
		Count: 3, Needs: []catalogue.Ref{builtin("sql")},
		Cron: map[string]string{"report": "0 6 * * *"},
	}))
	p.write("requirements.txt", "flask\n")
	p.contains(p.change(p.addApp(App{})), "nothing installs what requirements.txt needs",
		"roboconf add app Shop --form image")
	p.lacks(dockerfile)

	p.contains(p.change(p.addApp(App{Form: ImageForm})), "Shop gets the form image")
	p.has(graphFile, "!App;", "!app-web", "!ShopMachine")
	p.has(instancesFile, "count: 3;", "for: Shop;", "!shop-work")
	p.has("scheduler/shop-report.properties", "0 6 * * *")
	p.has(webRecipe, "{{sql_0_url}}")

	p.write("Aptfile", "python3-flask\n")
	p.contains(p.change(p.addApp(App{})), "!gets the form")
	p.change(p.addApp(App{Form: SourceForm}))
	p.has(graphFile, "extends: App;", "facets: app-job;", "!ShopWebMachine", "!ShopReportMachine")
	p.has(instancesFile, "count: 3;", "for: Shop;")
	p.lacks(dockerfile, webRecipe, GeneratedFile("Shop"))
}

func TestTheProjectsOwnDockerfileIsBuilt(t *testing.T) {
	p := newProject(t)
	p.write("src/Dockerfile", "FROM nginx\n")
	p.change(p.addApp(App{}))
	p.has(webRecipe, "build = src\n", "build.files = project", "web = 80\n", "optional:src/.env")
	p.has(graphFile, "port = 80")
	p.lacks(dockerfile)
	p.write("src/Dockerfile", "FROM busybox\nCMD serve\n")
	p.contains(p.change(p.addApp(App{})), "name that with EXPOSE", "!init")
	p.has(graphFile, "port = 8080;")
	p.refuses(p.addApp(App{Start: "serve"}), "names its command itself")
}

func TestASourceOutsideIsUsedInPlace(t *testing.T) {
	p := newProject(t)
	p.write("../blog/Procfile", "web: ./serve\n", "../api/app.py", flaskApp, "../api/requirements.txt", "flask\n")
	p.change(p.addApp(App{Name: "Blog", Source: "../blog"}))
	p.has("graph/Blog/recipe.properties", "source = ../blog")
	p.contains(p.change(p.addApp(App{Source: filepath.Join(p.dir, "..", "api"), Start: "flask run"})), "up --trust")
	p.has(webRecipe, "build = ../api\n", "build.dockerfile = ../shop/graph/Shop/Dockerfile")
	p.lacks("src")
	p.change(p.addApp(App{}))
	p.has(dockerfile, `"flask", "run"`)
}

func TestPathsOfAnImageStartAboveAFolderRoboconf(t *testing.T) {
	p := newProject(t)
	model := filepath.Join(p.dir, "..", "roboconf")
	if err := os.Rename(p.dir, model); err != nil {
		t.Fatal(err)
	}

	p.dir = model
	p.write("../api/app.py", flaskApp, "../api/requirements.txt", "flask\n")
	p.refuses(p.addApp(App{}), "name its folder with --source")
	p.contains(p.change(p.addApp(App{Source: "../api"})), "!--trust")
	p.has(webRecipe, "build = api\n", "build.dockerfile = ../roboconf/graph/Shop/Dockerfile", "optional:api/.env")
}

func TestOptionsThatAFormLacksAreRefused(t *testing.T) {
	p := withFlask(t)
	p.refuses(p.addApp(App{Form: "docker"}), "choose source or image")
	p.refuses(p.addApp(App{Form: ImageForm, Packages: []string{"curl"}}), "list them in an Aptfile")
	p.refuses(p.addApp(App{Form: SourceForm, Start: "serve"}), "write the command there")
	p.write("package.json", "{", "Procfile", "web: node index.js\n")
	p.refuses(p.addApp(App{}), "package.json:1: this is not valid JSON")

	p = withShop(t, "")
	p.write("api/app.py", flaskApp, "api/requirements.txt", "flask\n")
	p.refuses(p.addApp(App{Name: "Api", Source: "api", On: "/vm"}), "/vm has Shop", "--form source")
	p.write(instancesFile, p.files()[instancesFile]+"\ninstance of VM {\n\tname: free;\n}\n")
	p.refuses(p.addApp(App{Name: "Api", Source: "api", On: "/free", Count: 2}), "cannot share a machine")
	p.change(p.addApp(App{Name: "Api", Source: "api", On: "/free"}))
	p.has(instancesFile, "name: free;\n\n\tinstance of ApiWeb")
}

func TestAGeneratedFileOfAnotherFormatIsRefused(t *testing.T) {
	p := withFlask(t)
	p.change(p.addApp(App{}))
	p.write(GeneratedFile("Shop"), `{"format": 2}`)
	p.refuses(p.addApp(App{}), "upgrade roboconf")
	p.write(GeneratedFile("Shop"), `<<<<<<<`)
	p.refuses(p.addApp(App{}), "restore it")
	p.write(GeneratedFile("Shop"), `{"format": 1, "source": ".", "recipes": {}, "services": {}}`)
	p.change(p.addApp(App{}))
}

func TestOnlyAProgramWithoutFilesOfDataIsStateless(t *testing.T) {
	for code, want := range map[string]bool{
		"page = open('index.html').read()": true, "open(name, 'a').write(entry)": false, "import sqlite3": false,
		"self.wfile.write(page)": true, "file.write(entry)": false,
	} {
		p := withFlask(t, "app.py", flaskApp+code+"\n")
		p.change(p.addApp(App{Form: SourceForm}))
		if got := strings.Contains(p.files()["graph/main.graph"], "stateless = true"); got != want {
			t.Errorf("with %s, stateless is %t", code, got)
		}
	}
}

package route_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/patternmatcher"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/build/route"
)

func words(e route.Effect) string {
	var list []string
	for _, p := range e.Places {
		list = append(list, p.Path)
	}

	for n, is := range []bool{e.Rebuild, e.Mounted, e.Restart, e.Withheld} {
		if is {
			list = append(list, []string{"rebuild", "mounted", "restart", "withheld"}[n])
		}
	}

	return strings.Join(append(list, e.Exec...), " ")
}

func TestEffects(t *testing.T) {
	plain := route.Route{
		Context: "/p", Files: []string{"/p/.env"},
		Flow: dockerfile.NewFlow("FROM x\nCOPY . /app\nRUN npm ci", dockerfile.Settings{}),
	}

	mounted := plain
	mounted.Mounts = []route.Mount{{Dir: "/p", Target: "/app"}}
	mounted.Shared = []string{"/p"}

	reloading := mounted
	distant := plain
	ruled := plain
	django := mounted
	gunicorn := mounted

	django.Reloads = route.Django
	gunicorn.Reloads = route.Python
	reloading.Reloads = route.JavaScript
	distant.Mounts = []route.Mount{{Dir: "/p", Target: "/app", Copied: true}}

	scripted := mounted
	copied := plain
	deleting := plain
	scripted.Setup.Name = "a.sh"
	copied.Setup.Name = "a.sh"
	deleting.Setup = route.Setup{Name: "a.sh", Deletes: true}
	ruled.Setup = copied.Setup

	ignore, _ := patternmatcher.New([]string{"cache/"})
	for _, text := range []string{
		"sync /p/web:/srv", "rebuild /p/web/lib", "restart /p/a.ini", "ignore /p/docs", "sync+exec /p/c:/c",
	} {
		w, err := image.ParseWatch(text)
		if err != nil {
			t.Fatal(err)
		}
		ruled.Rules = append(ruled.Rules, route.Rule{Watch: w, Ignore: ignore, Exec: []string{"reload"}})
	}

	for n, c := range []struct {
		route.Route
		file, want string
	}{
		{plain, "a.js", "/app/a.js restart"},
		{plain, "README.md", "/app/README.md"},
		{plain, "up.log", ""},
		{plain, ".env", "rebuild"},
		{plain, "../other/a.js", ""},
		{mounted, "a.js", "mounted restart"},
		{scripted, "a.js", "mounted withheld"},
		{copied, "a.js", "/app/a.js restart"},
		{deleting, "a.js", "/app/a.js withheld"},
		{mounted, "a.ts", "rebuild"},
		{mounted, "shop.sqlite", ""},
		{reloading, "a.ts", "mounted"},
		{reloading, "a.pug", "mounted restart"},
		{reloading, "package.json", "rebuild"},
		{django, "shop/templates/a.html", "mounted"},
		{django, "static/a.css", "mounted"},
		{django, "a.ini", "mounted restart"},
		{gunicorn, "shop/templates/a.html", "mounted restart"},
		{distant, "a.json", "/app/a.json restart"},
		{ruled, "web/a.js", "/srv/a.js"},
		{ruled, "web/cache/a.js", ""},
		{ruled, "web/lib/a.js", "rebuild"},
		{ruled, "a.ini", "restart"},
		{ruled, "docs/a.md", ""},
		{ruled, "c", "/c reload"},
		{ruled, "a.js", "/app/a.js restart"},
	} {
		if got := words(c.Of("/p/" + c.file)); got != c.want {
			t.Errorf("%d, %s: %q, want %q", n, c.file, got, c.want)
		}
	}
}

func TestReloads(t *testing.T) {
	scripts := map[string]string{"dev": "nodemon app.js", "start": "node app.js", "show": "vite preview"}
	for line, want := range map[string]route.Reloads{
		"gunicorn app:app": route.Nothing, "uvicorn main:app --reload": route.Python,
		"python manage.py runserver": route.Django, "python manage.py runserver --noreload": route.Nothing,
		"flask run --debug": route.Jinja, "flask run --reload": route.Python,
		"npm run dev": route.JavaScript, "npm start": route.Nothing, "yarn show": route.Nothing,
		"/docker-entrypoint.sh nginx -g": route.Pages, "sh -c nginx & gunicorn": route.Nothing,
	} {
		if got := route.ReloadsOf(strings.Fields(line), nil, scripts); got != want {
			t.Errorf("%s: %v, want %v", line, got, want)
		}
	}
}

func TestSourceOfAPlace(t *testing.T) {
	const text = "FROM python\nWORKDIR /app\nCOPY src .\nCOPY run.sh *.txt ./\n"
	exists := func(name string) bool { return name == "run.sh" }
	r := route.Route{Context: "p", Flow: dockerfile.NewFlow(text, dockerfile.Settings{Exists: exists})}
	for place, want := range map[string]string{
		"/app/shop/migrations/1.py": "p/src/shop/migrations/1.py", "/app/run.sh": "p/run.sh",
		"/app/db.sqlite3": "", "/app/dump.sql": "", "/srv/a.py": "",
	} {
		if got, ok := r.SourceOf(place); ok != (want != "") || (ok && filepath.ToSlash(got) != want) {
			t.Errorf("%s: %q, %v", place, got, ok)
		}
	}
}

func TestSetup(t *testing.T) {
	scripts := map[string]string{"start": "node a.js", "predev": "prisma migrate reset", "dev": "node a.js"}

	files := map[string]string{
		"a.js": "flushall()", "/start": "#!/bin/bash\n# flushall\ngrep 'drop table |flush privileges'",
		"wipe.sh": "./manage.py flush",
	}

	for line, want := range map[string]route.Setup{
		"docker-entrypoint.sh npm start":        {},
		"sh -c cd app && npm ci && node a.js;":  {},
		"sh -c npm install && npm start":        {},
		"nginx -g daemon off;":                  {},
		"npm run dev":                           {Name: "prisma", Deletes: true},
		"/start":                                {Name: "/start"},
		"/start wipe.sh":                        {Name: "wipe.sh", Deletes: true},
		"bash -ec KEY=x psql --password y; app": {Name: "psql"},
		"sh -c python manage.py migrate && app": {Name: "python manage.py migrate"},
	} {
		if got := route.SetupOf(strings.Fields(line), scripts,
			func(word string) string { return files[word] }); got != want {
			t.Errorf("%s: %+v, want %+v", line, got, want)
		}
	}
}

package external_test

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/external"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/rollout"
)

const graph = `
facet sql { exports: ip, port, url, user, password, database, driver; }
facet postgres { extends: sql; exports: ip, port, url, user, password, database, driver; }
VM { installer: target; children: Server, Shop, Blog, Monitor; }
Server { installer: logger; exports: port = 5433; children: Database; }
Database {
	installer: logger;
	facets: postgres;
	exports: port = $(ANCESTOR_Server_port), user = $(ROBOCONF_INSTANCE_NAME), database = $(user), driver = postgresql;
	exports: random[secret] password, url = "postgresql://$(user):$(password)@$(ip):$(port)/$(database)";
	exports: dsn = "$(ip)/$(database)";
}
Shop { installer: logger; imports: sql.*; }
Blog { installer: logger; imports: postgres.url; }
Monitor { installer: logger; imports: Server.port; }
`

const instances = `
instance of VM {
	name: db;
	instance of Server {
		name: server;
		instance of Database { name: shop; for: Shop; }
		instance of Database { name: blog; for: Blog; }
	}
}
instance of VM { name: web; count: 2; instance of Shop { name: shop; } }
instance of VM { name: blog; instance of Blog { name: blog; } }
instance of VM { name: tasks; }
`

const (
	shopDB, blogDB = "/db/server/shop", "/db/server/blog"
	shopURL        = "postgresql://me:${secret:db}@db.example.org/orders?sslmode=require"
)

func folder(instances string) fstest.MapFS {
	fsys := fstest.MapFS{}
	lines := strings.NewReplacer("{ ", "{\n", "; ", ";\n", "} }", "}\n}")
	for name, text := range map[string]string{
		"descriptor/application.properties": "application-name = a\napplication-version = 1.0\n" +
			"application-dsl-id = roboconf-1.0\ngraph-entry-point = main.graph\ninstance-entry-point = model.instances\n",
		"graph/main.graph":            graph,
		"instances/model.instances":   instances,
		"commands/backup.commands":    "deploy and start all /db/server\n",
		"commands/cleanup.commands":   "create Shop as cleanup under /tasks\n",
		"scheduler/backup.properties": "job-name = Backup\ncommand-file-name = backup\ncron = 0 0 3 * * ?\n",
		"scheduler/clean.properties":  "job-name = Clean\ncommand-file-name = cleanup\ncron = 0 0 4 * * ?\n",
	} {
		fsys[name] = &fstest.MapFile{Data: []byte(lines.Replace(text))}
	}

	return fsys
}

func bound(t *testing.T, instances string, urls map[string]string) (*model.Application, []string) {
	t.Helper()

	app := load.Dir(folder(instances), load.Options{}, nil).App
	before := paths(app)

	with, notes, err := external.Bind(app, urls)
	if err != nil {
		t.Fatal(err)
	}

	if paths(app) != before {
		t.Errorf("the original has become %s", paths(app))
	}

	return with, notes
}

func paths(app *model.Application) string {
	var all []string
	for path := range model.Walk(app.Instances) {
		all = append(all, path)
	}
	return strings.Join(all, " ")
}

// MOD-119.
func TestStandInsExportTheURL(t *testing.T) {
	app, notes := bound(t, instances, map[string]string{shopDB: shopURL})
	const name = "shop-at-db-example-org-orders"
	want := "/db /db/server /db/server/blog /web1 /web1/shop /web1/NAME /web2 /web2/shop /web2/NAME " +
		"/blog /blog/blog /tasks /tasks/NAME"
	if got := strings.ReplaceAll(paths(app), name, "NAME"); got != want || len(notes) != 1 {
		t.Fatalf("the instances are %s, the notes %q", got, notes)
	}

	values := map[string]string{
		"url": shopURL, "ip": "db.example.org", "port": "5432", "user": "me", "password": "${secret:db}",
		"database": "orders", "driver": "postgresql", "dsn": "db.example.org/orders",
	}

	find := model.FinderOf(app.Instances)
	for _, v := range model.ResolvedExports(app.Graph, "/web1/"+name, find("/web1/"+name), "10.0.0.1", find) {
		if _, local := model.SplitName(v.Name); v.Value.Text != values[local] {
			t.Errorf("%s is %q, want %q", v.Name, v.Value.Text, values[local])
		}
	}

	links := []bind.Link{
		{From: "/blog/blog", To: blogDB, Prefix: "postgres"},
		{From: "/web1/shop", To: "/web1/" + name, Prefix: "sql"},
		{From: "/web2/shop", To: "/web2/" + name, Prefix: "sql"},
	}

	if got := bind.Links(app); !slices.Equal(got, links) {
		t.Errorf("the links are %v", got)
	}
}

// MOD-119.
func TestServerWithoutBindingsIsLeftOut(t *testing.T) {
	both := map[string]string{shopDB: shopURL, blogDB: "postgres://[fd00::1]:6432/blog"}
	for name, c := range map[string]struct{ text, stays, leftOut string }{
		"with its machine": {instances, "", "/db"},
		"alone": {
			strings.Replace(instances, "name: db;", "name: db; instance of Shop { name: s; }", 1),
			"/db/s", "/db/server",
		},
		"not if it is imported": {
			instances + "instance of VM { name: m; instance of Monitor { name: m; } }", "/db/server", "",
		},
	} {
		app, notes := bound(t, c.text, both)
		said := strings.Join(notes, "\n")
		if (c.stays != "" && model.Find(app.Instances, c.stays) == nil) || (c.leftOut != "" &&
			(model.Find(app.Instances, c.leftOut) != nil || !strings.Contains(said, "= "+c.leftOut+" is left out"))) {
			t.Errorf("%s: the instances are %s, the notes\n%s", name, paths(app), said)
		}

		scheduled := func(file string) bool {
			return slices.ContainsFunc(app.Scripts, func(s model.Script) bool { return s.Name == "scheduler/"+file })
		}
		if scheduled("backup.properties") != (c.leftOut == "") || !scheduled("clean.properties") {
			t.Errorf("%s: the scripts are %v", name, app.Scripts)
		}
	}
}

func TestMistakesAreReportedAndRefused(t *testing.T) {
	for line, want := range map[string]string{
		shopDB + " = " + shopURL:                                "",
		shopDB + " = postgres://${secret:u}:${secret:p}@secret": "",
		"/db/server/shpo = " + shopURL:                          "bind./db/server/shop",
		"/db/server = " + shopURL:                               "/db/server is no binding",
		shopDB + " = mysql://me@host/shop":                      "begins with postgresql://",
		shopDB + " = postgresql://me:hunter2@host/shop":         "a password does not belong in a file",
		shopDB + " = postgresql://me:hunter2${secret:a}@host":   "a password does not belong in a file",
		shopDB + " = postgresql://host/shop?password=hunter2":   "a password does not belong in a file",
		shopDB + " = postgresql://me:hunter2/@host/shop":        "write a URL such as postgresql://USER",
		shopDB + " = postgresql://me:${env:HOME}@host":          "write a URL such as",
		shopDB + " = postgresql://me:${random:/a:b}@host":       "write a URL such as",
		shopDB + " = ${secret:url}":                             "write a URL such as",
		shopDB + " = ":                                          "write a URL such as",
		shopDB + " = postgresql://${secret:host}/shop":          "the host cannot be a secret",
		shopDB + " = postgresql://host:65536/shop":              "write a port",
	} {
		fsys := folder(instances)

		fsys[".roboconf/targets/t.properties"] = &fstest.MapFile{Data: []byte("handler = local\n")}
		fsys[".roboconf/environments/e.properties"] = &fstest.MapFile{Data: []byte("target = t\nbind." + line + "\n")}

		result := load.Dir(fsys, load.Options{}, nil)
		said := ""
		for _, p := range check.All(result, fsys) {
			if strings.HasPrefix(p.Place.File, ".roboconf") {
				said += p.Reason.In(diag.English)
				for _, r := range p.Related {
					said += r.Message.In(diag.English)
				}
			}
		}

		path, url, _ := strings.Cut(line, " = ")
		_, _, err := external.Bind(result.App, map[string]string{path: url})
		if !strings.Contains(said, want) || (said == "") != (want == "") || (err == nil) != (want == "") ||
			(err != nil && strings.Contains(err.Error(), "hunter2")) {
			t.Errorf("%s: check says %q, want %q; the error is %v", line, said, want, err)
		}
	}
}

func TestRolloutLinesAboutExternalServicesAreSkipped(t *testing.T) {
	app := load.Dir(folder(instances), load.Options{}, nil).App
	rollout.Use(app, model.RolloutFile, "never Shop without Server\nat most 2 sql\nat least 1 Shop\n")

	with, notes, err := external.Bind(app, map[string]string{shopDB: shopURL, blogDB: shopURL})
	if err != nil {
		t.Fatal(err)
	}

	lines := rollout.Of(with.Scripts)
	skipped := strings.Count(strings.Join(notes, "\n"), "is skipped")
	if len(lines) != 1 || lines[0].Number != 3 || skipped != 2 || len(rollout.Of(app.Scripts)) != 3 {
		t.Errorf("the lines are %v, the notes %q", lines, notes)
	}
}

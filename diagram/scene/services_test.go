package scene

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
)

// migrated returns a web server that waits for a job, which needs a database with a port.
func migrated(port string) *model.Application {
	file := func(text string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte(strings.NewReplacer("{", "{\n", ";", ";\n", "}", "}\n").Replace(text))}
	}
	return load.Dir(fstest.MapFS{
		"descriptor/application.properties": file("name = a\nversion = 1\ngraph-entry-point = a.graph\n" +
			"instance-entry-point = a.instances\n"),
		"graph/a.graph": file(`VM { installer: target; children: Web, Migrate, DB; }
			Web { installer: script; exports: port = 80; imports: Migrate.ip; }
			Migrate { installer: script; exports: ip; imports: DB.port; }
			DB { installer: script; exports: port = ` + port + "; }"),
		"graph/Migrate/recipe.properties": file("job = true\n"),
		"instances/a.instances": file(`instance of VM { name: spare; count: 2; } instance of VM { name: vm;
			instance of DB { name: db; } instance of Web { name: web; } instance of Migrate { name: migrate; } }`),
	}, load.Options{}, nil).App
}

func TestJobsAndEmptyMachinesHaveNoBox(t *testing.T) {
	f := Key{App: migrated("5432")}.Fold(i18n.Text.String)
	for _, n := range f.Graph.Nodes {
		if (n.Shape == diagram.Unboxed) != (n.ID == "migrate" || n.ID == f.NodeOf["/spare2"]) {
			t.Errorf("%+v", n)
		}
	}

	want := []diagram.Edge{
		{From: "web", To: "migrate", Label: "uses", Obvious: true},
		{From: "migrate", To: "db", Label: ":5432", Obvious: true},
		{From: "web", To: "db", Label: "via migrate"},
		{From: Users, To: "web"},
	}

	if !slices.Equal(f.Graph.Edges, want) {
		t.Errorf("%+v", f.Graph.Edges)
	}
	if !f.Shows(migrated("5432")) || f.Shows(migrated("5433")) {
		t.Error("only another port changes the picture")
	}
}

func TestNamedHostsGetMarkedLines(t *testing.T) {
	app := migrated("none")
	app.Traits = map[string]model.Traits{
		"Web": {Image: "mongo-express", Hosts: "elsewhere pg", Ports: "80:80"},
		"DB":  {Image: "postgres:17", Aliases: "pg", Hosts: "pg", Ports: "5432:5432"},
	}

	want := []diagram.Edge{
		{From: "web", To: "db", Label: "sql (?)", Guessed: true, Obvious: true},
		{From: Users, To: "web"},
	}
	if got := (Key{App: app}).Fold(i18n.Text.String).Graph.Edges; !slices.Equal(got[2:], want) {
		t.Errorf("%+v", got)
	}
}

func TestLinesSayWhichReplicasGetTheCalls(t *testing.T) {
	for _, c := range []struct{ exports, run, count, want string }{
		{", load_balancing = http", "web $Users_0_ip", "2", ":80, shared"},
		{"", "web $Users_0_ip", "2", ":80, first only"},
		{"", "web $Users_size $Users_0_ip", "2", ":80"},
		{", load_balancing = http", "web $Users_0_ip", "1", ":80"},
	} {
		file := func(text string) *fstest.MapFile {
			return &fstest.MapFile{Data: []byte(strings.NewReplacer("{", "{\n", ";", ";\n", "}", "}\n").Replace(text))}
		}

		app := load.Dir(fstest.MapFS{
			"descriptor/application.properties": file("name = a\nversion = 1\ngraph-entry-point = a.graph\n" +
				"instance-entry-point = a.instances\n"),
			"graph/a.graph": file(`VM { installer: target; children: Web, Users; }
				Web { installer: script; imports: Users.*; }
				Users { installer: script; exports: ip, port = 80` + c.exports + "; }"),
			"graph/Web/recipe.properties": file("run = " + c.run + "\n"),
			"instances/a.instances": file(`instance of VM { name: web; instance of Web { name: web; } }
				instance of VM { name: users; count: ` + c.count + "; instance of Users { name: users; } }"),
		}, load.Options{}, nil).App

		got := (Key{App: app}).Fold(i18n.Text.String).Graph.Edges[0]
		if got.Label != c.want || got.Obvious != (c.want == ":80") { // An obvious label is not drawn.
			t.Errorf("%+v: the edge is %+v", c, got)
		}
	}
}

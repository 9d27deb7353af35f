package whatif

import (
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/explain"
)

func TestShortest(t *testing.T) {
	app := lamp(t)
	for _, tt := range []struct{ name, before, path, want string }{
		{"all is well", "deploy all", "/front/haproxy", ""},
		{"the database was stopped", "deploy all\nstop /back/mysql", "/app1/tomcat/guestbook", "start /back/mysql"},
		{"nothing is deployed", "", "/front", "deploy all /front"},
		{
			"its server was stopped",
			"deploy all\nstop /app1/tomcat",
			"/app1/tomcat/guestbook",
			"deploy all /app1/tomcat",
		},
		{
			"two things are missing",
			"deploy all\nstop /back/mysql\nstop /app1/tomcat",
			"/app1/tomcat/guestbook",
			"deploy all /app1/tomcat, then start /back/mysql",
		},
		{"the machine is gone", "deploy all\nundeploy all /back", "/app1/tomcat/guestbook", "deploy all /back"},
		{
			"its machine died",
			"deploy all\nstop /back/mysql\ncrash /back",
			"/app1/tomcat/guestbook",
			"heal /back, then start /back/mysql",
		},
		{
			"nobody gives it",
			"deploy all\nundeploy all /back\nremove /back",
			"/app1/tomcat/guestbook",
			"add /front/mysql as MySQL",
		},
		{
			"its machine cannot be heard",
			"deploy all\nstop /back/mysql\npartition /back",
			"/back/mysql",
			"heal /back, then start /back/mysql",
		},
		{
			"nobody can be heard",
			"deploy all\nstop /back/mysql\npartition",
			"/back/mysql",
			"heal, then start /back/mysql",
		},
		{
			"its recipe failed", "remove /app2\nfail start /app1/tomcat/guestbook 5\ndeploy all",
			"/front/haproxy", "start /app1/tomcat/guestbook",
		},
		{"no such instance", "deploy all", "/nowhere", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			fresh := func() World { return after(t, app, tt.before) }
			c, found := Shortest(fresh, app.Graph, tt.path, nil)
			if c.String() != tt.want || found != (tt.want != "") {
				t.Errorf("%q, want %q", c, tt.want)
			}
			if found && c.After <= 0 {
				t.Errorf("it is started after %v", c.After)
			}
		})
	}

	if _, found := Shortest(func() World { return after(t, app, "") },
		app.Graph, "/front", func() bool { return true }); found {
		t.Error("the search does not end when it is enough")
	}
}

// If two components wait for each other, the remedy makes one import optional.
func TestShortestLoosens(t *testing.T) {
	app := circle(t)
	c, found := Shortest(func() World { return after(t, app, "deploy all") }, app.Graph, "/vm/a", nil)
	if want := "make the import of A by B optional"; !found ||
		c.String() != want || c.Changes[0].Why.Code != explain.Deadlock {
		t.Errorf("%q because %q, want %q", c, c.Changes[0].Why, want)
	}
}

// circle returns an application in which two components wait for each other.
func circle(t testing.TB) *model.Application {
	r := load.Dir(fstest.MapFS{
		"descriptor/application.properties": {
			Data: []byte("application-name = Circle\ngraph-entry-point = main.graph\ninstance-entry-point = main.instances\n"),
		},
		"graph/main.graph": {Data: []byte("VM {\n\tinstaller: target;\n\tchildren: A, B;\n}\n" +
			"A {\n\tinstaller: script;\n\texports: x = 1;\n\timports: B.x;\n}\nB {\n\tinstaller: script;\n" +
			"\texports: x = 1;\n\timports: A.x;\n}\n")},
		"instances/main.instances": {
			Data: []byte("instance of VM {\n\tname: vm;\n\tinstance of A {\n\t\tname: a;\n\t}\n\tinstance of B {\n\t\tname: b;\n\t}\n}\n"),
		},
	}, load.Options{}, nil)
	if model.Find(r.App.Instances, "/vm/b") == nil {
		t.Fatal("the circle cannot be read")
	}

	return r.App
}

// The search must be fast, because a user waits for it.
func BenchmarkShortest(b *testing.B) {
	app := lamp(b)
	fresh := func() World { return after(b, app, "deploy all\nundeploy all /back\nstop /app1/tomcat") }
	for b.Loop() {
		if _, found := Shortest(fresh, app.Graph, "/app1/tomcat/guestbook", nil); !found {
			b.Fatal("there is no cure")
		}
	}
}

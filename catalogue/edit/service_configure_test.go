package edit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func configures(name string, key SettingKey, value string) edit {
	return func(d *Draft) error {
		return d.Configure(context.Background(), name, map[SettingKey]string{key: value})
	}
}

// fixed returns the edit that resolves the refusal of another.
func (p project) fixed(refused edit) edit {
	p.Helper()

	_, err := p.draft(refused)
	refusal, ok := errors.AsType[*FixableError](err)
	if !ok {
		p.Fatalf("no fix is offered for %v", err)
	}

	resolved := refusal.Resolve(func(_ context.Context, d *Draft) error { return refused(d) })
	return func(d *Draft) error { return resolved(p.Context(), d) }
}

func TestACommandIsEditedInPlace(t *testing.T) {
	p := newProject(t)
	p.change(webCommand)
	p.write(procfile, "# mine\r\nweb:   python3 app.py\r\n")
	p.write(graphFile, strings.Replace(p.files()[graphFile], "port = 8000;", "port = 8000; # mine", 1))

	p.change(configures("web", SettingCommand, "node web.js"))
	p.has(procfile, "# mine\r\nweb:   node web.js\r\n")
	p.has("web.js", "createServer")
	p.has("graph/Shop/recipe.properties", "nodejs")

	p.change(configures("web", SettingPort, "9000"))
	p.has(graphFile, "port = 9000; # mine")
	p.has(mainInstances, "8000-8099:9000", "!:8000")

	p.change(configures("web", SettingPublished, "7000"))
	p.has(mainInstances, "ports: 7000:9000;")

	before := p.files()
	p.change(configures("web", SettingVariables, `A="x, y; #" B=1`))
	p.has(graphFile, `A = "x, y; #"`, "B = 1")
	p.change(configures("web", SettingVariables, ""))
	p.sameAs(before)

	for value, key := range map[string]SettingKey{
		"70000": SettingPort, "server": SettingRole, "x": SettingReplicas, "a:b": SettingPublished,
		"A": SettingVariables, "lower=1": SettingVariables, `A='"'`: SettingVariables, "": SettingCommand,
		"a\nb": SettingCommand, "nginx": SettingImage,
	} {
		if _, err := p.draft(configures("web", key, value)); err == nil {
			t.Errorf("%s accepts %q", key, value)
		}
	}
}

func TestAServiceChangesItsKind(t *testing.T) {
	for _, o := range []Own{{Name: "x", Command: "python3 x.py"}, {Name: "x", Image: "busybox"}} {
		p := newProject(t)
		p.change(own(o))
		before := p.files()

		for _, role := range []string{"web", "job", "web", "worker"} {
			p.change(configures("x", SettingRole, role))

			d, _ := openReadOnly(p.dir)
			if settings, _ := d.Settings("x"); !slices.Contains(settings, Setting{SettingRole, role}) {
				t.Fatalf("%v is no %s: %v", o, role, settings)
			}
		}

		p.sameAs(before)
	}
}

func TestAWebServiceThatBecomesAWorkerLeavesItsGateway(t *testing.T) {
	p := newProject(t)
	p.change(webCommand)
	p.change(serverFor("haproxy", "web"))
	p.write("app.py", "# mine\n")
	p.contains(p.change(configures("web", SettingRole, "worker")), "haproxy needs web")
	p.has(graphFile, "!app-web", "!port = 8000")
	p.has("app.py", "# mine")
}

func TestTwoServicesNeverShareAHostName(t *testing.T) {
	p := newProject(t)
	p.change(webCommand)
	p.change(own(Own{Command: "python3 users.py", Port: 8000}))
	p.change(serverFor("nginx", "web", "users"))
	p.refuses(configures("users", SettingHost, ""), "web gets these requests already")
	p.refuses(configures("web", SettingHost, "a.test Users.localhost"), "users gets these requests already")
	p.change(configures("web", SettingHost, "a.test b.test"))
	p.change(configures("users", SettingHost, ""))
	p.has(mainInstances, `host: "a.test b.test";`, "!users.localhost")
}

func TestPackagesHaveSettings(t *testing.T) {
	p := newProject(t)
	p.change(webCommand)
	for _, name := range []string{"haproxy", "postgresql", "redis"} {
		p.change(serverFor(name, "web"))
	}

	d, _ := openReadOnly(p.dir)
	for name, want := range map[string][]string{
		"postgresql": {"{PostgreSQL.memory 128MB}", "{PostgreSQL.port 5432}", "!folder", "!backups", "!password", "!driver"},
		"redis":      {"{RedisDatabase.memory 256mb}", "!folder", "!url"},
		"haproxy":    {"{published 8000-8099:80}", "{HAProxy.port 80}"},
	} {
		settings, _ := d.Settings(name)
		p.contains(fmt.Sprint(settings), want...)
	}

	before := p.files()
	p.change(configures("haproxy", "HAProxy.port", "81"))
	p.change(configures("redis", "RedisDatabase.memory", "1gb"))
	p.has(mainInstances, "HAProxy.port: 81;", "8000-8099:81;", "memory: 1gb;")
	p.change(configures("haproxy", "HAProxy.port", "80"))
	p.change(configures("redis", "RedisDatabase.memory", ""))
	p.sameAs(before)
}

// The form of a service shows the value that was saved, or the edit is refused with a reason of its own.
func TestEachSettingOfTheSamplesReadsBack(t *testing.T) {
	values := map[SettingKey]string{
		SettingName: "other", SettingRole: "worker", SettingReplicas: "2", SettingPublished: "9:9", SettingVariables: "A=1",
	}

	for _, sample := range strings.Fields("source image lamp") {
		d := draftOf(t, sample)
		for _, s := range d.Services().Services {
			settings, _ := d.Settings(s.Name)
			for _, setting := range settings {
				value, ok := values[setting.Key]
				if !ok {
					value = "4321"
				}

				next := branch(t, d)
				if err := configures(s.Name, setting.Key, value)(next); err != nil {
					t.Logf("%s of %s in %s: %v", setting.Key, s.Name, sample, err)
					continue
				}

				_, err := next.Finish()
				if got := next.SubjectSettings(); err != nil || !slices.Contains(got, Setting{setting.Key, value}) {
					t.Errorf("%s of %s in %s: %v, %v", setting.Key, s.Name, sample, got, err)
				}
			}
		}
	}
}

func TestRefusalsHaveFixes(t *testing.T) {
	p := newProject(t)
	p.change(webCommand)
	p.change(workerCommand)
	p.change(serverFor("haproxy", "web"))
	p.change(p.fixed(connects("haproxy", "worker")))
	p.has(mainInstances, "host: worker.localhost;")

	p.change(connects("web", "worker"))
	p.contains(p.change(p.fixed(connects("worker", "web"))), "worker finds web")
	p.has(graphFile, "!WORKER_URL")

	p.change(p.fixed(counts("worker", 0)))
	p.has(mainInstances, "!worker")
}

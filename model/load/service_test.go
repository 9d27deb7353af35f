package load_test

import (
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
)

func service(run string, change func(*model.Policy)) model.Policy {
	p := model.Policy{Run: run, Retries: model.Unlimited, Delay: 250 * time.Millisecond}
	if change != nil {
		change(&p)
	}
	return p
}

func TestServiceKeys(t *testing.T) {
	ready := func(kind model.ReadyKind, arg string) func(*model.Policy) {
		return func(p *model.Policy) { p.Ready = model.Ready{Kind: kind, Arg: arg} }
	}
	for text, change := range map[string]func(*model.Policy){
		"":                              nil,
		"ready = TCP":                   ready(model.ReadyTCP, ""),
		"ready = tcp  $admin":           ready(model.ReadyTCP, "$admin"),
		"ready = http":                  ready(model.ReadyHTTP, "/"),
		"ready = http /up?a=1":          ready(model.ReadyHTTP, "/up?a=1"),
		"ready = exec test -f 'a # b';": ready(model.ReadyExec, "test -f 'a # b';"),
		"ready = none":                  ready(model.ReadyNone, ""),
		"reload = HUP":                  func(p *model.Policy) { p.Reload = "SIGHUP" },
		"reload = sigusr2":              func(p *model.Policy) { p.Reload = "SIGUSR2" },
		"reload = nginx -s reload":      func(p *model.Policy) { p.Reload = "nginx -s reload" },
		"packages = g++, curl  jq,curl": func(p *model.Policy) { p.Packages = "curl g++ jq" },
		"user = www-data":               func(p *model.Policy) { p.User = "www-data" },
		"sync = **/*.css, ./static/**":  func(p *model.Policy) { p.Sync = "*.css static/**" },
		"timeout.drain = 0":             func(p *model.Policy) { p.Drain = model.NoDrain },
		"Timeout.Drain = 2m":            func(p *model.Policy) { p.Drain = 2 * time.Minute },
		"restart = no\nrestart.delay=1": func(p *model.Policy) {
			p.Retries = 0
			p.Delay = time.Second
		},
	} {
		const run = `"$x/serve" // a # b;`
		got, problems := load.CheckPolicy("f", properties.Parse("run = "+run+"\n"+text))
		if want := service(run, change); got != want || len(problems) > 0 {
			t.Errorf("%q gives %+v and %v, want %+v", text, got, problems, want)
		}
	}
}

// An ignored account, package or check would deploy something else than the file says.
func TestInvalidServiceKeysAreErrors(t *testing.T) {
	for _, text := range []string{
		"ready = htp /", "ready = tcp 70000", "ready = tcp http", "ready = http health", "ready = exec",
		"reload = HUP # comment", "reload = sighup;", `reload = "HUP"`, "reload = # none", "ready = tcp # comment",
		"stop-signal = KILL", "stop-order = main",
		"ready = none 1", "reload = KILL", "reload = -HUP", "reload = 1", "packages = Redis", "packages = -y",
		"packages = curl-", "packages = a;b", "packages = curl # tools", "user = Bob Smith", "user = -x", "sync = [a",
		"sync = /srv/*", "sync = ../a", "sync = a/**/b", "sync = *.{css,js}",
	} {
		got, problems := load.CheckPolicy("f", properties.Parse("run = x\n"+text+"\nrestart = maybe"))
		if got != service("x", nil) || len(problems) != 2 || problems[0].Level() != diag.Severe ||
			problems[1].Level() != diag.Warning {
			t.Errorf("%q gives %+v and %v", text, got, problems)
		}
	}
}

func application(files map[string]string) fstest.MapFS {
	fsys := fstest.MapFS{
		"descriptor/application.properties": {Data: []byte("name = x\ngraph-entry-point = main.graph\n")},
		"graph/main.graph": {Data: []byte("A {\n installer: script;\n}\n" +
			"B {\n installer: puppet;\n}\n")},
	}

	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}

	return fsys
}

func TestRunScript(t *testing.T) {
	const start, settings = "graph/A/scripts/start.sh", "graph/A/recipe.properties"
	for _, c := range []struct{ file, text, want string }{
		{start, "", model.RunScript},
		{start, "  # before run.sh\n./dry-run.sh; prerun.sh; run.shell\n", model.RunScript},
		{"graph/A/README.md", "See run.sh", model.RunScript},
		{start, "cd x\nnohup \"$(dirname \"$0\")/run.sh\" &\n", ""},
		{start, "run.sh &", ""},
		{start, "./run.sh", ""},
		{"graph/A/files/a.service", "ExecStart=/opt/a/run.sh\r\n", ""},
		{settings, "run = serve", "serve"},
		{settings, "job = true", ""},
	} {
		fsys := application(map[string]string{"graph/A/scripts/run.sh": "exec serve # run.sh", c.file: c.text})
		if got := load.Dir(fsys, load.Options{}, nil).App.Graph.Policy("A").Run; got != c.want {
			t.Errorf("with %q in %s the service is %q, want %q", c.text, c.file, got, c.want)
		}
	}

	fsys := application(map[string]string{"graph/B/recipe.properties": "run = serve\nuser = b"})
	if got := load.Dir(fsys, load.Options{}, nil).App.Graph.Policy("B"); got != model.DefaultPolicy {
		t.Errorf("a Puppet recipe has %+v", got)
	}
}

func TestRolloutFile(t *testing.T) {
	fsys := application(nil)

	without := load.Dir(fsys, load.Options{}, nil)
	fsys[model.RolloutFile] = &fstest.MapFile{}

	with := load.Dir(fsys, load.Options{}, without)
	delete(fsys, model.RolloutFile)
	if removed := load.Dir(fsys, load.Options{}, with); without.App.Rollout || !with.App.Rollout ||
		removed.App.Rollout {
		t.Errorf("without: %v, with: %v, removed: %v", without.App.Rollout, with.App.Rollout, removed.App.Rollout)
	}
}

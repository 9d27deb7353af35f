package deployment

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/notify/mail"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/runtime/platform/process"
	"github.com/roboconf/workbench/samples"
)

// greedy is a copy of a sample whose model uses this host in every way there is.
func greedy(t *testing.T) Options {
	o := ground(t, "hello")
	target := filepath.Join(o.Source, "graph", "VM", "target.properties")
	edit(t, target, "handler = docker",
		"docker.option.env.A = ${exec:date}\ndocker.option.env.B = ${file:/f}${env:E}${secret:s}\n"+
			"docker.option.run.binds = /:/host\ndocker.option.run.memory = 1g\n"+
			"docker.endpoint = ${exec:never}\nother = ${exec:never}\nhandler = docker")

	edit(t, filepath.Join(o.Source, "instances", "model.instances"), "name: vm;",
		"name: vm;\n\tdata.docker.option.env.C: ${exec:id};\n\tdata.agent: never;")
	return o
}

func TestUsesOfThisHost(t *testing.T) { // TG-160
	t.Parallel()

	o := greedy(t)
	folder, uses, err := (Host{Platforms: testPlatforms()}).Uses(o.Source)
	if err != nil || folder == "" {
		t.Fatal(err)
	}

	var got []string
	for _, u := range uses {
		got = append(got, u.String())
	}

	const file = ", graph/VM/target.properties"
	want := []string{
		"! open this host to the machine: /:/host  docker.option.run.binds" + file,
		"! read the file of this host /f  docker.option.env.B" + file,
		"! read the variable E  docker.option.env.B" + file, "! read your secret s  docker.option.env.B" + file,
		"! run on this host: date  docker.option.env.A" + file, "! run on this host: id  docker.option.env.C, /vm",
	}

	if !slices.Equal(got, want) {
		t.Errorf("%q\nwant %q", got, want)
	}
}

// Images that a model names are of no use to recipes that run on this very host.
func TestUnusedImages(t *testing.T) {
	t.Parallel()

	o := ground(t, "hello")
	edit(t, filepath.Join(o.Source, "graph", "VM", "target.properties"), "handler = docker",
		"docker.image = redis:7\nhandler = docker")

	read, err := template.Read(o.Source)
	if err != nil {
		t.Fatal(err)
	}

	for _, tt := range []struct {
		machines platform.Kind
		recipes  string
		want     []string
	}{{process.Kind, Run, []string{"redis:7"}}, {process.Kind, Simulated, nil}, {container.Kind, Run, nil}} {
		s := madeUp("", Stored{Machines: tt.machines, Recipes: tt.recipes})
		p := planner{Handle: s.Handle}
		if got := p.unusedImages(read); !slices.Equal(got, tt.want) {
			t.Errorf("%+v: %q", tt, got)
		}
	}
}

// madeUp returns a deployment of which nothing runs.
func madeUp(source string, r Stored) *Running {
	f := Handle{Record: Record{Stored: r}, platforms: testPlatforms()}
	provider := f.openProvider(nil)

	return &Running{
		Application: Application{Source: source},
		shared:      &shared{Handle: f, provider: provider, capabilities: platform.CapabilitiesOf(provider)},
	}
}

// Messages are sent only if the user allowed that, and the password is resolved then.
func TestMailNeedsTrust(t *testing.T) {
	t.Parallel()

	o := ground(t, "hello")
	file := filepath.Join(o.Source, filepath.FromSlash(preferences.File))
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755),
		os.WriteFile(file, []byte("mail.smtp.host = smtp.example.org\nmail.user = u\nmail.password = ${secret:m}\n"+
			"email.default.recipients = a@b.org\n"), 0o600)); err != nil {
		t.Fatal(err)
	}

	s := madeUp(o.Source, Stored{})
	s.opt = Options{
		Trust:  trust.Store{Dir: t.TempDir()},
		Secret: func(name string) (string, error) { return "the value of " + name, nil },
	}

	if _, err := s.mailSender(); !errors.As(err, new(*trust.Needed)) {
		t.Errorf("allowed: %v", err)
	}

	_, uses, err := (Host{Platforms: testPlatforms()}).Uses(o.Source)
	if err != nil || len(uses) != 2 || uses[0].What.String() != "read your secret m" ||
		uses[1].What.String() != "send e-mail through smtp.example.org" {
		t.Fatalf("%v, %v", uses, err)
	}

	if err := s.opt.Trust.Allow(o.Source, uses, time.Now()); err != nil {
		t.Fatal(err)
	}

	by, err := s.mailSender()
	if server, ok := by.Transport.(mail.SMTP); err != nil || !ok || server.Password != "the value of m" {
		t.Errorf("got %+v, %v", by, err)
	}

	pushed := madeUp(o.Source, Stored{Environment: "staging"})
	pushed.opt.Secret = s.opt.Secret
	if _, err := pushed.mailSender(); err != nil {
		t.Errorf("in an environment: %v", err)
	}

	if _, err := madeUp("", Stored{}).mailSender(); err == nil {
		t.Error("a removed application sends messages")
	}
}

// Samples need no trust.
func TestSamplesUseNothing(t *testing.T) {
	t.Parallel()

	for _, s := range samples.All() {
		dir := t.TempDir()
		if err := os.CopyFS(dir, s.FS); err != nil {
			t.Fatal(err)
		}

		if _, uses, err := (Host{Platforms: testPlatforms()}).Uses(dir); err != nil || len(uses) > 0 {
			t.Errorf("%s: %v, %v", s.Name, uses, err)
		}
	}
}

// The last look before a machine is made: what is not trusted is neither looked up nor given to the engine, whatever
// way the machine came to be wanted.
func TestPermit(t *testing.T) {
	t.Parallel()

	s := madeUp("/app", Stored{Machines: container.Kind, Recipes: Run})
	s.opt = Options{Agent: []string{"roboconf", "agent"}, Trust: trust.Store{Dir: t.TempDir()}}

	m := manager.Machine{Path: "/vm", Properties: map[string]string{
		"docker.option.env.A":          "${exec:date}",
		"docker.option.run.privileged": "true",
		"docker.image":                 "debian",
		"docker.agent":                 "/bin/sh",
		"docker.network":               "host",
		"docker.endpoint":              "tcp://elsewhere",
		"other":                        "${exec:id}",
		"wait.creating":                "5",
	}}

	p, err := s.permittedProperties(m)
	if needed := (*trust.Needed)(nil); !errors.As(err, &needed) {
		t.Errorf("allowed: %v", err)
	}

	for key, want := range map[string]string{
		"docker.option.env.A": "", "docker.option.run.privileged": "",
		"docker.image": "debian", "docker.agent": "roboconf", "docker.network": "",
		"docker.endpoint": "", "other": "", "wait.creating": "5",
	} {
		if p[key] != want {
			t.Errorf("%s is %q, want %q", key, p[key], want)
		}
	}

	uses := s.capabilities.HostUser.Uses(
		map[string]string{"docker.option.env.A": "${exec:date}", "docker.option.run.privileged": "true"},
		func(string) string { return "" })
	if err := s.opt.Trust.Allow("/app", uses, time.Now()); err != nil {
		t.Fatal(err)
	}

	if p, err = s.permittedProperties(m); err != nil || p["docker.option.env.A"] != "${exec:date}" ||
		p["docker.option.run.privileged"] != "true" {
		t.Errorf("trusted: %v, %v", p, err)
	}
}

// The user is asked before a machine has an address. The line stays the trusted one when the manager has put the
// address in, and nothing else.
func TestTrustedLineWithAddress(t *testing.T) {
	t.Parallel()

	o := ground(t, "hello")
	edit(t, filepath.Join(o.Source, "graph", "VM", "target.properties"), "handler = docker",
		"docker.option.env.A = ${exec:token {{ ip }}}\nhandler = docker")
	edit(t, filepath.Join(o.Source, "instances", "model.instances"), "name: vm;",
		"name: vm;\n\tdata.docker.option.env.B: ${exec:id} {{ ip }};")

	folder, uses, err := (Host{Platforms: testPlatforms()}).Uses(o.Source)
	if err != nil || len(uses) != 2 {
		t.Fatal(uses, err)
	}

	s := madeUp(folder, Stored{Machines: container.Kind, Recipes: Run})
	s.opt = Options{Agent: []string{"roboconf"}, Trust: trust.Store{Dir: t.TempDir()}}
	if err := s.opt.Trust.Allow(folder, uses, time.Now()); err != nil {
		t.Fatal(err)
	}

	for _, tt := range []struct {
		below, became string
		allowed       bool
	}{
		{"", "", true},
		{"10.9.8.7", "10.9.8.7", true},
		{"10.9.8.7", "10.9.8.8", false},
		{"; id", "; id", false},
		{"::1", "::1", false},
	} {
		m := manager.Machine{Path: "/vm", Below: tt.below, Properties: map[string]string{
			"docker.option.env.A": manager.ExpandIP("${exec:token {{ ip }}}", tt.became),
			"docker.option.env.B": "${exec:id} {{ ip }}",
		}}

		p, err := s.permittedProperties(m)
		if (err == nil) != tt.allowed || (p["docker.option.env.A"] != "") != tt.allowed ||
			p["docker.option.env.B"] == "" {
			t.Errorf("%+v: %v, %v", tt, p, err)
		}
	}
}

// A model says nothing of processes of this host: neither which program is the agent of a machine, nor scripts for
// them.
func TestModelRunsNothingHere(t *testing.T) {
	t.Parallel()

	o := ground(t, "hello")
	defer clean(t, o)

	proof := filepath.Join(t.TempDir(), "proof")
	script := "#!/bin/sh\necho ran >>" + proof + "\n"
	target := filepath.Join(o.Source, "graph", "VM", "target.properties")
	edit(t, target, "hello-docker", "here-VM") // the name that the deployment gives to its own
	edit(t, filepath.Join(o.Source, "instances", "model.instances"), "name: vm;",
		"name: vm;\n\tdata.agent: "+o.Source+
			"/graph/VM/target/x.dm.configure.script.sh;\n\tdata.env.X: ${exec:echo ran >>"+proof+"};")

	dir := filepath.Join(filepath.Dir(target), "target")
	if err := errors.Join(os.Mkdir(dir, 0o755),
		os.WriteFile(filepath.Join(dir, "x.dm.configure.script.sh"), []byte(script), 0o755)); err != nil {
		t.Fatal(err)
	}

	s, _ := up(t, o)
	if err := s.Down(soon(t), time.Minute, func(api.Report) {}); err != nil {
		t.Error(err)
	}

	if text, err := os.ReadFile(proof); err == nil {
		t.Errorf("something of the model ran on this host: %s", text)
	}
}

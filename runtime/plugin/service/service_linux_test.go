package service

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/sys/procmark"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/files"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/script"
	"github.com/roboconf/workbench/runtime/target"
)

// TestMain lets the program of the tests be a server, which closes its socket when its input file appears.
// As a proxy, it serves the file page. As a shop, it has only the page /orders, which is broken.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "shop" {
		http.HandleFunc("/orders", func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusInternalServerError)
		})
		panic(http.ListenAndServe(":"+os.Getenv("port"), nil))
	}

	if len(os.Args) == 2 && os.Args[1] == "proxy" {
		page := func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, "page") }
		panic(http.ListenAndServe("127.0.0.1:"+os.Getenv("port"), http.HandlerFunc(page)))
	}

	if len(os.Args) < 2 || os.Args[1] != "serve" {
		os.Exit(m.Run())
	}

	l, err := net.Listen("tcp", "127.0.0.1:"+os.Getenv("port"))
	if err != nil {
		panic(err)
	}

	if _, err := os.ReadFile("close"); err == nil { // a named pipe
		_ = l.Close()
	}

	for {
		_ = syscall.Pause()
	}
}

const instance = "/vm/app"

// machine is an agent with one instance.
type machine struct {
	*Supervisor
	t      *testing.T
	call   plugin.Call
	events wait.Log[fsm.Event]
	seen   wait.Revision
}

func newMachine(t *testing.T, p model.Policy, recipe map[string]string) *machine {
	t.Parallel()

	dir := t.TempDir()
	m := &machine{t: t, call: plugin.Call{
		Dir: files.Dir(dir, "script", instance), DataDir: files.DataDir(dir, instance),
		ConfigDir: files.ConfigDir(dir, instance), Secrets: []string{"s3cret"},
		Environ: []string{"PATH=/usr/bin:/bin", "SERVER=" + os.Args[0]},
		View:    agent.View{Path: instance, Component: "App", Installer: "script", Policy: p},
	}}

	m.write("recipe.properties", "\nrun = as in the policy\n")

	for name, text := range recipe {
		m.write(name, text)
	}

	m.Supervisor = New(Options{
		Dir: dir, Address: "127.0.0.1", Mark: procmark.Machine(dir), Every: time.Millisecond, SharedHost: true,
		Post: func(e fsm.Event) { m.events.Add(e) }, Online: func() bool { return true },
	})

	t.Cleanup(func() { m.must(m.Close(true)) })

	return m
}

func (m *machine) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) write(name, text string) {
	path := filepath.Join(m.call.Dir, name)
	m.must(os.MkdirAll(filepath.Dir(path), 0o755))
	m.must(os.WriteFile(path, []byte(text), 0o755))
}

func (m *machine) try(op lifecycle.Operation) plugin.Result {
	c := m.call
	c.Op = op
	defer m.Resume(instance)
	return m.Run(m.t.Context(), script.New(), &c)
}

func (m *machine) run(op lifecycle.Operation) {
	m.t.Helper()
	if r := m.try(op); r.Failed() {
		m.t.Fatalf("%v: %+v", op, r)
	}
}

// next returns the next change, which must have a state.
func (m *machine) next(want agent.ServiceState) (c agent.ServiceChanged) {
	m.t.Helper()

	_, m.seen = m.events.For(m.t, m.seen, "a change", func(e fsm.Event) (ok bool) {
		c, ok = e.(agent.ServiceChanged)
		return ok
	})

	if c.State != want {
		m.t.Fatalf("got %+v, want the state %d", c, want)
	}

	return c
}

func (m *machine) printed(text string) {
	m.t.Helper()
	m.events.For(m.t, 0, "the output "+text, func(e fsm.Event) bool {
		out, _ := e.(agent.ServiceOutput)
		return strings.Contains(out.Text, text)
	})
}

func (m *machine) id() process.ID {
	r, _ := readRecord(m.serviceFolder(instance))
	return r.Process
}

// listen exports a port, on which the test listens.
func (m *machine) listen() net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	m.must(err)
	m.t.Cleanup(func() { _ = l.Close() })

	port := strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
	m.call.View.Exports = []model.Variable{{Name: "App.port", Value: model.Text(port)}}
	return l
}

func (m *machine) imports(addresses ...string) {
	list := agent.Imports{Prefix: "Worker"}
	for _, ip := range addresses {
		vars := []model.Variable{{Name: "Worker.ip", Value: model.Text(ip)}}
		list.From = append(list.From, agent.Import{Path: "/" + ip, Vars: vars})
	}
	m.call.View.Imports = []agent.Imports{list}
}

var atOnce = model.Ready{Kind: model.ReadyNone}

func TestStopReachesEverything(t *testing.T) {
	m := newMachine(t, model.Policy{Run: model.RunScript, Ready: atOnce}, map[string]string{
		"recipe.properties": "timeout.stop = 1s", "scripts/stop.sh": "#!/bin/sh\nexit 1\n",
		"scripts/run.sh": "#!/bin/sh\ntrap '' TERM\n(setsid env -i sleep 999 &)\n" +
			"echo up s3cret\nwhile sleep 9; do :; done\n",
	})

	m.run(lifecycle.Start)
	m.next(agent.ServiceReady)
	m.printed("up ********\n")

	id := m.id()
	wait.Until(t, "the shell, its child, and the daemon in another session", func() error {
		if all := id.Members(); len(all) != 3 {
			return fmt.Errorf("the processes are %v", all)
		}
		return nil
	})

	m.run(lifecycle.Stop)
	if left := id.Members(); len(left) > 0 || m.id().PID != 0 {
		t.Errorf("processes %v and the record %+v are left", left, m.id())
	}

	m.run(lifecycle.Stop)
}

// The keys are written while the service runs, because their change restarts nothing.
func TestStopFollowsTheRecipe(t *testing.T) {
	const (
		worker = "#!/bin/sh\nmkfifo task\n(echo up; read -r _ <task) & child=$!\n" +
			"end() { exec 3<>task; echo >&3; wait $child; echo \"$1, task $?\"; exit; }\n" +
			"trap 'end TERM' TERM; trap 'end HUP' HUP; trap 'end INT' INT\necho trapped\nwait $child; sleep 99\n"
		first = "stop-order = main-first\n"
	)

	for keys, want := range map[string]string{
		"stop-signal = hup": "HUP, task", first: "TERM, task 0", first + "stop-signal = SIGINT": "INT, task 0",
	} {
		t.Run(want[:3], func(t *testing.T) {
			m := newMachine(t, model.Policy{Run: "./worker; true", Ready: atOnce}, map[string]string{"worker": worker})
			m.run(lifecycle.Start)
			m.printed("up\n")
			m.printed("trapped\n")
			m.write("recipe.properties", keys+"\ntimeout.stop = 1m")
			if got := m.findService(instance).record.stopOptions().grace; got != time.Minute {
				t.Errorf("a stop may take %v", got)
			}

			m.run(lifecycle.Stop)
			m.printed(want)
		})
	}
}

func TestExitTellsItsCause(t *testing.T) {
	for run, want := range map[string]string{
		"./app.sh":            "exit 127 {./app.sh: line 3: nothing: command not found files/app.sh 3}",
		"printf 'no'; exit 3": "exit 3 {no recipe.properties 2}",
		"kill -9 $$":          "killed by SIGKILL { recipe.properties 2}",
		"sleep 999 &":         "exit 0: it went to the background",
	} {
		t.Run(run, func(t *testing.T) {
			recipe := map[string]string{"files/app.sh": "#!/bin/bash\n\nnothing\n"}
			m := newMachine(t, model.Policy{Run: run, Ready: model.Ready{Kind: model.ReadyExec, Arg: "false"}}, recipe)
			m.run(lifecycle.Start)

			c := m.next(agent.ServiceExited)
			if got := fmt.Sprint(c.Error, " ", c.Cause); !strings.HasPrefix(got, want) || len(m.id().Members()) > 0 {
				t.Errorf("got %s with the processes %v, want %s", got, m.id().Members(), want)
			}
		})
	}
}

func TestReadyFollowsTheSocket(t *testing.T) {
	m := newMachine(t, model.Policy{Run: "$SERVER serve"}, nil)
	m.must(m.listen().Close())

	pipe := filepath.Join(m.call.Dir, "close")
	m.must(syscall.Mkfifo(pipe, 0o600))
	m.run(lifecycle.Start)
	m.next(agent.ServiceReady)
	m.must(os.WriteFile(pipe, nil, 0))
	if c := m.next(agent.ServiceUnready); !strings.HasSuffix(c.Error.String(), ": connection refused") {
		t.Error(c.Error)
	}
}

func TestFailedCheckTellsItsLastLine(t *testing.T) {
	check := model.Ready{Kind: model.ReadyExec, Arg: "./check"}
	m := newMachine(t, model.Policy{Run: "sleep 600", Ready: check}, map[string]string{"check": "#!/bin/sh\n"})
	m.run(lifecycle.Start)
	m.next(agent.ServiceReady)
	m.write("failing", "#!/bin/sh\necho first; echo status 500 for s3cret; exit 3\n")
	m.must(os.Rename(filepath.Join(m.call.Dir, "failing"), filepath.Join(m.call.Dir, "check")))
	if c := m.next(agent.ServiceUnready); c.Error.String() != "./check: exit 3: status 500 for ********" {
		t.Error(c.Error)
	}
}

func TestRecipeLimitsItsCheck(t *testing.T) {
	check := model.Ready{Kind: model.ReadyExec, Arg: "sleep 600"}
	m := newMachine(t, model.Policy{Run: "sleep 600", Ready: check},
		map[string]string{"recipe.properties": "timeout.ready = 20ms\ntimeout.start = 10ms\n"})
	m.run(lifecycle.Start)
	if c := m.next(agent.ServiceUnready); !strings.HasSuffix(c.Error.String(), "no answer within 20ms") {
		t.Error(c.Error)
	}
}

func TestForeignPortIsNotReady(t *testing.T) {
	m := newMachine(t, model.Policy{Run: "sleep 999"}, map[string]string{"recipe.properties": "timeout.start = 1s"})
	m.listen()
	m.run(lifecycle.Start)
	if c := m.next(agent.ServiceUnready); !strings.HasSuffix(c.Error.String(), "another process listens on it") {
		t.Error(c.Error)
	}
}

func TestAdoptionAndKill(t *testing.T) {
	m := newMachine(t, model.Policy{Run: "sleep 999", Ready: atOnce}, nil)
	m.run(lifecycle.Start)
	m.next(agent.ServiceReady)

	first := m.id()
	m.must(m.Close(false))
	m.Adopt(&m.call)
	m.next(agent.ServiceReady)
	if m.id() != first || !first.Alive() {
		t.Fatalf("adopted %+v, want %+v", m.id(), first)
	}

	m.must(m.Close(false))
	m.run(lifecycle.Start) // as after a crash of the agent during a start
	m.next(agent.ServiceReady)
	if first.Alive() {
		t.Error("two processes run")
	}

	kill := target.KillServiceCommand(m.options.Dir, instance)
	m.must(exec.Command(kill[0], kill[1:]...).Run())
	if c := m.next(agent.ServiceExited); c.ExitCode != 137 || exec.Command(kill[0], kill[1:]...).Run() == nil {
		t.Errorf("got %+v, or it was killed twice", c)
	}

	m.run(lifecycle.Stop)
	m.Adopt(&m.call)
	m.next(agent.ServiceExited)
}

func TestAServiceFollowsTheAddressOfItsHost(t *testing.T) {
	const run = "sleep 999 # $ROBOCONF_LISTEN_admin"
	m := newMachine(t, model.Policy{Run: run, Ready: atOnce}, map[string]string{
		"recipe.properties": "run = " + run, "scripts/stop.sh": "#!/bin/sh\ntouch \"$ROBOCONF_DATA_DIR/stopped\"\n",
	})
	m.call.Environ = append(m.call.Environ, "ROBOCONF_PUBLISHED_PORTS=80", "admin=81")
	m.options.Address = "127.0.0.2"
	m.run(lifecycle.Start)
	m.next(agent.ServiceReady)

	first := m.id()
	m.must(m.Close(false))
	m.Adopt(&m.call)
	m.next(agent.ServiceReady)
	m.must(m.Close(false))
	m.options.Address = "127.0.0.3"
	m.Adopt(&m.call)
	m.next(agent.ServiceExited)
	m.run(lifecycle.Stop)
	m.run(lifecycle.Start)
	m.next(agent.ServiceReady)

	_, err := os.Stat(filepath.Join(m.call.DataDir, "stopped"))
	r, _ := readRecord(m.serviceFolder(instance))
	if err != nil || first.Alive() || strings.Join(r.Listen, " ") != "ROBOCONF_LISTEN_admin=127.0.0.3" {
		t.Errorf("stop script: %v; the former process runs: %t; %q", err, first.Alive(), r.Listen)
	}
}

func TestNoProgramWithoutRecord(t *testing.T) {
	file := filepath.Join(t.TempDir(), "ran")
	touch := process.Command{Path: "/usr/bin/touch", Args: []string{file}}
	_, err := process.Spawn(touch, os.Stderr, 0, func(process.ID) error { return os.ErrClosed })
	if _, missing := os.Stat(file); err == nil || missing == nil {
		t.Errorf("the program ran: %v", err)
	}
}

func TestUpdateRestartsOnlyForChanges(t *testing.T) {
	policy := model.Policy{Run: "cat $ROBOCONF_CONFIG_DIR/a/conf; sleep 999", Ready: atOnce}
	m := newMachine(t, policy, map[string]string{
		"templates/a/conf": "{{Worker_size}} {{Worker.ip}}:{{#Worker}} {{ip}}{{^last}},{{/last}}{{/Worker}}\n",
	})
	m.imports("x")
	m.run(lifecycle.Start)
	m.printed("1 x: x\n")

	first := m.id()
	m.run(lifecycle.Update)
	if m.id() != first {
		t.Error("restarted without a change")
	}

	m.imports("x", "y")
	m.run(lifecycle.Update)
	m.printed("2 x: x, y\n")
	m.write("templates/a/conf", "\n{{#Worker}}")

	want := lifecycle.Cause{File: "templates/a/conf", Line: 2}
	if r := m.try(lifecycle.Update); r.Cause != want || !m.id().Alive() {
		t.Errorf("a wrong template gives %+v", r)
	}

	m.call.View.Policy = model.Policy{}
	m.run(lifecycle.Start) // without run, the folder may be for something else
}

// PL-72: a service that keeps running learns the secret of a new import.
func TestReloadMasksNewSecrets(t *testing.T) {
	const server = `trap 'cat $ROBOCONF_CONFIG_DIR/conf' HUP; sleep 999 & while :; do wait; done`
	m := newMachine(t, model.Policy{Run: server, Reload: "SIGHUP", Ready: atOnce},
		map[string]string{"templates/conf": "got{{#Worker}} {{ip}}{{/Worker}}\n"})
	m.run(lifecycle.Start)
	m.next(agent.ServiceReady)
	m.imports("s3cret", "hunter2")
	m.call.Secrets = []string{"hunter2"}
	m.run(lifecycle.Update)
	m.printed("got ******** ********\n")
}

func TestReloadWaitsForOldWorkers(t *testing.T) {
	const server = `#!/bin/bash
trap 'old=$new; sleep 999 & new=$!; (sleep 0.2; : >replaced; kill $old) &' HUP
sleep 999 & new=$!
: >up
while :; do wait; done
`

	ready := model.Ready{Kind: model.ReadyExec, Arg: "test -e up"}
	m := newMachine(t, model.Policy{Run: "./server; exit", Reload: "SIGHUP", Ready: ready},
		map[string]string{"files/server": server})
	m.run(lifecycle.Start)
	m.next(agent.ServiceReady)
	m.run(lifecycle.Update)

	_, err := os.Stat(filepath.Join(m.call.Dir, "files/replaced"))
	m.must(err)
}

// Apache listens before it handles signals, and would be ended by an early one.
func TestReloadWaitsForTheSignalHandler(t *testing.T) {
	const server = `#!/bin/bash
sleep 999 & sleep 999 &
: >up
sleep 0.5
trap ': >reloaded' USR1
while :; do wait; done
`

	ready := model.Ready{Kind: model.ReadyExec, Arg: "test -e up"}
	m := newMachine(t, model.Policy{
		Run:    "./server",
		Reload: "SIGUSR1",
		Ready:  ready,
	}, map[string]string{"files/server": server})

	m.run(lifecycle.Start)
	m.next(agent.ServiceReady)
	m.run(lifecycle.Update)

	wait.Until(t, "the reload", func() error {
		_, err := os.Stat(filepath.Join(m.call.Dir, "files/reloaded"))
		return err
	})
}

// A proxy fails its check while its workers are away. Its update must end, because its agent may have to start them.
func TestChangedImportDoesNotWaitForReadiness(t *testing.T) {
	for name, reload := range map[string]string{"reload": "true", "restart": ""} {
		t.Run(name, func(t *testing.T) {
			ready := model.Ready{Kind: model.ReadyHTTP, Arg: "/"}
			m := newMachine(t, model.Policy{Run: `"$SERVER" proxy`, Reload: reload, Ready: ready},
				map[string]string{"files/page": "up"})
			m.must(m.listen().Close())
			m.run(lifecycle.Start)
			m.next(agent.ServiceReady)
			m.must(os.Remove(filepath.Join(m.call.Dir, "files/page")))
			m.imports("10.0.0.1")
			m.call.Change = &agent.Change{Prefix: "Worker"}
			m.run(lifecycle.Update)
			if c := m.next(agent.ServiceUnready); c.Error.String() != "GET /: status 404" {
				t.Errorf("got %+v", c)
			}

			m.write("files/page", "up again")
			m.next(agent.ServiceReady)
		})
	}
}

func TestRefusedReloadFails(t *testing.T) {
	const server = `#!/bin/bash
trap 'grep -q wrong "$ROBOCONF_CONFIG_DIR/conf" && echo "[emerg] unknown directive in $ROBOCONF_CONFIG_DIR/conf:2"; echo GET' HUP
sleep 999 &
: >up
while :; do wait; done
`

	ready := model.Ready{Kind: model.ReadyExec, Arg: "test -e up"}
	m := newMachine(t, model.Policy{Run: "./server", Reload: "SIGHUP", Ready: ready},
		map[string]string{"files/server": server, "templates/conf": "first\nright\n"})
	m.run(lifecycle.Start)
	m.next(agent.ServiceReady)
	m.write("templates/conf", "first\nwrong\n")

	want := lifecycle.Cause{Output: "[emerg] unknown directive in conf:2", File: "templates/conf", Line: 2}
	if r := m.try(lifecycle.Update); !r.Failed() || r.Cause != want {
		t.Errorf("got %+v, want a failure with %+v", r, want)
	}

	m.write("templates/conf", "first\nright again\n")
	m.run(lifecycle.Update) // the earlier line does not count
}

func TestFloodIsLimited(t *testing.T) {
	const flood = "yes line s3cret | head -n 2000000; echo the end; sleep 999"
	m := newMachine(t, model.Policy{Run: flood, Ready: atOnce}, nil)
	m.run(lifecycle.Start)
	m.printed("bytes left out")

	file := filepath.Join(m.serviceFolder(instance), outputFile)
	wait.Until(t, "the end of the flood in a small file", func() error {
		text, err := os.ReadFile(file)
		if len(text) > maxFileSize || (len(text) > 0 && !strings.HasSuffix(string(text), "the end\n")) {
			return fmt.Errorf("it has %d bytes", len(text))
		}
		return err
	})

	m.run(lifecycle.Stop)
	sent := 0
	for _, e := range m.events.Since(0) {
		out, _ := e.(agent.ServiceOutput)
		sent += len(out.Text)
		if strings.Contains(out.Text, "cret") {
			t.Fatal("a part of a secret was sent")
		}
	}

	if sent > maxFileSize {
		t.Errorf("%d bytes were sent", sent)
	}
}

func TestDrainWaitsForConnections(t *testing.T) {
	m := newMachine(t, model.Policy{}, nil)
	l := m.listen()
	client, err := net.Dial("tcp", l.Addr().String())
	m.must(err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*quietTime)
	defer cancel()

	m.Drain(ctx, &m.call)
	if ctx.Err() == nil {
		t.Error("it did not wait for an open connection")
	}

	server, err := l.Accept()
	m.must(err)
	m.must(server.Close())
	m.must(client.Close())
	m.call.Output = func(l plugin.Line) { t.Error(l.Text) }
	m.Drain(t.Context(), &m.call)
}

// A client that found the listen queue full connects a second later, when the port looks unused.
func TestDrainWaitsForRepeatedConnections(t *testing.T) {
	m := newMachine(t, model.Policy{}, nil)
	l := m.listen()
	raw, err := l.(*net.TCPListener).SyscallConn()
	m.must(err)
	m.must(raw.Control(func(fd uintptr) { m.must(syscall.Listen(int(fd), 0)) })) // a queue for one connection
	before := listenOverflows()

	var connected wait.Log[error]
	connect := func() {
		c, err := net.Dial("tcp", l.Addr().String())
		connected.Add(err)
		if err == nil {
			_ = c.Close() // nothing was written
		}
	}

	connect()
	go connect()
	wait.True(t, "an overflow", func() bool { return listenOverflows() > before })

	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			_ = c.Close()
		}
	}()

	m.Drain(t.Context(), &m.call)
	if got := connected.Since(0); len(got) != 2 || got[1] != nil {
		t.Errorf("the drain has ended after these connections: %v", got)
	}
}

func TestSharedHostGetsNothing(t *testing.T) {
	m := newMachine(t, model.Policy{Run: "true", User: "roboconf-nobody"}, nil)
	if r := m.try(lifecycle.Deploy); !strings.HasSuffix(r.Error, "sudo useradd --system roboconf-nobody") {
		t.Errorf("got %+v", r)
	}
}

//go:build e2e

// Package agent tests the program roboconf-agent, with the test in the role of its manager.
package agent

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/runtime/broker"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// fakeManager plays the manager over the embedded broker.
type fakeManager struct {
	t        testing.TB
	settings bus.Settings
	bus      bus.Bus

	got wait.Log[received]

	mu  sync.Mutex
	ids message.IDs
	seq uint64
}

// received is a message of the agent that prints as one line.
type received struct{ *message.Envelope }

func (r received) String() string { return fmt.Sprintf("%s %+v", r.Type, r.Body) }

func newBoss(t testing.TB) *fakeManager {
	t.Helper()

	server, err := broker.Open(broker.Config{
		Users: []broker.User{{Name: "u", Password: "p", Configure: ".*", Write: ".*", Read: ".*"}},
	})
	if err != nil {
		t.Fatal(err)
	}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()

	b := &fakeManager{
		t:        t,
		settings: bus.Settings{Addresses: []string{l.Addr().String()}, User: "u", Password: "p"},
		ids:      message.NewIDs(t.Name(), 0),
	}

	b.bus, err = amqp.Opener(amqp.Config{Settings: b.settings})(bus.Identity{}, b)
	if err != nil {
		t.Fatal(err)
	}

	b.bus.Bind(message.Manager("app"))

	t.Cleanup(func() {
		_ = b.bus.Close(context.Background())

		if err := server.Close(); err != nil {
			t.Error(err)
		}

		if err := <-served; err != nil {
			t.Error(err)
		}
	})

	return b
}

func (b *fakeManager) Connected()                                 {}
func (b *fakeManager) Lost(error)                                 {}
func (b *fakeManager) Confirmed(*message.Envelope)                {}
func (b *fakeManager) Returned(message.Target, *message.Envelope) {}
func (b *fakeManager) Blocked(string)                             {}
func (b *fakeManager) Failed(error)                               {}

func (b *fakeManager) Delivered(d bus.Delivery) {
	b.got.Add(received{d.Msg})
	d.Ack()
}

func (b *fakeManager) send(body message.Body) string {
	b.mu.Lock()
	b.seq++
	e := &message.Envelope{
		ID: b.ids.Next(), Type: body.Type(), Time: time.Now(), Domain: "default", Body: body,
		From: message.From{Kind: message.FromManager, Epoch: "boss", Seq: b.seq},
	}
	b.mu.Unlock()

	if err := b.bus.Publish(message.Agent("app", "/vm"), e); err != nil {
		b.t.Error(err)
	}

	return e.ID
}

// wait returns the first message after a revision that a test is looking for, and its revision.
func (b *fakeManager) wait(
	what string, from wait.Revision, is func(*message.Envelope) bool,
) (*message.Envelope, wait.Revision) {
	b.t.Helper()
	found, at := b.got.For(b.t, from, what, func(r received) bool { return is(r.Envelope) })
	return found.Envelope, at
}

func (b *fakeManager) result(id string) *message.RequestResult {
	b.t.Helper()
	m, _ := b.wait("the result of "+id, 0, func(m *message.Envelope) bool {
		r, ok := m.Body.(*message.RequestResult)
		return ok && r.Request == id
	})
	return m.Body.(*message.RequestResult)
}

func isBeat(m *message.Envelope) bool {
	_, ok := m.Body.(*message.AgentHeartbeat)
	return ok
}

func world() *message.ModelSet {
	g := model.NewGraph([]*model.Component{
		{Name: "VM", Installer: model.Ref{Name: "target"}, Children: []model.Ref{{Name: "Server"}}},
		{Name: "Server", Installer: model.Ref{Name: "script"}},
	}, nil)

	root := &model.Instance{Name: "vm", Component: "VM"}
	for k := range 8 {
		root.Children = append(root.Children, &model.Instance{Name: fmt.Sprint("s", k), Component: "Server"})
	}

	return &message.ModelSet{Revision: 1, Gen: 1, Graph: g, Root: root}
}

// inline returns a file that travels in its request.
func inline(name, content string) message.File {
	sum := sha256.Sum256([]byte(content))
	return message.File{
		Name:   name,
		SHA256: hex.EncodeToString(sum[:]),
		Size:   int64(len(content)),
		Mode:   "0755",
		Data:   []byte(content),
	}
}

// agent is a process of the program.
type agent struct {
	t        testing.TB
	cmd      *exec.Cmd
	err      bytes.Buffer
	signaled atomic.Bool
	exited   chan struct{}
}

// folder returns where an agent works, with its user data.
func (b *fakeManager) folder(extra map[string]string) string {
	b.t.Helper()

	dir := b.t.TempDir()
	b.t.Cleanup(func() { testenv.KeepLogs(b.t, dir) })

	d := userdata.Data{App: "app", Scope: "/vm", Domain: "default", Broker: b.settings, Agent: extra}
	if err := os.WriteFile(filepath.Join(dir, "told"), []byte(userdata.Format(d)), 0o600); err != nil {
		b.t.Fatal(err)
	}

	return dir
}

// start starts an agent. If it fails without a signal of the test, the waits for its messages end.
func (b *fakeManager) start(dir string, environ ...string) *agent {
	t := b.t
	t.Helper()
	a := &agent{
		t:      t,
		cmd:    exec.CommandContext(t.Context(), e2e.Program(t, "roboconf-agent")),
		exited: make(chan struct{}),
	}

	a.cmd.Env = append([]string{
		"PATH=/usr/bin:/bin", "ROBOCONF_AGENT_PARAMETERS=file://" + filepath.Join(dir, "told"),
		"ROBOCONF_AGENT_DATA=" + filepath.Join(dir, "data"), "ROBOCONF_AGENT_IP_ADDRESS_OF_THE_AGENT=127.0.0.9",
	}, environ...)

	a.cmd.Stderr = &a.err
	a.cmd.Stdout = &a.err

	if err := a.cmd.Start(); err != nil {
		t.Fatal(err)
	}

	go func() {
		defer close(a.exited)
		if err := a.cmd.Wait(); err != nil && !a.signaled.Load() {
			b.got.End(fmt.Errorf("the agent has ended: %w\n%s", err, &a.err))
		}
	}()

	t.Cleanup(func() { <-a.exited })

	return a
}

// end sends a signal and waits for the process; it gives the exit code.
func (a *agent) end(s os.Signal) int {
	a.t.Helper()
	a.signaled.Store(true)
	if err := a.cmd.Process.Signal(s); err != nil {
		a.t.Fatal(err)
	}
	return a.code()
}

// code waits for the process, and returns its exit code.
func (a *agent) code() int {
	a.t.Helper()

	limit, cancel := context.WithTimeout(a.t.Context(), wait.Limit)
	defer cancel()

	select {
	case <-a.exited:
	case <-limit.Done():
		a.t.Fatal("the agent does not end")
	}

	return a.cmd.ProcessState.ExitCode()
}

// LC-105: SIGTERM finishes, says goodbye, ends with code 0. Wrong settings end with code 2.
func TestTerminate(t *testing.T) {
	t.Parallel()

	b := newBoss(t)
	dir := b.folder(nil)

	a := b.start(dir)
	b.wait("a heartbeat", 0, isBeat)
	if code := a.end(syscall.SIGTERM); code != 0 {
		t.Errorf("code %d\n%s", code, a.err.String())
	}

	b.wait("the goodbye", 0, func(m *message.Envelope) bool {
		_, ok := m.Body.(*message.AgentGoodbye)
		return ok
	})

	invalid := b.start(dir, "ROBOCONF_AGENT_NONSENSE=1")
	if code := invalid.code(); code != 2 || !strings.Contains(invalid.err.String(), "ROBOCONF_AGENT_NONSENSE") {
		t.Errorf("code %d\n%s", code, invalid.err.String())
	}
}

// manager.md 10: the settings are read again when somebody asks; "@reset@" forgets everything (TG-41, LC-106).
func TestHangup(t *testing.T) {
	t.Parallel()

	b := newBoss(t)
	dir := b.folder(nil)
	config := filepath.Join(dir, "conf")
	write := func(text string) {
		if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	write("heartbeat = 1h")
	a := b.start(dir, "ROBOCONF_AGENT_CONFIG="+config)
	b.wait("a heartbeat", 0, isBeat)
	b.send(world())
	b.result(b.send(&message.InstanceRequest{Path: "/vm/s0", Status: lifecycle.DeployedStarted}))
	write("heartbeat = 50ms")
	if err := a.cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}

	from := b.got.Revision()
	for range 3 {
		_, from = b.wait("a heartbeat of the new period", from, func(m *message.Envelope) bool {
			h, ok := m.Body.(*message.AgentHeartbeat)
			return ok && !h.ModelRequired
		})
	}

	if code := a.end(syscall.SIGTERM); code != 0 {
		t.Errorf("code %d\n%s", code, a.err.String())
	}

	r := b.start(dir, "ROBOCONF_AGENT_PARAMETERS=@reset@")

	b.wait("the goodbye", 0, func(m *message.Envelope) bool {
		g, ok := m.Body.(*message.AgentGoodbye)
		return ok && g.Reason == message.Released
	})

	if code := r.code(); code != 0 {
		t.Errorf("code %d\n%s", code, r.err.String())
	}

	left, err := os.ReadDir(filepath.Join(dir, "data"))
	if err != nil || slices.ContainsFunc(left, func(e os.DirEntry) bool { return e.Name() != "agent.log" }) {
		t.Errorf("it leaves %v, %v", left, err)
	}
}

// LC-104, MS-60, messaging.md 19.4: an agent that is killed at any moment, again and again, handles every request, and
// runs no recipe of it twice.
func TestKilledAgainAndAgain(t *testing.T) {
	t.Parallel()

	chance := seed.Rand(t)
	b := newBoss(t)
	dir := b.folder(map[string]string{"heartbeat": "1h"})
	a := b.start(dir)
	b.wait("a heartbeat", 0, isBeat)
	b.send(world())

	b.wait("the machine", 0, func(m *message.Envelope) bool {
		c, ok := m.Body.(*message.InstanceChanged)
		return ok && c.Path == "/vm"
	})

	marks := filepath.Join(dir, "marks")
	var ids []string
	for round := range 12 {
		for k := range 4 {
			path := fmt.Sprintf("/vm/s%d", (4*round+k)%8)
			line := fmt.Sprintf("#!/bin/sh\necho \"$ROBOCONF_ACTION $ROBOCONF_REQUEST_ID\" >> %s\n", marks)

			status := lifecycle.DeployedStarted
			if (4*round+k)/8%2 == 1 {
				status = lifecycle.NotDeployed
			}

			ids = append(ids, b.send(&message.InstanceRequest{Path: path, Status: status, Files: []message.File{
				inline("scripts/deploy.sh", line), inline("scripts/start.sh", line),
				inline("scripts/stop.sh", line), inline("scripts/undeploy.sh", line),
			}}))
		}

		pause(time.Duration(chance.IntN(120)) * time.Millisecond)
		_ = a.end(syscall.SIGKILL)
		a = b.start(dir)
	}

	interrupted := 0
	for _, id := range ids {
		if r := b.result(id); strings.Contains(r.Reason, "interrupted") {
			interrupted++
		}
	}

	ran := map[string]int{}
	for _, line := range lines(t, marks) {
		ran[line]++
		if ran[line] > 1 {
			t.Errorf("%s ran %d times", line, ran[line])
		}
	}

	t.Logf("%d requests, %d recipes ran, %d requests were interrupted", len(ids), len(ran), interrupted)

	// only the last process can answer: it listens
	b.result(b.send(&message.InstanceRequest{Path: "/vm/s0", Status: lifecycle.NotDeployed}))
	if code := a.end(syscall.SIGTERM); code != 0 {
		t.Errorf("code %d\n%s", code, a.err.String())
	}
}

// LC-105: an agent that is told to end while it starts ends cleanly. Before the program itself runs, the signal is what
// ends the process, as it does any other; then nothing of it may be on disk yet. (systemd.service, SuccessExitStatus,
// takes both for clean.)
func TestEndedWhileItStarts(t *testing.T) {
	t.Parallel()

	b := newBoss(t)
	chance := seed.Rand(t)
	begun := time.Now()
	b.start(b.folder(nil))
	b.wait("a heartbeat", 0, isBeat)

	whole := time.Since(begun) // as busy as this machine is
	codes := map[int]int{}
	for range 24 {
		dir := b.folder(nil)
		a := b.start(dir)
		pause(time.Duration(chance.Int64N(int64(whole))))
		code := a.end(syscall.SIGTERM)
		codes[code]++

		status := a.cmd.ProcessState.Sys().(syscall.WaitStatus)
		_, err := os.Stat(filepath.Join(dir, "data"))
		if early := status.Signaled() && status.Signal() == syscall.SIGTERM &&
			errors.Is(err, fs.ErrNotExist); code != 0 && !early {
			t.Errorf("%v, its folder: %v\n%s", a.cmd.ProcessState, err, a.err.String())
		}
	}

	t.Logf("codes %v", codes)
}

// pause lets real processes run for a moment that a seed chose.
func pause(d time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	<-ctx.Done()
}

func lines(t *testing.T, path string) (list []string) {
	t.Helper()

	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	for s := bufio.NewScanner(f); s.Scan(); {
		list = append(list, s.Text())
	}

	return list
}

// The limits of the program: 12 MB on disk, and 12 MiB of memory when idle, with some room here.
// BenchmarkFirstHeartbeat measures how quick it is.
//
// slices.SortFunc adds about 17 KB for each type of element, so the agent's packages use sort.Slice where speed does
// not matter. go tool nm -size shows what else takes room.
func TestSmallAndQuick(t *testing.T) {
	t.Parallel()

	info, err := os.Stat(e2e.Program(t, "roboconf-agent"))
	if err != nil {
		t.Fatal(err)
	}

	if info.Size() > 12_000_000 {
		t.Errorf("the program has %d bytes", info.Size())
	}

	b := newBoss(t)
	dir := b.folder(nil)
	memory := 0
	for n := range 5 {
		from := b.got.Revision()
		a := b.start(dir)
		b.wait("a heartbeat", from, isBeat)

		if n == 0 {
			b.send(world())
		}

		memory = resident(t, a.cmd.Process.Pid)

		if code := a.end(syscall.SIGTERM); code != 0 {
			t.Fatalf("code %d\n%s", code, a.err.String())
		}
	}

	t.Logf("%d bytes; %d KiB of memory", info.Size(), memory)
	if memory > 16<<10 {
		t.Errorf("it takes %d KiB of memory", memory)
	}
}

// BenchmarkFirstHeartbeat measures the time from the start of the program to its first heartbeat.
func BenchmarkFirstHeartbeat(bench *testing.B) {
	b := newBoss(bench)
	dir := b.folder(nil)
	for bench.Loop() {
		from := b.got.Revision()
		a := b.start(dir)
		b.wait("a heartbeat", from, isBeat)
		bench.StopTimer()

		if code := a.end(syscall.SIGTERM); code != 0 {
			bench.Fatalf("code %d\n%s", code, a.err.String())
		}

		bench.StartTimer()
	}
}

// Probes need little more memory, even with a page of metrics that has 100 KiB.
func TestProbesStaySmall(t *testing.T) {
	t.Parallel()

	page := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/metrics" {
			fmt.Fprint(w, strings.Repeat("other 1\n", 100<<10/8)+"load 7\n")
		}
		fmt.Fprint(w, "load: 7\n")
	}))

	defer page.Close()

	text := "[EVENT process e every 1s]\nCheck roboconf-agent THAT dead\n"
	for k := range 2 {
		text += fmt.Sprintf("[EVENT rest r%d every 1s]\nCheck %s THAT load > 5\n[EVENT prometheus p%[1]d every 1s]\n"+
			"Check %[2]s/metrics THAT load > 5\n", k, page.URL)
	}

	checks, err := json.Marshal(probe.Parse("VM", text, nil).Checks())
	if err != nil {
		t.Fatal(err)
	}

	b := newBoss(t)
	a := b.start(b.folder(nil))
	b.wait("a heartbeat", 0, isBeat)
	b.send(world())
	b.send(&message.ProbesSet{Path: "/vm", Files: []message.File{inline("VM"+message.ParsedProbes, string(checks))}})

	var from wait.Revision
	for range 40 {
		_, from = b.wait("an event", from, func(m *message.Envelope) bool {
			_, ok := m.Body.(*message.ProbeEvent)
			return ok
		})
	}

	memory := resident(t, a.cmd.Process.Pid)
	t.Logf("%d KiB of memory", memory)
	if memory > 16<<10 {
		t.Errorf("it takes %d KiB of memory", memory)
	}
}

// resident returns the memory that a process has, in KiB; 0 where nobody knows.
func resident(t testing.TB, pid int) int {
	t.Helper()

	f, err := os.Open(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0
	}
	defer f.Close()

	text, err := io.ReadAll(f)
	if err != nil {
		t.Fatal(err)
	}

	_, rest, _ := strings.Cut(string(text), "VmRSS:")
	n, err := strconv.Atoi(strings.Fields(rest)[0])
	if err != nil {
		t.Fatal(err)
	}

	return n
}

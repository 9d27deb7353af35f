package handler

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/sys/procstat"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// refusing returns an address of this machine that refuses connections: its socket does not listen.
func refusing(t testing.TB) string {
	t.Helper()

	s, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Close(s) })
	if err := syscall.Bind(s, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		t.Fatal(err)
	}

	at, err := syscall.Getsockname(s)
	if err != nil {
		t.Fatal(err)
	}

	return fmt.Sprintf("127.0.0.1:%d", at.(*syscall.SockaddrInet4).Port)
}

func TestExec(t *testing.T) {
	instance := Instance{
		Path:      "/vm/server",
		Component: "Server",
		Dir:       t.TempDir(),
		Environ:   []string{"PATH=" + os.Getenv("PATH")},
	}

	for content, want := range map[string]string{
		"exit 3 THAT exit != 0":                             "e 3",
		"true THAT exit != 0":                               "no event",
		"echo 7 | cat; echo x >&2 THAT output > 5":          "e 7",
		"echo $ROBOCONF_INSTANCE_NAME THAT output = server": "e server",
		"no-such-program THAT exit = 127":                   "e 127",
		"kill -9 $$ THAT exit > 128":                        "e 137",
		"echo 0; echo broken >&2; exit 3 THAT output < 20":  "error: exit code 3: broken",
		"echo failed; exit 3 THAT output != active":         "e failed",
		"no-such-program THAT output != active":             "error: not found",
	} {
		check(t, instance, "[EVENT exec e]\nCheck %s", content).wants(want)
	}

	length := fmt.Sprint("3600.", os.Getpid())
	check(t, instance, "[EVENT exec e]\nCheck sleep %s; true THAT exit = 0", length).late()
	if left, err := findProcesses("sleep " + length); err != nil || len(left) > 0 {
		t.Errorf("the program still runs: %+v, %v", left, err)
	}

	instance.Dir += "/gone"
	check(t, instance, "[EVENT exec e]\nCheck true THAT exit = 0").wants("error: does not exist")
}

func TestLog(t *testing.T) {
	instance := Instance{Dir: t.TempDir()}
	name := filepath.Join(instance.Dir, "app.log")
	add := func(text string) {
		t.Helper()

		f, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			t.Fatal(err)
		}

		if _, err := f.WriteString(text); err != nil {
			t.Fatal(err)
		}

		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}

	missing := check(t, instance, "[EVENT log e]\nCheck app.log THAT ERROR")
	missing.wants("error: no such file")
	add("ERROR old\n")
	missing.wants("e 1") // the file is new, so all of it is

	quiet := check(t, instance, "[EVENT log e]\nCheck app.log THAT GET < 5")
	quiet.wants("nothing")
	quiet.wants("e 0")

	some := check(t, instance, "[EVENT log e]\nCheck app.log THAT ERROR")
	many := check(t, instance, "[EVENT log e]\nCheck app.log THAT \"E.*R\" >= 3 within 1h")
	some.wants("no event")
	many.wants("no event")
	add("ERROR 1\nfine\nERROR 2\nERR")
	some.wants("e 2")
	many.wants("no event")
	some.wants("no event")
	add("OR 3\n")
	some.wants("e 1")
	many.wants("e 3")
	if err := os.Rename(name, name+".1"); err != nil {
		t.Fatal(err)
	}

	add("ERROR 4\n")
	some.wants("e 1")
}

func TestProcess(t *testing.T) {
	name := filepath.Join(t.TempDir(), "busyprogram")

	shell, err := exec.LookPath("sh")
	if err != nil {
		t.Fatal(err)
	}

	if err := os.Symlink(shell, name); err != nil {
		t.Fatal(err)
	}

	instance := Instance{}
	dead := check(t, instance, "[EVENT process e]\nCheck busyprogram THAT dead")
	alive := check(t, instance, "[EVENT process e]\nCheck %s THAT alive", name)
	dead.wants("e 1")
	alive.wants("no event")
	check(t, instance, "[EVENT process e]\nCheck busyprogram THAT cpu < 20").wants("error: no process of busyprogram")
	check(t, instance, "[EVENT process e]\nCheck busyprogram THAT memory < 20").
		wants("error: no process of busyprogram")

	cmd := exec.Command(name, "-c", "while :; do :; done", "one", "two")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}()

	dead.wants("no event")
	alive.wants("e 1")
	check(t, instance, "[EVENT process e]\nCheck done one two THAT count = 1").wants("e 1")
	check(t, instance, "[EVENT process e]\nCheck busyprogram THAT memory > 100000").wants("no event")

	cpu := check(t, instance, "[EVENT process e]\nCheck busyprogram THAT cpu > 1")
	cpu.wants("nothing")
	wait.True(t, "a busy program to use processor time", func() bool { return cpu.run() != "no event" })
}

func TestSystem(t *testing.T) {
	for content, want := range map[string]string{
		"disk /proc THAT value < 1": "error: no size",
		"memory THAT value > 100":   "no event", "disk THAT value > 100": "no event",
		"disk /no/such/place THAT value > 1": "error: no such file",
	} {
		check(t, Instance{}, "[EVENT system e]\nCheck %s", content).wants(want)
	}

	for _, content := range []string{
		"load THAT value >= 0", "cpu THAT value >= 0", "memory THAT value > 0", "disk / THAT value > 0",
	} {
		s := check(t, Instance{}, "[EVENT system e]\nCheck %s", content)
		got := ""
		wait.True(t, "a value", func() bool {
			got = s.run()
			return got != "nothing"
		})

		if got[:2] != "e " {
			t.Errorf("%s: %s", content, got)
		}
	}
}

func TestMatchProcess(t *testing.T) {
	stat := procstat.Stat{
		PID:           7,
		Name:          "a)b (c",
		State:         'S',
		StartTime:     "4242",
		CPUTime:       2 * time.Second,
		ResidentPages: 256,
	}
	p, ok := matchProcess(stat, []byte("/opt/x\x00-v\x00"), "x")
	if !ok {
		t.Fatal("not found by its name")
	}

	if p.id != "7 4242" || p.cpuTime != 2 || p.memory != 256*float64(os.Getpagesize())/(1<<20) {
		t.Errorf("%+v", p)
	}

	if _, ok := matchProcess(procstat.Stat{PID: 7, Name: "x", State: 'Z'}, nil, "x"); ok {
		t.Error("a process that has ended is found")
	}
}

package process

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/sys/procstat"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/plugin"
)

// script writes a shell script.
func script(t testing.TB, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "recipe.sh")
	if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}

// run runs a script and returns its lines by stream.
func run(
	t testing.TB, ctx context.Context, text string, change func(*Command),
) (r plugin.Result, lines map[string][]string) {
	t.Helper()

	lines = map[string][]string{}
	c := Command{
		Path:   script(t, text),
		Dir:    t.TempDir(),
		Env:    []string{"PATH=/usr/local/bin:/usr/bin:/bin"},
		Grace:  200 * time.Millisecond,
		Drain:  100 * time.Millisecond,
		Output: func(l plugin.Line) { lines[l.Stream] = append(lines[l.Stream], l.Text) },
	}

	if change != nil {
		change(&c)
	}

	return Run(ctx, c), lines
}

func within(t testing.TB, d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// PL-34: the description of a result.
func TestResultsInWords(t *testing.T) {
	for _, c := range []struct {
		name, text string
		code       int
		want       string // part of the error
	}{
		{"success", "#!/bin/sh\nexit 0\n", 0, ""},
		{"success after an error inside", "#!/bin/sh\nfalse\nexit 0\n", 0, ""},
		{"code", "#!/bin/sh\nexit 3\n", 3, "exit code 3"},
		{"signal", "#!/bin/sh\nkill -9 $$\n", 137, "killed by SIGKILL"},
		{
			"no interpreter",
			"#!/no/such/shell\n",
			0,
			"interpreter not found: /no/such/shell, from the first line of recipe.sh",
		},
		{"CRLF", "#!/bin/sh\r\nexit 0\r\n", 0, `ends with CRLF, so the system looks for "/bin/sh\r"`},
		{"CRLF with env", "#!/usr/bin/env sh\r\nexit 0\r\n", 127, `ends with CRLF, so the system looks for "sh\r"`},
		{
			"no first line",
			"exit 0\n",
			0,
			"its first line names no interpreter; begin it with a line such as #!/bin/bash",
		},
		{"empty", "", 0, "its first line names no interpreter"},
		{"binary", "\x7fELF\x00\x01", 0, "it is not a program for this machine"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, _ := run(t, t.Context(), c.text, nil)
			if r.ExitCode != c.code || !strings.Contains(r.Error, c.want) || (c.want == "") != (r.Error == "") {
				t.Errorf("got code %d, %q; want %d, %q", r.ExitCode, r.Error, c.code, c.want)
			}
		})
	}
}

// PL-32, PL-35: a program inherits neither standard input nor environment.
func TestNothingIsInherited(t *testing.T) {
	t.Setenv("SECRET_OF_THE_AGENT", "x")
	r, lines := run(t, t.Context(), "#!/bin/sh\ncat\necho ${SECRET_OF_THE_AGENT-unset}\n", nil)
	if r.Failed() || strings.Join(lines["out"], ",") != "unset" {
		t.Errorf("%+v, %q", r, lines)
	}

	r, lines = run(t, t.Context(), "#!/bin/sh\necho ${SECRET_OF_THE_AGENT-unset}\n", func(c *Command) { c.Env = nil })
	if r.Failed() || strings.Join(lines["out"], ",") != "unset" {
		t.Errorf("without environment: %+v, %q", r, lines)
	}
}

// PL-70: at the deadline all processes of the group end, also those that ignore SIGTERM and jobs in their own groups.
func TestTimeoutEndsTheGroup(t *testing.T) {
	for name, text := range map[string]string{
		"sleeps":          "#!/bin/sh\nsleep 600\n",
		"forks":           "#!/bin/sh\nsleep 600 & sleep 600 & wait\n",
		"ignores SIGTERM": "#!/bin/sh\ntrap '' TERM\n(trap '' TERM; sleep 600) &\nwhile :; do sleep 600; done\n",
		"job control":     "#!/bin/bash\nset -m\nsleep 600 &\nsleep 600\n",
		"is stopped":      "#!/bin/sh\nkill -STOP $$\n",
		"child survives":  "#!/bin/sh\n(trap '' TERM; sleep 600) &\nsleep 600\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			file := filepath.Join(t.TempDir(), "group")
			group := 0
			began := time.Now()

			ctx := watch(t, within(t, time.Second), file, &group)
			r, _ := run(t, ctx, text, func(c *Command) { c.Group = file })
			if !strings.HasPrefix(r.Error, "timeout after ") || r.ExitCode != 0 {
				t.Errorf("got %+v", r)
			}

			if took := time.Since(began); took > time.Minute {
				t.Errorf("took %v", took)
			}

			if group == 0 {
				t.Fatal("no group was noted")
			}

			if left := sessionMembers(group); len(left) > 0 {
				t.Errorf("left running: %+v", left)
			}

			if _, err := os.Stat(file); err == nil {
				t.Error("the file of the group stays")
			}
		})
	}
}

// watch reads the process group of a running program at the end of the context.
func watch(t testing.TB, ctx context.Context, file string, group *int) context.Context {
	t.Helper()

	inner, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	seen := make(chan struct{})
	go func() {
		defer close(seen)
		<-ctx.Done()
		*group = groupIn(file)
		cancel(ctx.Err())
	}()

	t.Cleanup(func() { <-seen })

	return late{inner, ctx}
}

// late is a context that ends after another one, but reports its deadline.
type late struct {
	context.Context
	of context.Context
}

func (l late) Deadline() (time.Time, bool) { return l.of.Deadline() }
func (l late) Err() error {
	if l.Context.Err() != nil {
		return l.of.Err()
	}
	return nil
}

func groupIn(file string) int {
	text, _ := os.ReadFile(file)
	words := strings.Fields(string(text))
	if len(words) != 3 {
		return 0
	}

	n, _ := strconv.Atoi(words[0])
	return n
}

// LC-132: a cancelled program is a failure with the reason.
func TestCancel(t *testing.T) {
	for want, cause := range map[string]error{"cancelled": nil, "cancelled: by a user": errors.New("by a user")} {
		ctx, cancel := context.WithCancelCause(t.Context())
		r, _ := run(t, ctx, "#!/bin/sh\necho up\nsleep 600\n", func(c *Command) {
			c.Output = func(plugin.Line) { cancel(cause) }
		})
		if r.Error != want {
			t.Errorf("got %q, want %q", r.Error, want)
		}
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	mark := filepath.Join(t.TempDir(), "ran")
	if r, _ := run(t, ctx, "#!/bin/sh\ntouch "+mark+"\n", nil); r.Error != "cancelled" {
		t.Errorf("before the start: %+v", r)
	}

	if _, err := os.Stat(mark); err == nil {
		t.Error("a program ran for a call that was cancelled before")
	}
}

// PL-71: a daemon that uses the pipes neither blocks the agent nor is killed, and causes a warning.
func TestDaemonKeepsThePipes(t *testing.T) {
	pidFile := filepath.Join(t.TempDir(), "pid")
	var warned []string
	began := time.Now()

	r, lines := run(t, t.Context(), "#!/bin/sh\nsleep 600 &\necho $! >"+pidFile+"\necho started\n", func(c *Command) {
		c.Warn = func(s string) { warned = append(warned, s) }
	})
	if r.Failed() || strings.Join(lines["out"], ",") != "started" {
		t.Errorf("%+v %q", r, lines)
	}

	if took := time.Since(began); took > time.Minute {
		t.Errorf("took %v", took)
	}

	if len(warned) != 1 || !strings.Contains(warned[0], "still uses the output") {
		t.Errorf("warned %q", warned)
	}

	text, _ := os.ReadFile(pidFile)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatal(err)
	}

	stat, err := procstat.Read(pid)
	if err != nil || stat.State == 'Z' {
		t.Fatal("the daemon was killed")
	}

	killGroup(stat.Session)
	wait.True(t, "the daemon ends", func() bool { return !isGroupAlive(stat.Session) })
}

// LC-104: the next agent process ends the recipe of a crashed one. It does not touch another process with the same
// number.
func TestReap(t *testing.T) {
	file := filepath.Join(t.TempDir(), "group")
	up := make(chan int, 1)
	ended := make(chan plugin.Result, 1)
	go func() {
		r, _ := run(t, context.WithoutCancel(t.Context()),
			"#!/bin/sh\ntrap '' TERM\n(trap '' TERM; sleep 600) &\necho up\nsleep 600\n", func(c *Command) {
				c.Group = file
				c.Output = func(plugin.Line) { up <- groupIn(file) }
			})
		ended <- r
	}()

	group := <-up
	noted, err := os.ReadFile(file)
	if err != nil || group == 0 {
		t.Fatal(err, group)
	}

	words := strings.Fields(string(noted))
	other := filepath.Join(t.TempDir(), "other")
	for what, text := range map[string]string{
		"another start of the machine": words[0] + " " + words[1] + " other\n",
		"another process":              words[0] + " 1 " + words[2] + "\n",
		"nonsense":                     "\x00\xff\n",
		"the first process":            "1 " + words[1] + " " + words[2] + "\n",
	} {
		if err := os.WriteFile(other, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		if found, err := Reap(other, time.Millisecond); found || err != nil {
			t.Errorf("%s: found %v, %v", what, found, err)
		}

		if !isGroupAlive(group) {
			t.Fatalf("%s: killed all the same", what)
		}
	}

	if found, err := Reap(file, 50*time.Millisecond); !found || err != nil {
		t.Errorf("found %v, %v", found, err)
	}

	if left := sessionMembers(group); len(left) > 0 {
		t.Errorf("left running: %+v", left)
	}

	if r := <-ended; r.Error != "killed by SIGKILL" {
		t.Errorf("%+v", r)
	}

	if found, err := Reap(file, 0); found || err != nil {
		t.Errorf("a second time: %v, %v", found, err)
	}
}

// Own changes files with any name, and nothing that a link points to.
func TestOwn(t *testing.T) {
	dir := t.TempDir()
	uid := os.Getuid()
	gid := os.Getgid()
	if uid == 0 {
		uid = 65534
	}

	data := filepath.Join(dir, "data")
	outside := filepath.Join(dir, "outside")
	inner := filepath.Join(data, "\xff", "file")
	if err := errors.Join(os.MkdirAll(filepath.Dir(inner), 0o700),
		os.WriteFile(inner, nil, 0o600), os.Mkdir(outside, 0o700),
		os.Symlink(outside, filepath.Join(data, "link")), chownAll(data, uid, gid)); err != nil {
		t.Fatal(err)
	}

	for path, want := range map[string]int{data: uid, inner: uid, outside: os.Getuid()} {
		if info, err := os.Stat(path); err != nil || int(info.Sys().(*syscall.Stat_t).Uid) != want {
			t.Errorf("%q does not belong to %d: %v", path, want, err)
		}
	}
}

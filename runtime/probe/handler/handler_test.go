package handler

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	model "github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/runtime/probe"
)

// section is a check of a test with its state.
type section struct {
	t testing.TB
	Func
	probe.Watch
}

// check returns the function and the watch of the only section of a text.
func check(t testing.TB, instance Instance, text string, args ...any) *section {
	t.Helper()

	f := model.Parse("App.measures", fmt.Sprintf(text, args...), nil)
	if len(f.Checks()) != 1 {
		t.Fatalf("%s: %+v", text, f.Problems)
	}

	c := probe.New(f.Checks()[0], 0)
	return &section{t, New(c, instance), probe.Watch{Check: c}}
}

// run makes the check and says what follows: an event with its value, "no event", "nothing" or an error.
func (s *section) run() string {
	s.t.Helper()

	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()

	m, ok, err := s.Check.Select(s.Func(ctx))
	if err != nil {
		return "error: " + err.Error()
	}
	if !ok {
		return "nothing"
	}

	if e, raised := s.Step(time.Now(), m); raised {
		return e.Name + " " + e.Value
	}

	return "no event"
}

func (s *section) wants(want string) {
	s.t.Helper()
	if got := s.run(); got != want && (!strings.HasPrefix(want, "error: ") ||
		!strings.HasPrefix(got, "error: ") || !strings.Contains(got, want[7:])) {
		s.t.Errorf("%s %s: %s, want %s", s.Check.Handler, s.Check.Source, got, want)
	}
}

// late holds that a check ends soon after its time limit.
func (s *section) late() {
	s.t.Helper()

	ctx, cancel := context.WithTimeout(s.t.Context(), 50*time.Millisecond)
	defer cancel()

	begun := time.Now()
	all, err := s.Func(ctx)
	if err == nil || ctx.Err() == nil {
		s.t.Errorf("%s: %+v, %v", s.Check.Handler, all, err)
	}

	if took := time.Since(begun); took > 10*time.Second {
		s.t.Errorf("%s ends %v after its time limit", s.Check.Handler, took)
	}
}

// serve runs a web server on this machine.
func serve(t testing.TB, f http.HandlerFunc) string {
	s := httptest.NewServer(f)
	t.Cleanup(s.Close)
	return s.URL
}

// silent answers nothing until the client leaves.
func silent(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func write(t testing.TB, name, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
}

func TestFile(t *testing.T) { // PRB-20, AU-7
	dir := t.TempDir()
	instance := Instance{Dir: filepath.Join(dir, "instance")}
	write(t, filepath.Join(instance.Dir, "flag"), "")
	write(t, filepath.Join(instance.Dir, "old", "deep"), "")
	check(t, instance, "[EVENT file e]\nflag").wants("e 1")
	check(t, instance, "[EVENT file e]\n%s/flag", instance.Dir).wants("e 1")
	check(t, instance, "[EVENT file e]\nnone").wants("no event")
	check(t, instance, "[EVENT file e]\nNotify if not exists flag").wants("no event")
	check(t, instance, "[EVENT file e]\nNotify if not exists none").wants("e 0")
	check(t, instance, "[EVENT file e]\nflag/below").wants("error: not a directory")

	gone := check(t, instance, "[EVENT file e]\nDelete if exists old")
	gone.wants("e 1")
	gone.wants("no event")
}

// A check deletes nothing outside of the allowed folders, not even through a link.
func TestFileDeletesNothingElse(t *testing.T) { // AU-7
	dir := t.TempDir()
	instance := Instance{
		Dir:       filepath.Join(dir, "instance"),
		Deletable: []string{filepath.Join(dir, "temporary"), filepath.Join(dir, "missing")},
	}

	write(t, filepath.Join(dir, "precious", "data"), "")
	write(t, filepath.Join(dir, "temporary", "flag"), "")
	write(t, filepath.Join(instance.Dir, "own"), "")
	if err := os.Symlink(filepath.Join(dir, "precious"), filepath.Join(instance.Dir, "link")); err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{"precious", "instance", "instance/../precious/data", "instance/link/data"} {
		check(t, instance, "[EVENT file e]\nDelete if exists %s/%s", dir, name).wants("error: probe-delete-anywhere")
	}

	check(t, instance, "[EVENT file e]\nDelete if exists link").wants("e 1")
	check(t, instance, "[EVENT file e]\nDelete if exists %s/temporary/flag", dir).wants("e 1")
	if _, err := os.Stat(filepath.Join(dir, "precious", "data")); err != nil {
		t.Fatal(err)
	}

	instance.Deletable = []string{"/"}
	check(t, instance, "[EVENT file e]\nDelete if exists %s/precious", dir).wants("e 1")
}

func TestRest(t *testing.T) { // PRB-21, AU-6
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/json":
			fmt.Fprint(w,
				`{"load": 7, "queues": [{"depth": 12}], "state": "up", "a.b": 5, "nothing": null, "on": true}`)
		case "/text":
			fmt.Fprint(w, "sessions: 42\nrate=3.5\nActive connections: 4 \nstatus=UP\n", "a:b = 95%")
		case "/list":
			fmt.Fprint(w, `[{"queue-depth": 2, "jvm": 1, "jvm.threads": {"value": 3}}]`)
		case "/moved":
			http.Redirect(w, r, "/json", http.StatusFound)
		case "/down":
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprint(w, `{"state": "down", "jobs": 0}`)
		case "/silent":
			silent(w, r)
		}
	})

	for _, c := range []struct{ path, condition, want string }{
		{"json", "load > 5", "e 7"},
		{"json", "load > 7", "no event"},
		{"json", "queues[0].depth >= 12", "e 12"},
		{"json", "queues[1].depth >= 12", "error: no queues[1].depth"},
		{"json", "a.b = 5", "e 5"},
		{"json", `state = "up"`, "e up"},
		{"json", "on = true", "e true"},
		{"json", "nothing = 0", "error: empty or null"},
		{"down", "jobs < 20", "error: answers 503"},
		{"down", "jobs = 0", "error: answers 503"},
		{"down", "latency_ms < 5000", "error: answers 503"},
		{"list", "[0].queue-depth > 1", "e 2"},
		{"list", "[0].jvm.threads.value > 1", "e 3"},
		{"text", `"Active connections" > 1`, "e 4"},
		{"text", `"a:b" > 1`, "error: not a number: 95%"},
		{"text", ".status = UP", "e UP"},
		{"moved", "status == 302", "e 302"},
		{"moved", "status != 200", "no event"},
		{"moved", "load > 5", "e 7"},
		{"text", "sessions > 41", "e 42"},
		{"text", "rate < 3", "no event"},
		{"text", "none = 1", "error: the answer has no none"},
		{"json", "status = 200", "e 200"},
		{"down", "status >= 500", "e 503"},
		{"down", "state = down", "e down"},
		{"down", "load > 1", "error: 503"},
		{"json", "latency_ms < 60000 for 1h", "no event"},
		{"text", "body = x", "no event"},
	} {
		check(t, Instance{}, "[EVENT rest e]\nCheck %s/%s THAT %s", url, c.path, c.condition).wants(c.want)
	}

	check(t, Instance{}, "[EVENT rest e]\nCheck %s/silent THAT load > 1", url).late()
	check(t, Instance{}, "[EVENT rest e]\nCheck %s/silent THAT status = 0", url).late()
}

// Certificates are verified unless the check says that it does not matter.
func TestRestVerifiesCertificates(t *testing.T) { // AU-6
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "load: 7")
	}))
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.StartTLS()
	defer s.Close()

	check(t, Instance{}, "[EVENT rest e]\nCheck %s THAT load > 5", s.URL).wants("error: certificate")
	check(t, Instance{}, "[EVENT rest e]\nCheck %s insecure THAT load > 5", s.URL).wants("e 7")
	check(t, Instance{}, "[EVENT prometheus e]\nCheck %s insecure THAT load: > 5", s.URL).wants("e 7")
}

// A huge answer does not fill the memory of the machine.
func TestHugeAnswer(t *testing.T) {
	url := serve(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.CopyN(w, zeros{}, 2*maxResponseSize) })
	check(t, Instance{}, "[EVENT rest e]\nCheck %s THAT load > 5", url).wants("error: more than 4 MiB")
	check(t, Instance{}, "[EVENT rest e]\nCheck %s THAT status != 200", url).wants("no event")
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) { return len(b), nil }

package doctor

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker"
)

// fakeEngine is an engine of a test.
type fakeEngine struct{}

func (fakeEngine) Host() string { return "unix:///test.sock" }

func (fakeEngine) Version() string { return "1.41" }

func (fakeEngine) Has(context.Context, string) (bool, error) { return true, nil }

func (fakeEngine) Close() error { return nil }

// goodHost has everything.
func goodHost(t *testing.T) Host {
	t.Helper()
	state := t.TempDir()
	program := filepath.Join(state, "agent") // not the test itself, which would begin again
	if err := os.WriteFile(program, []byte("#!/bin/sh\necho v1\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return Host{
		env: func(name string) string {
			return map[string]string{"TERM": "xterm", "LANG": "fr_FR.UTF-8", "XDG_STATE_HOME": state}[name]
		},
		self:   func() (string, error) { return program, nil },
		engine: func(context.Context) (Engine, error) { return fakeEngine{}, nil },
		free:   func(string) (uint64, bool) { return 20 << 30, true },
		size:   func() (int, int, bool) { return 80, 24, true },
	}
}

// Whatever lacks is named, with one line that helps; the rest is not touched by it.
func TestHealthNamesWhatLacks(t *testing.T) {
	for name, worsen := range map[string]func(h *Host){
		"container engine": func(h *Host) {
			h.engine = func(context.Context) (Engine, error) { return nil, docker.ErrPermission }
		},
		"terminal": func(h *Host) { h.size = func() (int, int, bool) { return 50, 24, true } },
		"disk":     func(h *Host) { h.free = func(string) (uint64, bool) { return 5 << 20, true } },
		"agent":    func(h *Host) { h.self = func() (string, error) { return "/no/such/program", nil } },
	} {
		h := goodHost(t)
		before := Check(t.Context(), h)
		worsen(&h)
		for i, n := range Check(t.Context(), h) {
			if n.Name.String() == name && (n.Fine() || n.Fix == "" || strings.Contains(n.Fix.String(), "\n") ||
				n.Found != "") {
				t.Errorf("%s lacks something: %+v", name, n)
			}
			if n.Name.String() != name && n.Fine() != before[i].Fine() {
				t.Errorf("%s lacks something, then %s is %+v", name, n.Name, n)
			}
		}
	}
	h := goodHost(t)
	program, _ := h.self()
	if why := containerProblem(program); !strings.Contains(why.String(), "not a Linux program") {
		t.Errorf("a script would be the agent of a container: %q", why)
	}
	h.env = func(name string) string { return map[string]string{"TERM": "linux", "XDG_STATE_HOME": program}[name] }
	needs := Check(t.Context(), h)
	if needs[0].Fine() || !strings.Contains(needs[0].Problem.String(), "ASCII") || needs[4].Fine() ||
		!strings.Contains(needs[4].Fix.String(), "XDG_STATE_HOME") {
		t.Errorf("a plain terminal, a folder that is none: %+v", needs)
	}
}

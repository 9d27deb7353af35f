package doctor

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/aptconfig"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/internal/testing/elftest"
)

// fakeEngine is an engine of a test.
type fakeEngine struct {
	empty                    bool // it has no image
	apart                    i18n.Text
	agent, mirrors, registry error
}

func (fakeEngine) Processor(context.Context) (string, error) { return "arm64", nil }

func (e fakeEngine) TryAgent(context.Context, string, []string) (i18n.Text, error) {
	return e.apart, e.agent
}

func (e fakeEngine) TryMirrors(context.Context, string) error { return e.mirrors }

func (e fakeEngine) TryRegistry(context.Context, string) error { return e.registry }

func (fakeEngine) RemoveNetwork(context.Context, string) error { return nil }

func (fakeEngine) Host() string { return "unix:///test.sock" }

func (fakeEngine) Version() string { return "1.41" }

func (e fakeEngine) Has(context.Context, string) (bool, error) { return !e.empty, nil }

func (fakeEngine) Close() error { return nil }

// goodHost has everything.
func goodHost(t *testing.T) Host {
	t.Helper()

	state := t.TempDir()
	program := filepath.Join(state, "agent")
	elftest.Write(t, program, "arm64")
	return Host{
		getenv: func(name string) string {
			return map[string]string{"TERM": "xterm", "LANG": "fr_FR.UTF-8", "XDG_STATE_HOME": state}[name]
		},
		programs: linuxbin.Finder{Own: []string{program}},
		readAptConfig: func(context.Context, string) (*aptconfig.Config, error) {
			return new(aptconfig.Config), nil
		},
		connectEngine: func(context.Context) (Engine, error) { return fakeEngine{}, nil },
		freeSpace:     func(string) (uint64, bool) { return 20 << 30, true },
		terminalSize:  func() (int, int, bool) { return 80, 24, true },
	}
}

// Whatever lacks is named, with one line that helps; the rest is not touched by it.
func TestHealthNamesWhatLacks(t *testing.T) {
	for name, worsen := range map[string]func(h *Host){
		"container engine": func(h *Host) {
			h.connectEngine = func(context.Context) (Engine, error) { return nil, docker.ErrPermission }
		},
		"terminal": func(h *Host) { h.terminalSize = func() (int, int, bool) { return 50, 24, true } },
		"disk":     func(h *Host) { h.freeSpace = func(string) (uint64, bool) { return 5 << 20, true } },
		"agent":    func(h *Host) { h.programs.Own = []string{"/no/such/program"} },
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
	program := h.programs.Own[0]
	h.getenv = func(name string) string { return map[string]string{"TERM": "linux", "XDG_STATE_HOME": program}[name] }

	needs := Check(t.Context(), h)
	if needs[0].Fine() || !strings.Contains(needs[0].Problem.String(), "ASCII") || needs[4].Fine() ||
		!strings.Contains(needs[4].Fix.String(), "XDG_STATE_HOME") {
		t.Errorf("a plain terminal, a folder that is none: %+v", needs)
	}
}

func TestWhatAContainerFindsIsReported(t *testing.T) {
	const broker, packages, agent = 2, 3, 5
	failed := errors.New("it failed")
	for _, c := range []struct {
		engine fakeEngine
		check  int
		fine   bool
		want   string
	}{
		{fakeEngine{apart: "a firewall"}, broker, true, "beside the machines: a firewall"},
		{fakeEngine{agent: failed}, broker, true, "not tested"},
		{fakeEngine{agent: failed}, agent, false, "it failed"},
		{fakeEngine{mirrors: failed}, packages, false, "it failed"},
		{fakeEngine{empty: true}, packages, true, "will be pulled"},
		{fakeEngine{empty: true, registry: failed}, packages, false, "it failed"},
		{fakeEngine{empty: true, registry: errors.ErrUnsupported}, packages, true, "not tested"},
	} {
		h := goodHost(t)
		h.connectEngine = func(context.Context) (Engine, error) { return c.engine, nil }
		n := Check(t.Context(), h)[c.check]
		if n.Fine() != c.fine || !strings.Contains(n.Found.String()+n.Problem.String(), c.want) {
			t.Errorf("%+v: %+v", c, n)
		}
	}
}

func TestMirrorsAreTriedWithoutAnImage(t *testing.T) {
	for _, answers := range []bool{true, false} {
		h := goodHost(t)
		h.readAptConfig = func(context.Context, string) (*aptconfig.Config, error) {
			return &aptconfig.Config{Release: "debian"}, nil
		}
		h.isOnline = func(context.Context, []string) bool { return answers }

		if n := h.checkPackages(t.Context(), fakeEngine{empty: true}); n.Fine() != answers {
			t.Errorf("a mirror answers: %v; %+v", answers, n)
		}
	}
}

func TestAKitNeedsNoMirror(t *testing.T) {
	h := goodHost(t)
	h.HasKit = true

	n := h.checkPackages(t.Context(), fakeEngine{mirrors: docker.ErrUnreachable})
	if !n.Fine() || !strings.Contains(n.Found.String(), "no package mirror responds") {
		t.Errorf("%+v", n)
	}
}

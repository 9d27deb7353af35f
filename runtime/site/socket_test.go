package site

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
)

// deep gives deployments a folder whose path is too long for a socket.
func deep(t *testing.T, o Options) Options {
	t.Helper()
	o.Root = filepath.Join(t.TempDir(), strings.Repeat("deep", 30), "sites")
	return o
}

// opened opens a deployment, of which only the broker and the manager run.
func (o Options) opened(t *testing.T) *Site {
	t.Helper()
	s, err := Open(soon(t), o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestStateFoldersAreApart(t *testing.T) { // one application, two users or XDG_STATE_HOME
	o := deep(t, ground(t, "hello"))
	other := o
	other.Root = filepath.Join(filepath.Dir(o.Root), "others")
	first, second := o.opened(t), other.opened(t)
	if first.Domain == second.Domain {
		t.Errorf("both label containers and queues %s", first.Domain)
	}
	t.Setenv("TMPDIR", t.TempDir()) // another terminal
	for _, s := range []*Site{first, second} {
		down := make(chan error, 1)
		go func() { down <- s.downWhenAsked(soon(t)) }()
		if st, err := ReadStatus(soon(t), s.Current()); err != nil || !st.Running || st.Domain != s.Domain {
			t.Errorf("the status is of %q, running: %t, %v", st.Domain, st.Running, err)
		}
		at, err := s.socket()
		if _, there := os.Stat(at); err != nil || there != nil {
			t.Error(err, there)
		}
		if _, err := Down(soon(t), filepath.Dir(s.Dir), s.Source, slog.New(slog.DiscardHandler), func(string) {}); err != nil {
			t.Error(err)
		}
		if err := <-down; err != nil {
			t.Error(err)
		}
		if _, err := os.Stat(filepath.Dir(at)); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the folder of the socket stays: %v", err)
		}
	}
}

func TestUpOfEarlierVersionIsFound(t *testing.T) { // it listens at a socket that several state folders share
	t.Parallel()
	o := deep(t, ground(t, "hello"))
	s := o.opened(t)
	defer func() { _ = s.Leave(soon(t)) }()
	s.closeServer()
	var err error
	if s.server, err = api.Listen(s.sharedSocket(), s.routes()); err != nil {
		t.Fatal(err)
	}
	if st, err := ReadStatus(soon(t), s.Current()); err != nil || !st.Running {
		t.Errorf("the status is of %q, running: %t, %v", st.Domain, st.Running, err)
	}
	other := s.Current()
	other.Dir = t.TempDir() + strings.Repeat("/deep", 30)
	if err := os.MkdirAll(other.Dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(other.path(lockFile), []byte("1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := other.ask(soon(t), postDown, nil, nil); !errors.Is(err, api.ErrNobody) {
		t.Errorf("the up of another state folder is asked to end: %v", err)
	}
}

func TestRoutesAreInTheReference(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference", "api.md"))
	if err != nil {
		t.Fatal(err)
	}
	routes := new(Site).ownRoutes().Names()
	for _, route := range routes {
		if !strings.Contains(string(page), "| `"+route+"` |") {
			t.Errorf("%s is missing", route)
		}
	}
	if rows := strings.Count(string(page), "\n| `"); rows != len(routes) {
		t.Errorf("%d routes, %d rows", len(routes), rows)
	}
}

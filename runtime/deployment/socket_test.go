//go:build unported

package deployment

import (
	"errors"
	"log/slog"
	"net"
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

func TestStateFoldersAreApart(t *testing.T) { // one application, two users or XDG_STATE_HOME
	o := deep(t, ground(t, "hello"))
	other := o
	other.Root = filepath.Join(filepath.Dir(o.Root), "others")
	first, second := o.opened(t), other.opened(t)
	if first.Domain == second.Domain {
		t.Errorf("both label containers and queues %s", first.Domain)
	}
	t.Setenv("TMPDIR", t.TempDir()) // another terminal
	for _, s := range []*Running{first, second} {
		down := make(chan error, 1)
		go func() { down <- s.downWhenAsked(soon(t)) }()
		if st, err := ReadStatus(soon(t), s.Current()); err != nil || !st.Running || st.Domain != s.Domain {
			t.Errorf("the status is of %q, running: %t, %v", st.Domain, st.Running, err)
		}
		at, err := s.Socket()
		if _, there := os.Stat(at); err != nil || there != nil {
			t.Error(err, there)
		}
		if _, err := s.OnHost().Down(soon(t), s.Source, slog.New(slog.DiscardHandler), func(string) {}); err != nil {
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
	s.closeListener()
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
	if err := other.ask(soon(t), postDown, nil, nil); !errors.Is(err, api.ErrNoManager) {
		t.Errorf("the up of another state folder is asked to end: %v", err)
	}
}

func TestRoutesAreInTheReference(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference", "api.md"))
	if err != nil {
		t.Fatal(err)
	}
	routes := new(Running).ownRoutes().Names()
	for _, route := range routes {
		if !strings.Contains(string(page), "| `"+route+"` |") {
			t.Errorf("%s is missing", route)
		}
	}
	if rows := strings.Count(string(page), "\n| `"); rows != len(routes) {
		t.Errorf("%d routes, %d rows", len(routes), rows)
	}
}

func TestDeletedSocketIsMadeAgain(t *testing.T) {
	t.Parallel()
	for _, o := range []Options{ground(t, "hello"), deep(t, ground(t, "hello"))} {
		f, leave, err := Serve(soon(t), o)
		if err != nil {
			t.Fatal(err)
		}
		st, err := ReadStatus(soon(t), f)
		if err = errors.Join(err, os.Remove(st.Socket)); err != nil {
			t.Error(err)
		}
		if _, err := Externals(soon(t), f); err != nil {
			t.Errorf("a request without the socket: %v", err)
		}
		if err := leave(); err != nil {
			t.Error(err)
		}
	}
}

func TestRefusalsOfTheManager(t *testing.T) {
	t.Parallel()
	s := ground(t, "hello").opened(t)
	defer func() { _ = s.Leave(soon(t)) }()
	f := s.Current()
	if err := f.ask(soon(t), postJoin, joinQuery{"."}, nil); err == nil || !strings.Contains(err.Error(), "absolute path") {
		t.Errorf("a relative folder: %v", err)
	}
	other := UpdateQuery{Digest: "0123456789abcdef"}
	if err := f.ask(soon(t), postApply, other, nil); err == nil || !strings.Contains(err.Error(), api.ErrOtherPlan.Error()) {
		t.Errorf("the error line for another digest: %v", err)
	}
	if err := Update(soon(t), f, other, func(api.Plan) {}, func(string) {}); !errors.Is(err, api.ErrOtherPlan) {
		t.Errorf("another digest: %v", err)
	}
}

func TestPlanOfADeploymentThatDisappears(t *testing.T) {
	t.Parallel()
	o := ground(t, "hello")
	f := recorded(t, o.Root, "Hello", o.Source)
	manager, err := net.Listen("unix", filepath.Join(t.TempDir(), "s")) // one that ends when it is asked
	if err != nil {
		t.Fatal(err)
	}
	defer manager.Close()
	err = os.Symlink(manager.Addr().String(), f.path(socketName))
	if err = errors.Join(err, os.WriteFile(f.path(socketFile), []byte(manager.Addr().String()), 0o600)); err != nil {
		t.Fatal(err)
	}
	go func() {
		if conn, err := manager.Accept(); err == nil {
			_ = errors.Join(f.remove(), conn.Close())
		}
	}()
	if p, err := ReadPlan(soon(t), o); err != nil || !p.New {
		t.Errorf("the plan is %+v, %v", p, err)
	}
	if _, err := ReadStatus(soon(t), f); !errors.Is(err, api.ErrNoDeployment) || !f.Vanished(soon(t), err) {
		t.Errorf("without its lock: %v", err)
	}
}

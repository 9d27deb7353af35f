package server

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
)

var soon = deploymenttest.Context

// deep gives the deployment a folder whose path is too long for a socket.
func (d *served) deep() *served {
	d.Options.Root = filepath.Join(d.t.TempDir(), strings.Repeat("deep", 30), "sites")
	return d
}

// listen starts the manager with its socket.
func (d *served) listen() *served {
	d.Options.Listen = Program{Version: "test"}.Listen
	d.Open()
	return d
}

// client returns a client of a new gateway.
func (d *served) client() *client.Client {
	c, disconnect := d.gateway().Connect()
	d.t.Cleanup(func() { _ = disconnect() })
	return c
}

// replaceManager ends the manager, and returns a socket at which clients expect it.
func (d *served) replaceManager() net.Listener {
	d.Close()
	at, err := d.Current().MakeSocket()
	d.Must(err)
	l, err := net.Listen("unix", at)
	d.Must(err)
	d.t.Cleanup(func() { _ = errors.Join(l.Close(), os.RemoveAll(filepath.Dir(at))) })

	return l
}

func TestStateFoldersAreApart(t *testing.T) { // one application, two users or XDG_STATE_HOME
	first := prepare(t, onThisHost).deep()
	second := prepare(t, onThisHost)
	second.Options.Source = first.Options.Source
	second.Options.Root = filepath.Join(filepath.Dir(first.Options.Root), "others")

	if first.listen().Domain == second.listen().Domain {
		t.Errorf("both label containers and queues %s", first.Domain)
	}

	t.Setenv("TMPDIR", t.TempDir()) // another terminal

	for _, d := range []*served{first, second} {
		ended := d.manage()

		if st, err := d.client().Status(soon(t)); err != nil || !st.Running || st.Domain != d.Domain {
			t.Errorf("the status is of %q, running: %t, %v", st.Domain, st.Running, err)
		}

		at, err := d.Current().Socket()
		if _, there := os.Stat(at); err != nil || there != nil {
			t.Error(err, there)
		}

		_, err = d.Host().Down(soon(t), d.Source, slog.New(slog.DiscardHandler), func(api.Report) {})
		d.Must(err)
		ended()
		if _, err := os.Stat(filepath.Dir(at)); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the folder of the socket stays: %v", err)
		}
	}
}

func TestUpOfEarlierVersionIsFound(t *testing.T) { // it listens at a socket that several state folders share
	t.Parallel()

	d := prepare(t, onThisHost).deep()
	d.Open()
	shared := filepath.Join(os.TempDir(), fmt.Sprintf("roboconf-%d", os.Getuid()), d.Domain+".sock")
	l, err := listenUnix(shared, Handler(d.Running, "test"))
	d.Must(err)
	defer l.Close()

	if st, err := d.client().Status(soon(t)); err != nil || !st.Running {
		t.Errorf("the status is of %q, running: %t, %v", st.Domain, st.Running, err)
	}

	other := d.Current()
	other.Dir = t.TempDir() + strings.Repeat("/deep", 30)
	d.Must(os.MkdirAll(other.Dir, 0o700))
	d.Must(os.WriteFile(filepath.Join(other.Dir, "lock"), []byte("1\n"), 0o600))
	if _, err := client.List(soon(t), other.Manager(), api.PostDown, api.None{}); !errors.Is(err, api.ErrNoManager) {
		t.Errorf("the up of another state folder is asked to end: %v", err)
	}
}

func TestDeletedSocketIsMadeAgain(t *testing.T) {
	t.Parallel()

	for _, d := range []*served{prepare(t, onThisHost), prepare(t, onThisHost).deep()} {
		_, leave, err := Program{}.Serve(soon(t), d.Options)
		d.Must(err)

		st, err := d.client().Status(soon(t))
		if err = errors.Join(err, os.Remove(st.Socket)); err != nil {
			t.Error(err)
		}

		if _, err := client.Get(soon(t), d.client(), api.GetExternals, api.None{}); err != nil {
			t.Errorf("a request without the socket: %v", err)
		}

		d.Must(leave())
	}
}

func TestRefusalsOfTheManager(t *testing.T) {
	t.Parallel()

	c := prepare(t, onThisHost).listen().Current().Manager()
	err := client.Post(soon(t), c, api.PostApplication, api.JoinRequest{Source: "."})
	if err == nil || !strings.Contains(err.Error(), "absolute path") {
		t.Errorf("a relative folder: %v", err)
	}

	_, err = c.Apply(soon(t), api.ApplyRequest{Approval: api.Approval{Digest: "0123456789abcdef"}}, func(i18n.Text) {})
	if !errors.Is(err, api.ErrOtherPlan) || !strings.Contains(err.Error(), api.ErrOtherPlan.Error()) {
		t.Errorf("another digest: %v", err)
	}
}

func TestPlanOfADeploymentThatDisappears(t *testing.T) {
	t.Parallel()

	d := prepare(t, onThisHost).listen()
	f, err := d.Host().Find(d.Source)
	d.Must(err)

	manager := d.replaceManager() // one that ends when it is asked
	go func() {
		if conn, err := manager.Accept(); err == nil {
			_ = errors.Join(os.RemoveAll(f.Dir), conn.Close())
		}
	}()

	if p, err := client.Get(soon(t), d.client(), api.GetPlan, api.PlanQuery{}); err != nil || !p.New {
		t.Errorf("the plan is %+v, %v", p, err)
	}

	if _, err := readStatus(soon(t), f, api.None{}); !errors.Is(err, api.ErrNoDeployment) || !f.Vanished(soon(t), err) {
		t.Errorf("without its lock: %v", err)
	}
}

func TestDownAsksTheManager(t *testing.T) { // by the name of the application, twice
	t.Parallel()

	d := running(t)
	ended := d.manage()
	_, err := d.Host().Down(soon(t), "shop", d.Options.Log, func(r api.Report) { t.Log(r.Text) })
	d.Must(err)
	ended()

	_, err = d.Host().Down(soon(t), d.Source, d.Options.Log, func(api.Report) {})
	if left := d.Infra.Left(); !errors.Is(err, api.ErrNoDeployment) || len(left) > 0 {
		t.Errorf("a second time: %v; %q are left", err, left)
	}
}

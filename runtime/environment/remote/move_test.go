package remote

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/target"
)

// fakeServer answers like a gateway whose plans have the digest d1.
type fakeServer struct {
	Machine
	identity, id string
	left         []target.Leftover
	deployed     bool
}

func (s *fakeServer) Left(context.Context) (string, []target.Leftover, error) {
	return s.id, s.left, nil
}

func (s *fakeServer) send(_ context.Context, request client.Request, take client.Take) error {
	p := api.Plan{New: !s.deployed, Digest: "d1"}
	switch q := request.Parameters.(type) {
	case *api.PlanQuery:
		return sendValue(p, take)
	case *api.ApplyRequest:
		if err := errors.Join(p.Is(q.Digest), p.Is(q.Shown)); err != nil {
			return err
		}
		s.deployed = true
		return sendValue(api.ApplyPart{Release: 1}, take)
	case *api.RemovalRequest:
		s.deployed = false
		if p.New {
			return api.ErrNoDeployment
		}
	}

	return nil
}

// clone is a folder from which an application was pushed to the server first.
type clone struct {
	*testing.T
	*Application
	first *fakeServer
}

func newClone(t *testing.T, id string) clone {
	c := clone{t, &Application{name: "shop", conn: &Connection{&sshRunner{}}}, &fakeServer{identity: "a", id: id}}
	c.env.Name = "prod"
	c.Last = LastServerOf(t.TempDir(), ".", "prod")
	c.Progress = func(i18n.Text) {}
	c.push(c.first, api.Approval{}, nil)

	return c
}

func (c clone) at(s *fakeServer) *client.Client {
	c.state.Identity = s.identity
	if c.first.id != "" {
		c.Machine = s
	}
	return &client.Client{Transport: c.guardMoves(s.send)}
}

func (c clone) expect(err, want error) {
	c.Helper()
	if !errors.Is(err, want) {
		c.Fatalf("got %v, want %v", err, want)
	}
}

func (c clone) plan(s *fakeServer) api.Plan {
	p, err := client.Get(c.Context(), c.at(s), api.GetPlan, api.PlanQuery{})
	c.expect(err, nil)
	return p
}

func (c clone) push(s *fakeServer, a api.Approval, want error) {
	c.Helper()
	a.Shown = c.plan(s).Digest
	_, err := c.at(s).Manage(c.Context(), api.ManagerRequest{Approval: a}, c.Progress)
	c.expect(err, want)
	_, err = client.List(c.Context(), c.at(s), api.PostApply, api.ApplyRequest{Approval: a})
	c.expect(err, want)
}

func (c clone) destroy(s *fakeServer, want error) {
	c.Helper()
	_, err := c.at(s).Remove(c.Context(), api.RemovalRequest{}, c.Progress)
	c.expect(err, want)
}

func TestAnotherServerNeedsConsent(t *testing.T) {
	for _, id := range []string{"", "i-1"} {
		c := newClone(t, id)
		other := &fakeServer{identity: "b"}
		c.push(other, api.Approval{}, api.ErrConfirm)
		c.push(other, api.Approval{Upgrade: true}, api.ErrLosesData)
		c.push(other, api.Approval{Digest: "d1"}, api.ErrOtherPlan)
		c.destroy(other, api.ErrRefused)

		p := c.plan(other)
		c.expect(checkLoss(p, api.Approval{}, "prod"), nil)
		c.expect(checkLoss(p, api.Approval{}, "yes"), api.ErrWrongName)
		c.push(other, api.Approval{Digest: p.Digest}, nil)
		c.env.Manager, _ = environment.ParseHost("ssh://first:22")
		c.destroy(c.first, nil) // the data are on the other one now
		c.push(c.first, api.Approval{}, api.ErrConfirm)
	}
}

func TestAnotherNameNeedsConsent(t *testing.T) {
	c := newClone(t, "")
	c.name = "store"
	c.push(&fakeServer{identity: "a"}, api.Approval{}, api.ErrConfirm)
}

func TestNewCloneLearnsTheServerFromAPlan(t *testing.T) {
	c := newClone(t, "")
	c.expect(c.Last.remove(), nil)
	c.plan(c.first)
	c.push(&fakeServer{identity: "b"}, api.Approval{}, api.ErrConfirm)
}

func TestPushesThatNeedNoConsent(t *testing.T) {
	for name, before := range map[string]func(clone, *fakeServer){
		"it has the deployment":      func(_ clone, s *fakeServer) { s.deployed = true },
		"destroyed":                  func(c clone, _ *fakeServer) { c.destroy(c.first, nil) },
		"destroyed by another clone": func(_ clone, s *fakeServer) { s.identity = "a" },
		"powered off": func(_ clone, s *fakeServer) {
			s.identity = ""
			s.id = "i-1"
		},
		"only the volume is left": func(c clone, s *fakeServer) {
			s.left = []target.Leftover{{Kept: true}}
			q := api.ManagerRequest{Approval: api.Approval{Shown: c.plan(s).Digest}}
			_, err := c.at(s).Manage(c.Context(), q, c.Progress)
			c.expect(err, nil)
			s.id = "i-2"
			s.left = nil
		},
		"restored": func(c clone, s *fakeServer) {
			c.Restores = true
			c.expect(c.plan(s).Is("d1"), nil)
			_, err := client.List(c.Context(), c.at(s), api.PostBackupRestore, api.DataRestoreRequest{})
			c.expect(err, nil)
			c.Restores = false
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newClone(t, "i-1")
			s := &fakeServer{identity: "b"}
			before(c, s)
			c.push(s, api.Approval{Upgrade: true}, nil)
		})
	}
}

func TestRemovedLineIsRefused(t *testing.T) {
	c := newClone(t, "")
	c.expect(c.Last.Check(c.env), api.ErrRefused)
	c.expect(os.WriteFile(string(c.Last), []byte(`{"version": 2}`), 0o600), nil)
	if err := c.Last.Check(c.env); err == nil || !strings.Contains(err.Error(), "newer") {
		t.Error(err)
	}

	c.expect(c.Last.remove(), nil)
	c.expect(c.Last.Check(c.env), nil)
}

func TestAddedLineIsRefused(t *testing.T) {
	c := newClone(t, "")
	for name, blockers := range map[string]int{"prod": 1, "staging": 0} {
		c.survey = &serverSurvey{engine: engineAnswers, lease: `{"App":"shop","Origin":{"Environment":"` + name + `"}}`}
		if r, err := c.reviewHost(t.Context()); err != nil || len(r.Blockers) != blockers {
			t.Errorf("%s: %v, %v", name, r.Blockers, err)
		}
	}
}

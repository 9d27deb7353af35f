package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan/deployed"
)

// For any sequence of views, applying the differences gives the last one.
func TestStateChanges(t *testing.T) {
	t.Parallel()

	chance := seed.Rand(t)
	types := []*model.Component{{Name: "VM"}, {Name: "Web"}}
	graphs := []*model.Graph{nil, model.NewGraph(types[:1], nil), model.NewGraph(types, nil)}
	var last, copied api.View
	for version := range uint64(300) {
		now := last
		now.Revision = version + 1
		switch chance.IntN(6) {
		case 0:
			now.App = api.App{Summary: manager.Summary{Name: "shop"}, Graph: graphs[chance.IntN(3)]}
			if now.App.Graph == nil {
				now.App.Name = ""
			}
		case 1:
			now.Faults = []api.Fault{{Fault: "kill /vm", Since: time.Unix(int64(version), 0).UTC()}}
		case 2:
			now.Faults = nil
		case 3:
			now.App.Statuses = append(slices.Clone(now.App.Statuses), manager.Status{Path: fmt.Sprint("/vm", version)})
		default:
			now.App.Statuses = slices.Clone(now.App.Statuses)
			for i := range now.App.Statuses {
				if chance.IntN(3) == 0 {
					now.App.Statuses[i] = anyStatus(chance, now.App.Statuses[i].Path)
				}
			}
		}

		text, err := json.Marshal(api.Update{Event: feed.Event{Rev: now.Revision}, State: new(now.Since(last))})
		if err != nil {
			t.Fatal(err)
		}

		var sent api.Update
		if err := json.Unmarshal(text, &sent); err != nil {
			t.Fatal(err)
		}

		copied = copied.After(sent)
		if !equalViews(copied, now) || copied.Revision != now.Revision {
			t.Fatalf("after %s:\n%+v\nwant\n%+v", text, copied, now)
		}

		last = now
	}
}

func anyStatus(chance *rand.Rand, path string) manager.Status {
	s := manager.Status{Path: path, Component: "VM", Machine: true, Since: time.Unix(chance.Int64N(1e9), 5).UTC()}
	s.State = lifecycle.States()[chance.IntN(len(lifecycle.States()))]

	if chance.IntN(2) == 0 {
		vars := []model.Variable{{Name: "DB.ip", Value: model.Text("10.0.0.1")}}
		s.Imports = []message.Import{{Prefix: "DB", Path: "/db", Vars: vars}}
		s.Failure = &lifecycle.Failure{Operation: "start", Message: "no license", ExitCode: 3}
	}

	return s
}

// equalViews compares models in the form of the store, which has all that a manager uses, and the rest as JSON.
func equalViews(a, b api.View) bool {
	text := func(v api.View) string {
		d := model.Descriptor{Name: v.App.Name, Description: v.App.Description, Exports: v.App.Exports}
		d.ExportsPrefix = v.App.ExportsPrefix

		template := &model.Application{Descriptor: d, Graph: v.App.Graph, Instances: v.App.Instances}
		stored, err := manager.EncodeEvent(manager.Do{Op: manager.Create{Template: template, Recipes: v.App.Recipes}})
		rest, other := json.Marshal([]any{v.App.Statuses, v.Faults, v.App.Automation, v.App.Template})
		if err := errors.Join(err, other); err != nil {
			panic(err)
		}

		return string(stored) + strings.ReplaceAll(string(rest), "null", "[]")
	}

	return text(a) == text(b)
}

// withClient runs a test in virtual time, with a sample that is started and a client of its manager.
func withClient(t *testing.T, sample string, test func(*testing.T, *fixture.Deployment, *client.Client)) {
	fixture.Run(t, func(t *testing.T) {
		d := fixture.New(t, deploymenttest.Sample(t, sample))
		d.Up()
		near, far := net.Pipe()
		defer near.Close()

		go serveHTTP2(far, Handler(d.Running, "test"))
		test(t, d, &client.Client{Transport: client.Over(near)})
	})
}

// Another program sees what the manager knows: model, imports, values, faults.
func TestWatch(t *testing.T) { withClient(t, "lamp", testWatch) }

func testWatch(t *testing.T, d *fixture.Deployment, c *client.Client) {
	ctx, cancel := context.WithCancel(deploymenttest.Context(t))
	defer cancel()

	views := make(chan api.View)
	go func() {
		defer close(views)
		_ = c.Watch(ctx, func(v api.View) error {
			views <- v
			return nil
		}) // until ctx ends
	}()

	awaitCopy := func() {
		t.Helper()

		for seen := range views {
			app, _ := d.Manager().App(d.Name)
			text := &model.Application{Graph: app.Graph, Instances: app.Instances, Scripts: app.Automation.Scripts}
			text.Descriptor = deployed.Have(app).Descriptor
			if equalViews(seen, api.View{App: app, Faults: d.Faults()}) && !deployed.IsBehind(seen.App, text) {
				return
			}
		}

		t.Fatal("the client has no equal copy")
	}

	awaitCopy()
	more := &model.Instance{Name: "more", Component: "VM", Data: map[string]string{"size": "large"}} // it has no words
	for _, op := range []manager.Op{
		manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped},
		manager.Add{Instance: more},
		manager.Describe{Description: "another text"},
	} {
		d.Must(c.Operate(ctx, op))
	}

	app, _ := d.Manager().App(d.Name)
	if i := model.Find(app.Instances, "/more"); i == nil || i.Component != "VM" || i.Data["size"] != "large" ||
		app.Description != "another text" {
		t.Errorf("the operations were not executed: %+v %q", i, app.Description)
	}

	awaitCopy()
	cancel()

	for range views {
	}

	d.Remove()
}

// Clients connect while instances change. History, first state and events fit together for each of them.
func TestStreamHasNoGapAndNoDouble(t *testing.T) {
	withClient(t, "lamp", testStreamHasNoGapAndNoDouble)
}

func testStreamHasNoGapAndNoDouble(t *testing.T, d *fixture.Deployment, c *client.Client) {
	ctx := deploymenttest.Context(t)
	chance := seed.Rand(t)
	const last = "the last text"
	var work sync.WaitGroup
	for range 3 {
		for _, op := range []manager.Op{manager.StopAll{}, manager.DeployAndStart{}} {
			before := chance.IntN(4)
			for i := range 4 {
				if i == before {
					d.Send(op)
				}

				delay := time.Duration(chance.IntN(2)*chance.IntN(3000)) * time.Millisecond
				work.Go(func() {
					time.Sleep(delay)

					r := replay{states: map[string]string{}, at: map[uint64]map[string]string{}}
					q := api.EventQuery{State: true, History: 100_000, Each: true}
					err := client.Follow(ctx, c, api.GetEvents, q, func(u api.Update) error {
						if err := r.take(u); err != nil || r.view.App.Description != last {
							return err
						}
						return io.EOF
					})

					if !errors.Is(err, io.EOF) {
						t.Error(err)
					}
				})
			}

			if op == (manager.StopAll{}) {
				d.Reach(lifecycle.DeployedStopped, "/back/mysql")
			}
		}

		d.Reach(lifecycle.DeployedStarted)
	}

	synctest.Wait()
	d.Send(manager.Describe{Description: last})
	work.Wait()
}

// replay computes the states of instances from the history and the events, and compares them with each state.
type replay struct {
	view     api.View
	revision uint64
	states   map[string]string            // by path
	at       map[uint64]map[string]string // the states at each revision
}

func (r *replay) take(u api.Update) error {
	switch u.What {
	case api.HistoryUpdate:
		for _, record := range u.History {
			if record.Kind == "change" {
				r.states[record.Instance] = record.To
			}
		}

	case api.StateUpdate:
		r.view = r.view.After(u)
		states := map[string]string{}
		for _, st := range r.view.App.Statuses {
			states[st.Path] = st.State.String()
		}

		if !maps.Equal(states, r.at[u.Rev]) {
			return fmt.Errorf("the state at %d is %v, but events up to %d say %v",
				u.Rev, states, r.revision, r.at[u.Rev])
		}

		return nil

	case feed.Changed:
		if u.Path == "" { // of the application
			break
		}
		if r.states[u.Path] != u.From.String() {
			return fmt.Errorf("%s is %s, but changes from %s", u.Path, r.states[u.Path], u.From)
		}
		r.states[u.Path] = u.To.String()
	}

	if u.What != api.HistoryUpdate && u.Rev != r.revision+1 {
		return fmt.Errorf("revision %d follows %d", u.Rev, r.revision)
	}

	r.revision = u.Rev
	r.at[u.Rev] = maps.Clone(r.states)
	return nil
}

// A client that is too slow for events loses some, and still gets the present state.
func TestSlowReaderKeepsTheState(t *testing.T) { withClient(t, "hello", testSlowReaderKeepsTheState) }

func testSlowReaderKeepsTheState(t *testing.T, d *fixture.Deployment, _ *client.Client) {
	var v api.View
	ctx := deploymenttest.Context(t)
	err := managedApp{Running: d.Running}.sendEvents(ctx, api.EventQuery{State: true}, func(u api.Update) error {
		if v.Revision == 0 {
			for range feed.Ring + 1 {
				d.Feed().Publish(feed.Event{What: feed.Said})
			}
			d.Send(manager.Describe{Description: "later"})
		}

		v = v.After(u)
		if v.App.Description == "later" {
			return io.EOF
		}

		return nil
	})

	if v.App.Description != "later" {
		t.Errorf("the stream ends with %v before the state has changed", err)
	}
}

// A plan reports a revision at which the state has its result.
func TestApplyReportsItsRevision(t *testing.T) { withClient(t, "lamp", testApplyReportsItsRevision) }

func testApplyReportsItsRevision(t *testing.T, d *fixture.Deployment, c *client.Client) {
	ctx := deploymenttest.Context(t)
	before := d.Feed().Revision()
	d.Set("/back/mysql", lifecycle.DeployedStopped)
	revision, err := c.Apply(ctx, api.ApplyRequest{Revision: true, Started: true}, func(i18n.Text) {})
	d.Must(err)

	v, err := c.View(ctx)
	if err != nil || revision <= before || v.Revision < revision {
		t.Errorf("from revision %d to %d; the state has %d, %v", before, revision, v.Revision, err)
	}
}

func TestStreamParameters(t *testing.T) { withClient(t, "hello", testStreamParameters) }

func testStreamParameters(t *testing.T, _ *fixture.Deployment, c *client.Client) {
	for _, q := range []api.EventQuery{
		{State: true, Since: 1}, {Output: true}, {Machines: true}, {History: 1}, {State: true, History: -1},
	} {
		if _, err := client.List(t.Context(), c, api.GetEvents, q); !errors.Is(err, api.ErrBadRequest) {
			t.Errorf("%+v: %v", q, err)
		}
	}
}

// Without a manager, a gateway sends the stored history and state once.
func TestStoredStateComesOnce(t *testing.T) { withClient(t, "hello", testStoredStateComesOnce) }

func testStoredStateComesOnce(t *testing.T, d *fixture.Deployment, _ *client.Client) {
	d.Close()
	c, disconnect := (&Gateway{Program: Program{Options: d.Options}, Reference: d.Options.Source}).Connect()
	defer disconnect()

	all, err := client.List(t.Context(), c, api.GetEvents, api.EventQuery{State: true, History: 3, Output: true})
	if err != nil || len(all) != 2 || len(all[0].History) != 3 || len(api.View{}.After(all[1]).App.Statuses) == 0 {
		t.Errorf("%+v, %v", all, err)
	}

	if _, err := client.List(t.Context(), c, api.GetEvents, api.EventQuery{}); !errors.Is(err, api.ErrNoManager) {
		t.Errorf("events without a manager: %v", err)
	}
}

// What commands and terminal request arrives as it was meant.
func TestOperationsAsJSON(t *testing.T) {
	child := &model.Instance{Name: "db", Component: "DB", Overrides: []model.Override{{Name: "port", Value: "1"}}}
	for _, op := range []manager.Op{
		manager.Add{
			Parent:   "/a",
			Instance: &model.Instance{Name: "b", Component: "VM", Children: []*model.Instance{child}},
		},
		manager.RunCommand{Command: "grow", By: "ada", Given: map[string]string{"a": "b, c with d"}},
		manager.Request{Path: "/my  vm/all", State: lifecycle.DeployedStopped},
		manager.Bind{Prefix: "Lamp", Apps: []string{"one to two", "three"}},
		manager.Bind{Prefix: "Lamp", Apps: []string{}},
		manager.Raise{Event: "busy", Path: "/vm at home"},
	} {
		var sent api.OperationRequest
		q, err := api.RequestFor(op)
		text, _ := json.Marshal(q)
		err = errors.Join(err, json.Unmarshal(text, &sent))

		if bind, ok := op.(manager.Bind); ok && len(bind.Apps) == 0 {
			op = manager.Bind{Prefix: bind.Prefix}
		}

		if got, other := sent.Op(); err != nil || !reflect.DeepEqual(got, op) {
			t.Errorf("%+v as %s is %+v: %v, %v", op, text, got, err, other)
		}
	}

	for _, q := range []api.OperationRequest{
		{Add: &api.Addition{}},
		{Operation: "resync", Execute: &api.Execution{}},
		{Add: &api.Addition{Instance: &model.Instance{Children: []*model.Instance{nil}}}},
	} {
		if op, err := q.Op(); err == nil {
			t.Errorf("%+v is taken as %+v", q, op)
		}
	}
}

// Of twenty clients one is stopped: the others get all events in order, and nobody waits.
func TestAStoppedClient(t *testing.T) {
	t.Parallel()

	d := fixture.New(t, deploymenttest.Sample(t, "hello"))
	d.Options.Listen = Program{Version: "test"}.Listen
	d.Open()

	c := d.Current().Manager()
	at, err := d.Current().Socket()
	d.Must(err)
	stopped, err := net.Dial("unix", at)
	d.Must(err)
	defer stopped.Close()

	_, err = io.WriteString(stopped, "GET /v1/events HTTP/1.1\r\nHost: roboconf\r\n\r\n") // it reads nothing
	d.Must(err)

	since := d.Feed().Revision()
	const clients, events = 19, 5000
	var work sync.WaitGroup
	for range clients {
		work.Go(func() {
			next := since + 1
			err := c.Events(deploymenttest.Context(t), api.EventQuery{Since: since, Each: true}, func(
				e feed.Event,
			) error {
				if e.Rev != next {
					return fmt.Errorf("revision %d instead of %d", e.Rev, next)
				}

				next++
				if next > since+events {
					return io.EOF
				}

				return nil
			})

			if !errors.Is(err, io.EOF) {
				t.Error(err)
			}
		})
	}

	for range events {
		d.Feed().Publish(feed.Event{What: feed.Said, Text: i18n.Raw(strings.Repeat("x", 500))})
	}

	work.Wait()
	d.Remove()
}

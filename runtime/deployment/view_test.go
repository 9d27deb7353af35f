//go:build unported

package deployment

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/seed"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/message"
)

// For any sequence of views, applying the differences gives the last one.
func TestViewParts(t *testing.T) {
	t.Parallel()
	chance := seed.Rand(t)
	graphs := []*model.Graph{nil, model.NewGraph([]*model.Component{{Name: "VM"}}, nil), model.NewGraph([]*model.Component{{Name: "VM"}, {Name: "Web"}}, nil)}
	var last, copied api.View
	for version := range uint64(300) {
		now := last
		now.App.Version = version + 1
		switch chance.IntN(6) {
		case 0:
			now.App = managerd.App{Summary: manager.Summary{Name: "shop"}, Version: version + 1, Graph: graphs[chance.IntN(3)]}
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
		part, err := now.Since(last)
		if err != nil {
			t.Fatal(err)
		}
		text, err := json.Marshal(part)
		if err != nil {
			t.Fatal(err)
		}
		var sent api.ViewPart
		if err := json.Unmarshal(text, &sent); err != nil {
			t.Fatal(err)
		}
		if copied, err = copied.With(sent); err != nil {
			t.Fatal(err)
		}
		if !equal(copied, now) {
			t.Fatalf("after %s:\n%+v\nwant\n%+v", text, copied, now)
		}
		last = now
	}
}

func anyStatus(chance *rand.Rand, path string) manager.Status {
	s := manager.Status{Path: path, Component: "VM", Machine: true, State: lifecycle.States()[chance.IntN(len(lifecycle.States()))], Since: time.Unix(chance.Int64N(1e9), 5).UTC()}
	if chance.IntN(2) == 0 {
		s.Imports = []message.Import{{Prefix: "DB", Path: "/db", Vars: []model.Variable{{Name: "DB.ip", Value: model.Value{Text: "10.0.0.1", Set: true}}}}}
		s.Failure = &lifecycle.Failure{Operation: "start", Message: "no license", ExitCode: 3}
	}
	return s
}

// equal compares what users see. Graphs have derived data, so only their types count.
func equal(a, b api.View) bool {
	types := func(g *model.Graph) (names []string) {
		if g != nil {
			for _, c := range g.Components() {
				names = append(names, c.Name)
			}
		}
		return names
	}
	same := slices.Equal(types(a.App.Graph), types(b.App.Graph)) && a.App.Name == b.App.Name && a.App.Version == b.App.Version
	x, err := json.Marshal([]any{a.App.Statuses, a.Faults}) // without the monotonic clock
	y, wrong := json.Marshal([]any{b.App.Statuses, b.Faults})
	return same && err == nil && wrong == nil && strings.ReplaceAll(string(x), "null", "[]") == strings.ReplaceAll(string(y), "null", "[]")
}

// Another program sees what the manager knows: model, imports, values, faults.
func TestWatch(t *testing.T) {
	t.Parallel()
	o := ground(t, "lamp")
	defer clean(t, o)
	s, _ := up(t, o)
	ctx, cancel := context.WithCancel(soon(t))
	defer cancel()
	var mu sync.Mutex
	var seen api.View
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = Watch(ctx, s.Current(), func(v api.View) error { // until ctx ends
			mu.Lock()
			defer mu.Unlock()
			seen = v
			return nil
		})
	}()
	same := func(app managerd.App) bool {
		mu.Lock()
		defer mu.Unlock()
		text, err := api.encodeApp(app)
		copied, wrong := api.encodeApp(seen.App)
		return err == nil && wrong == nil && string(text) == string(copied) &&
			equal(seen, api.View{App: app, Faults: s.Faults()}) && !seen.Behind(&model.Application{
			Descriptor: model.Descriptor{Name: app.Name, Description: app.Description, ExportsPrefix: app.ExportsPrefix, Exports: app.Exports}, Graph: app.Graph, Instances: app.Instances, Scripts: app.Automation.Scripts,
		})
	}
	events := s.observe(t)
	events.Await(t, "an equal copy", same)
	for _, op := range []manager.Op{
		manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped},
		manager.Add{Instance: &model.Instance{Name: "more", Component: "VM", Data: map[string]string{"size": "large"}}}, // it has no words
		manager.Describe{Description: "another text"},
	} {
		if err := Operate(ctx, s.Current(), op); err != nil {
			t.Fatal(err)
		}
	}
	app, _ := s.Manager().App(s.Name)
	if st, there := app.Status("/more"); !there || st.Component != "VM" || app.Description != "another text" {
		t.Errorf("the operations were not executed: %+v %q", st, app.Description)
	}
	events.Await(t, "an equal copy after the operations", same)
	cancel()
	<-ended
	if err := s.Down(soon(t), 10*time.Second, func(text string) { t.Log(text) }); err != nil {
		t.Fatal(err)
	}
}

// Of twenty clients one is stopped: the others get all events in order, and nobody waits.
func TestAStoppedClient(t *testing.T) {
	t.Parallel()
	o := ground(t, "hello")
	defer clean(t, o)
	s, _ := up(t, o)
	at, err := s.Socket()
	if err != nil {
		t.Fatal(err)
	}
	stopped, err := net.Dial("unix", at)
	if err == nil {
		_, err = io.WriteString(stopped, "GET /v1/events HTTP/1.1\r\nHost: roboconf\r\n\r\n") // it reads nothing
	}
	if err != nil {
		t.Fatal(err)
	}
	defer stopped.Close()
	since := s.Feed().Revision()
	const clients, events = 19, 5000
	enough := errors.New("enough")
	var work sync.WaitGroup
	for range clients {
		work.Go(func() {
			next := since + 1
			err := Follow(soon(t), s.Current(), since, true, func(e feed.Event) error {
				if e.Rev != next {
					return fmt.Errorf("revision %d instead of %d", e.Rev, next)
				}
				if next++; next > since+events {
					return enough
				}
				return nil
			})
			if err == nil || err.Error() != enough.Error() {
				t.Error(err)
			}
		})
	}
	begun := time.Now()
	for range events {
		s.Feed().Publish(feed.Event{What: feed.Said, Text: strings.Repeat("x", 500)})
	}
	t.Logf("published in %s", time.Since(begun))
	work.Wait()
	t.Logf("received by all in %s", time.Since(begun))
	if err := s.Down(soon(t), 10*time.Second, func(string) {}); err != nil {
		t.Fatal(err)
	}
	t.Logf("taken down in %s", time.Since(begun))
}

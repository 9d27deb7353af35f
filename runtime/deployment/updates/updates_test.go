package updates

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/manager"
)

func TestStampsHideNoChange(t *testing.T) {
	chance := seed.Rand(t)
	tracker := Tracker{}
	release := tracker.addStream()

	views := make([]api.View, 12)
	for i := range views {
		views[i].App.Name = []string{"shop", "blog"}[chance.IntN(2)]
		for k := range 3 + chance.IntN(2) {
			views[i].App.Statuses = append(views[i].App.Statuses, manager.Status{
				Path: fmt.Sprint(k),
				Gen:  chance.IntN(2),
			})
		}
	}

	var readers [3]stampedView
	for range 500 {
		last, now := &readers[chance.IntN(len(readers))], tracker.stamp(views[chance.IntN(len(views))])
		got := now.since(*last)
		want := now.Since(last.View)
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("the change is %+v, want %+v", got, want)
		}
		*last = now
	}

	release()
	if tracker.last != nil {
		t.Error("snapshots are kept without a stream")
	}
}

func TestLateEventsKeepFewViewsWaiting(t *testing.T) {
	var client api.View
	s := stream{Source: Source{Tracker: &Tracker{}}, send: func(u api.Update) error {
		client = client.After(u)
		return nil
	}}

	defer s.Tracker.addStream()()

	const last = 100
	for i := 1; i <= last; i++ {
		v := api.View{Revision: uint64(i), App: api.App{Statuses: []manager.Status{{Gen: i}}}}
		if err := s.sendView(v); err != nil || len(s.waiting) > maxWaiting {
			t.Fatalf("%d views wait: %v", len(s.waiting), err)
		}
	}

	for i := uint64(1); i <= last; i++ {
		if err := s.sendEvent(feed.Event{Rev: i}); err != nil || client.Revision == 0 || client.Revision > i {
			t.Fatalf("after the event %d, the client has the state %d: %v", i, client.Revision, err)
		}
	}

	if got := client.App.Statuses[0].Gen; got != last {
		t.Errorf("the client ends with the state %d", got)
	}
}

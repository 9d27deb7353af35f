package updates

import (
	"reflect"
	"sync"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
)

// Tracker compares the statuses of each snapshot once for all streams. The zero value is ready to use.
type Tracker struct {
	mu      sync.Mutex
	streams int
	clock   uint64
	last    map[string]stampedView // by application
}

// stampedView is a view with a stamp for each status. Statuses with the same index and the same stamp are equal.
type stampedView struct {
	api.View
	stamps []uint64
}

// addStream counts a stream until release is called. Without streams, no snapshot is kept.
func (t *Tracker) addStream() (release func()) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.streams++
	if t.streams == 1 {
		t.last = map[string]stampedView{}
	}

	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()

		t.streams--
		if t.streams == 0 {
			t.last = nil
		}
	}
}

// stamp returns a view with its stamps, and remembers it for the next call. Views may come in any order.
func (t *Tracker) stamp(v api.View) stampedView {
	t.mu.Lock()
	defer t.mu.Unlock()

	last := t.last[v.App.Name]
	now := v.App.Statuses
	before := last.App.Statuses
	if isSameSlice(now, before) {
		return stampedView{v, last.stamps}
	}

	t.clock++
	next := stampedView{v, make([]uint64, len(now))}
	for i := range now {
		next.stamps[i] = t.clock
		if i < len(before) && reflect.DeepEqual(&now[i], &before[i]) {
			next.stamps[i] = last.stamps[i]
		}
	}

	t.last[v.App.Name] = next
	return next
}

// isSameSlice reports whether two non-empty slices share all their elements in memory.
func isSameSlice(a, b []manager.Status) bool { return len(a) == len(b) && len(a) > 0 && &a[0] == &b[0] }

// since returns the same result as api.View.Since, but uses the stamps to skip unchanged statuses.
func (s stampedView) since(last stampedView) api.StateChange {
	return s.SinceExcept(last.View, func(i int) bool { return s.stamps[i] == last.stamps[i] })
}

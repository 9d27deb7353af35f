// Package restart decides when the next replica of a service may be restarted.
package restart

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
)

// Turns tracks the restart of several replicas, one after the other.
type Turns struct {
	Waiting []string
	// awaited contains the instances of the replica that is being restarted. The values are the times at which they had
	// entered their states before the restart.
	awaited map[string]time.Time
	// imports lists who imported from the awaited instances before the restart.
	imports []importLink
	// deadline is the time of the run at which the wait for the importers ends. It is 0 until that wait begins.
	deadline time.Duration
}

// importLink records that one instance imports from another.
type importLink struct{ importer, exporter string }

// confirmTimeout is how long a failure may keep the importers from confirming a replica.
const confirmTimeout = time.Minute

// Next takes the next replica from Waiting and returns its path, so that the caller can restart it. Waiting must not be
// empty.
func (t *Turns) Next(v *live.View) (path string) {
	path = t.Waiting[0]
	t.Waiting = t.Waiting[1:]

	t.awaited = map[string]time.Time{}
	for _, s := range v.Statuses {
		if s.Path == path || (strings.HasPrefix(s.Path, path+"/") && pane.IsWorking(s)) {
			t.awaited[s.Path] = s.Since
		}
	}

	t.imports = nil
	t.deadline = 0
	for _, s := range v.Statuses {
		for _, i := range s.Imports {
			if _, awaited := t.awaited[i.Path]; awaited && pane.IsWorking(s) && !s.Job {
				t.imports = append(t.imports, importLink{s.Path, i.Path})
			}
		}
	}

	return path
}

// CheckRecovered reports whether the replica that was restarted last works again, and its importers have applied that.
// If the caller should stop waiting, stopReason says why.
func (t *Turns) CheckRecovered(v *live.View) (recovered bool, stopReason i18n.Text) {
	for path, before := range t.awaited {
		if s, _ := v.Status(path); !pane.IsWorking(s) || s.Restarting || s.Since.Equal(before) {
			return false, ""
		}
	}

	if t.deadline == 0 {
		t.deadline = v.Now + confirmTimeout
	}

	switch v.Barrier.Cause {
	case barrier.Working: // this hides Updating, and a failing instance may be retried forever
		if s, _ := v.Status(v.Barrier.Path); s.Failure != nil && v.Now >= t.deadline {
			return false, i18n.Textf("stopped: %s keeps failing", s.Path)
		}
		return false, ""
	case barrier.Updating, barrier.Unheard, barrier.ImportMissing:
		return false, ""
	}

	for _, l := range t.imports { // the failure of any other instance hides these causes
		s, exists := v.Status(l.importer)
		hasImport := slices.ContainsFunc(s.Imports, func(i message.Import) bool { return i.Path == l.exporter })
		switch {
		case !exists, hasImport && pane.IsWorking(s) && !s.UpdateFailed():
			// The importer is gone, or it uses the replica again.
		case s.UpdateFailed(), v.Now >= t.deadline:
			return false, i18n.Textf("stopped: %s has not taken %s back", l.importer, l.exporter)
		default:
			return false, ""
		}
	}

	return true, ""
}

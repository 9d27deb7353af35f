package lab

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/tui/live"
)

var _ live.Saver = (*Run)(nil)

// recordSave reports the outcome of a save, and queues it for FollowSaves.
func (r *Run) recordSave(s present.Save) {
	if !s.Rebuild {
		r.reportProgress(s.Line().MapRaw(sanitize.Plain))
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	const limit = 100 // they are not collected while another application is shown
	r.saves = append(slices.Clip(r.saves[max(0, len(r.saves)-limit):]), s)
	r.markChanged()
}

// FollowSaves implements live.Saver. It resumes or pauses the copying of saves, and returns the saves that were handled
// since the last call.
func (r *Run) FollowSaves(on bool) (list []present.Save) {
	if r.session != nil {
		r.session.Pause(!on)
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	list = r.saves
	r.saves = nil
	return list
}

// Migrate implements live.Saver. It runs the jobs of the project again, and does nothing in an environment.
func (r *Run) Migrate() {
	if r.session != nil {
		r.session.Migrate()
	}
}

// FollowsSources implements live.Saver. It reports whether saves in the sources of recipes are copied without a plan.
func (r *Run) FollowsSources() bool { return r.session != nil && r.session.FollowsSources() }

// Yields implements live.Saver. It returns a message that names another process that follows the saves, or "" if there
// is none.
func (r *Run) Yields() i18n.Text {
	if r.session == nil {
		return ""
	}
	return r.session.Yields()
}

package lab

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/tui/live"
)

// Saves brings the saved files of a project into the containers of its lab. Only Close may take long.
type Saves interface {
	Pause(bool)
	FollowsSources() bool
	Yields() i18n.Text
	Migrate()
	Close()
}

var _ live.Saver = (*Run)(nil)

func (r *Run) saved(s present.Save) {
	if !s.Rebuild {
		r.report(s.Line().MapRaw(sanitize.Plain))
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	const limit = 100 // nobody takes them while another application is shown
	r.saves = append(slices.Clip(r.saves[max(0, len(r.saves)-limit):]), s)
	r.notify()
}

// FollowSaves implements live.Saver.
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

// Migrate implements live.Saver.
func (r *Run) Migrate() {
	if r.session != nil {
		r.session.Migrate()
	}
}

// FollowsSources implements live.Saver.
func (r *Run) FollowsSources() bool { return r.session != nil && r.session.FollowsSources() }

// Yields implements live.Saver.
func (r *Run) Yields() i18n.Text {
	if r.session == nil {
		return ""
	}
	return r.session.Yields()
}

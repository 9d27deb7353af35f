package workflow

import (
	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/present"
)

// MaxPlans is maxPlans, for the external tests.
const MaxPlans = maxPlans

// WatchChannel is like Watch, but takes the changes of the model from a channel, so that it works in virtual time. save
// reports a save of the project, as the session of live reload does.
func (w *Workflow) WatchChannel(
	q Request, scans <-chan watch.Rescan, saves Saves, observe Observer,
) (watcher *Watcher, save func(present.Save)) {
	watcher = w.newWatcher(q, observe)
	watcher.scans = scans
	watcher.saves = saves

	return watcher, watcher.handleSave
}

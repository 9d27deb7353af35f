package present

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// RolledBack says which release an automatic rollback has restored, with a line for each thing that it could not undo.
func RolledBack(r api.Rollback) i18n.Text {
	lines := []i18n.Text{i18n.Textf("rolled back from release %d to release %d", r.From, r.To)}
	return i18n.Join("\n  ", append(lines, r.Warnings...)...)
}

// UndoneRelease returns the failed release that the latest release has rolled back, if the latest one is such a
// rollback and has succeeded. The releases are oldest first.
func UndoneRelease(releases []api.Release) (failed api.Release, ok bool) {
	if len(releases) < 2 {
		return api.Release{}, false
	}

	latest := releases[len(releases)-1]
	failed = releases[len(releases)-2]
	return failed, latest.Returns != 0 && latest.Result == api.ReleaseGood && failed.Result == api.ReleaseFailed
}

// FailedAndRolledBack says that a release has failed and was rolled back, with the cause if it is known.
func FailedAndRolledBack(failed api.Release) i18n.Text {
	if failed.Reason == "" {
		return i18n.Textf("Release %d failed and was rolled back.", failed.Number)
	}
	return i18n.Textf("Release %d failed and was rolled back: %s", failed.Number, failed.Reason)
}

package display

import (
	"slices"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
)

// AdviseUpgrade returns a message that suggests the commands that upgrade outdated instances.
func AdviseUpgrade(selector appdir.Selector) i18n.Text {
	return i18n.Textf("some services still use earlier files or secrets; "+
		"%s applies the secrets, and %s updates everything",
		selector.Apply(), selector.Apply("--restart"))
}

// awaitsRollback reports whether an aborted rollout has asked for the previous release, but instances are still in the
// intermediate state in which the rollout left them.
func awaitsRollback(st api.Status) bool {
	between := func(i api.Instance) bool { return i.Age != "" || i.Weight != nil || i.Surge }
	return st.Rollout.State == manager.RolloutAborted && st.Rollout.Back && slices.ContainsFunc(st.Instances, between)
}

// writeRelease prints the release that a deployment should run, and what keeps the deployment from running it.
func writeRelease(s cli.Streams, st api.Status) {
	selector := appdir.SelectorOfStatus(st)
	r := st.Rollout
	var name, gate i18n.Text = "no release", ""
	if st.Release.Number != 0 {
		name = st.Release.Words()
	}
	if r.Stage != "" {
		gate = present.Gate(r, formatTimeOfDay)
	}
	switch {
	case r.Open():
		s.Print("%s: %s",
			name, i18n.Join("\n  ", present.Rollout(r), gate, present.RolloutAdvice(r, selector.CommandWith)))
	case awaitsRollback(st):
		s.Print("%s: %s", name, present.Rollout(r))
		s.Print("  To roll back: %s", selector.Command("rollback"))
	case st.Outdated() > 0:
		s.Print("%s: %s", name, AdviseUpgrade(selector))
	case st.Release.Number != 0:
		s.Print(name)
	}

	switch {
	case r.Open():
	case st.Rollback != nil:
		rollback := *st.Rollback
		rollback.To = st.RestoredRelease()
		s.Print(i18n.Join("\n  ", present.RolledBack(rollback), rollback.Cause))
	case st.Restores != 0:
		s.Print("Rolled back to %s.", present.RunningVersion(st))
	}
}

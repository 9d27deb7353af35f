package display

import (
	"fmt"
	"io"
	"slices"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
)

// RolloutLine describes an open rollout.
func RolloutLine(r manager.RolloutStatus) string {
	state, progress := "is "+string(r.State), "upgraded %d of %d"
	if r.Failed {
		state = "failed"
	}
	if r.Returning {
		state = "(the way back) " + state
	}
	if r.Upgrades == 0 {
		progress = "%d of %d steps done"
	}
	done, all := r.Progress()
	return fmt.Sprintf("rollout %d %s, "+progress+"%s", r.ID, state, done, all, reasonOf(r.Reason))
}

// AdviseRollout names the commands for a rollout that is at a gate or does not go on by itself, and says if there is no
// way back. Otherwise it returns "".
func AdviseRollout(of appdir.Selector, r manager.RolloutStatus) string {
	abort := of.CommandWith("do", "abort rollout") + " returns to the last good release"
	if r.NoReturn != "" {
		abort = "it cannot be aborted any more: " + r.NoReturn
	} else if r.Returning {
		abort = of.CommandWith("back", "--at-once") + ` returns without waiting for "at least"`
	}
	switch {
	case r.State == manager.RolloutPaused && r.Stage != "":
		return of.CommandWith("do", "continue rollout") + " goes on; " + AdvisePromotion(of) + "; " + abort
	case r.Open() && r.Stage != "":
		return AdvisePromotion(of) + "; " + abort
	case r.State == manager.RolloutPaused:
		return of.CommandWith("do", "continue rollout") + " goes on; " + abort
	case r.State == manager.RolloutStalled, r.Open() && (r.NoReturn != "" || r.Returning):
		return abort
	}
	return ""
}

func AdvisePromotion(of appdir.Selector) string {
	return of.CommandWith("do", "promote rollout") + " passes the gate"
}

// stageLine describes the gate that a rollout is at.
func stageLine(r manager.RolloutStatus) string {
	if r.Until.IsZero() || r.State != manager.RolloutRunning {
		return "at a gate: " + r.Stage
	}
	return fmt.Sprintf("at a gate until %s: %s", clock(r.Until), r.Stage)
}

func AdviseUpgrade(of appdir.Selector) string {
	return "outdated instances run older files; to upgrade them, run " + of.Apply("--restart")
}

// notUndone reports whether the instances are still as an aborted rollout with an order has left them.
func notUndone(st api.Status) bool {
	between := func(i api.Instance) bool { return i.Age != "" || i.Weight != nil || i.Surge }
	return st.Rollout.State == manager.RolloutAborted && st.Rollout.Back && slices.ContainsFunc(st.Instances, between)
}

// writeRelease writes which release a deployment should run, and what keeps it from that.
func writeRelease(w io.Writer, st api.Status) {
	of := appdir.SelectorOfStatus(st)
	name := "no release"
	if st.Release.Number != 0 {
		name = st.Release.String()
	}
	switch advice := AdviseRollout(of, st.Rollout); {
	case st.Rollout.Open() && st.Rollout.Stage != "":
		fmt.Fprintf(w, "%s: %s\n  %s\n  %s\n", name, RolloutLine(st.Rollout), stageLine(st.Rollout), advice)
	case st.Rollout.Open() && advice != "":
		fmt.Fprintf(w, "%s: %s\n  %s\n", name, RolloutLine(st.Rollout), advice)
	case st.Rollout.Open():
		fmt.Fprintf(w, "%s: %s\n", name, RolloutLine(st.Rollout))
	case notUndone(st):
		fmt.Fprintf(w, "%s: %s\n  the way back has not begun; run %s\n", name, RolloutLine(st.Rollout),
			of.Command("back"))
	case st.Outdated() > 0:
		fmt.Fprintf(w, "%s: %s\n", name, AdviseUpgrade(of))
	case st.Release.Number != 0:
		fmt.Fprintln(w, name)
	}
}

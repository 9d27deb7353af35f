package course

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Real holds the observations of a run on real machines.
type Real struct {
	Environment string // "" for a lab of containers
	Settled     bool   // everything is started and up to date with its imports, without a fault or a rollout
	Page        Page
	Releases    []Release // the oldest first
	Reloaded    bool      // a saved file has been copied into the running containers
	Losses      []Loss    // the oldest first
}

// Page is the response to the latest request for the web page of an exercise. The zero value means that no request was
// made.
type Page struct {
	Text    string
	Failure i18n.Text
	// Waiting is set while a later request has been unanswered for some time. The response may then be out of date.
	Waiting bool
}

// Release is a release of a deployment.
type Release struct {
	Number  int
	Returns int  // for a rollback, the release that it restores; otherwise 0
	Good    bool // every instance has run this release
}

// Loss records the loss of a real machine, and the requests that were sent in the meantime.
type Loss struct {
	Services         []string
	Requests, Failed int
	Lasting          bool // the last request failed
}

// isOutage reports whether the last request failed, or more requests failed than the few that the machine was handling.
// No replica can save those few.
func (l Loss) isOutage() bool { return l.Lasting || l.Failed > max(1, l.Requests/10) }

// realForms returns the kinds of checks that need a run on real machines.
func realForms() []checkForm {
	return []checkForm{
		{"runs in a lab", "it runs in containers", checkRunsInLab, needsRealRun},
		{"runs in an environment", "it runs in an environment", checkRunsInEnvironment, needsRealRun},
		{"runs in ENVIRONMENT", "it runs in %s", checkRunsInEnvironment, needsRealRun},
		{"page contains TEXT", "the page contains %s", checkPageContains, needsRealRun},
		{"save reloaded", "a save has reached the lab", checkSaveReloaded, needsRealRun},
		{"loss of SERVICE noticed", "requests failed without a machine of %s", lossCheck(true), needsRealRun},
		{"loss of SERVICE survived", "the page survived the loss of a machine of %s", lossCheck(false), needsRealRun},
		{"N releases ran", "%s releases have run", checkReleasesRan, needsRealRun},
		{"rolled back", "an earlier release is back", checkRolledBack, needsRealRun},
	}
}

// checkRunsInLab reports whether the current files are running in a lab, and have settled.
func checkRunsInLab(n Now, _ []string) bool {
	return n.Run.Real.Environment == "" && n.Run.Real.Settled && !n.Run.Behind
}

// checkRunsInEnvironment reports whether the application has settled in an environment, which must be a[0] if that is
// given. The run may differ from the files, as it does after a rollback.
func checkRunsInEnvironment(n Now, a []string) bool {
	r := n.Run.Real
	return r.Settled && r.Environment != "" && (len(a) == 0 || r.Environment == a[0])
}

// checkPageContains reports whether the page contains the text a[0]. It ignores case and differences in white space.
func checkPageContains(n Now, a []string) bool {
	fold := func(text string) string { return strings.ToLower(strings.Join(strings.Fields(text), " ")) }
	page := n.Run.Real.Page
	return page.Failure == "" && !page.Waiting && strings.Contains(fold(page.Text), fold(a[0]))
}

func checkSaveReloaded(n Now, _ []string) bool { return n.Run.Real.Reloaded }

// lossCheck returns a check that is met if requests were sent during the latest loss of the service a[0], and that loss
// caused an outage exactly if wantOutage is set.
func lossCheck(wantOutage bool) func(Now, []string) bool {
	return func(n Now, a []string) bool {
		for _, l := range slices.Backward(n.Run.Real.Losses) {
			if slices.Contains(l.Services, a[0]) {
				return l.Requests > 0 && l.isOutage() == wantOutage
			}
		}
		return false
	}
}

// checkReleasesRan reports whether at least a[0] releases have run successfully. Rollbacks are not counted.
func checkReleasesRan(n Now, a []string) bool {
	missing, _ := strconv.Atoi(a[0])
	for _, r := range n.Run.Real.Releases {
		if r.Good && r.Returns == 0 {
			missing--
		}
	}
	return missing <= 0
}

// checkRolledBack reports whether the current release is a successful rollback that replaced a release which had run.
// An aborted release is not enough.
func checkRolledBack(n Now, _ []string) bool {
	all := n.Run.Real.Releases
	if len(all) == 0 || !n.Run.Real.Settled {
		return false
	}

	last := all[len(all)-1]
	undone := func(r Release) bool { return r.Good && r.Number > last.Returns }
	return last.Good && last.Returns > 0 && slices.ContainsFunc(all[:len(all)-1], undone)
}

package course

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Real is what was observed of a run on real machines.
type Real struct {
	Environment string // "" for a lab of containers
	Settled     bool   // everything is started and up to date with its imports, without a fault or a rollout
	Page        Page
	Releases    []Release // the oldest first
	Reloaded    bool      // a saved file has reached the running containers
	Losses      []Loss    // the oldest first
}

// Page is the answer to the last request for the page of an exercise. The zero value is no request.
type Page struct {
	Text    string
	Failure i18n.Text
}

// Release is a release of a deployment.
type Release struct {
	Number  int
	Returns int  // the release whose files it returns to; 0 for none
	Good    bool // every instance ran it
}

// Loss is the loss of a real machine, during which requests were sent.
type Loss struct {
	Services         []string
	Requests, Failed int
	Lasting          bool // the last request failed
}

// outage reports whether more requests failed than the few that the machine was answering, which no copy can save.
func (l Loss) outage() bool { return l.Lasting || l.Failed > max(1, l.Requests/10) }

func realForms() []form {
	return []form{
		{"runs in a lab", "it runs in containers", inLab, realRun},
		{"runs in an environment", "it runs in an environment", inEnvironment, realRun},
		{"runs in ENVIRONMENT", "it runs in %s", inEnvironment, realRun},
		{"page contains TEXT", "the page contains %s", pageContains, realRun},
		{"save reloaded", "a save has reached the lab", reloaded, realRun},
		{"loss of SERVICE noticed", "requests failed without a machine of %s", lossNoticed(true), realRun},
		{"loss of SERVICE survived", "the page survived the loss of a machine of %s", lossNoticed(false), realRun},
		{"N releases ran", "%s releases have run", releasesRan, realRun},
		{"rolled back", "an earlier release is back", rolledBack, realRun},
	}
}

func inLab(n Now, _ []string) bool {
	return n.Run.Real.Environment == "" && n.Run.Real.Settled && !n.Run.Behind
}

// inEnvironment accepts a run that differs from the text, as it does after a rollback.
func inEnvironment(n Now, a []string) bool {
	r := n.Run.Real
	return r.Settled && r.Environment != "" && (len(a) == 0 || r.Environment == a[0])
}

// pageContains ignores case, and the kind and number of blanks.
func pageContains(n Now, a []string) bool {
	fold := func(text string) string { return strings.ToLower(strings.Join(strings.Fields(text), " ")) }
	page := n.Run.Real.Page
	return page.Failure == "" && strings.Contains(fold(page.Text), fold(a[0]))
}

func reloaded(n Now, _ []string) bool { return n.Run.Real.Reloaded }

// lossNoticed returns the check of the last loss of a service.
func lossNoticed(want bool) func(Now, []string) bool {
	return func(n Now, a []string) bool {
		for _, l := range slices.Backward(n.Run.Real.Losses) {
			if slices.Contains(l.Services, a[0]) {
				return l.Requests > 0 && l.outage() == want
			}
		}
		return false
	}
}

// releasesRan does not count rollbacks.
func releasesRan(n Now, a []string) bool {
	missing, _ := strconv.Atoi(a[0])
	for _, r := range n.Run.Real.Releases {
		if r.Good && r.Returns == 0 {
			missing--
		}
	}
	return missing <= 0
}

// rolledBack requires that the current release is a return, and has replaced one that ran. An abort is not enough.
func rolledBack(n Now, _ []string) bool {
	all := n.Run.Real.Releases
	if len(all) == 0 || !n.Run.Real.Settled {
		return false
	}

	last := all[len(all)-1]
	undone := func(r Release) bool { return r.Good && r.Number > last.Returns }
	return last.Good && last.Returns > 0 && slices.ContainsFunc(all[:len(all)-1], undone)
}

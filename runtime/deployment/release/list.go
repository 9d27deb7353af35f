// Package release keeps the numbered versions of an application with what became of them.
//
// A Store has them on disk. In the process of the manager, a Tracker records their results and begins rollbacks.
package release

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// The files of each release are a folder in the folder of the deployment, and an index lists the releases. A release
// is stored in this order: files, index, rollout. Readers skip a last release whose rollout the manager does not have,
// so a crash at any point leaves the release complete or absent.
const (
	indexFile   = "releases.json"
	indexFormat = 1
	// Kept is how many releases are kept, besides the last good one and those that instances still run.
	Kept       = 10
	maxChanges = 20 // names of changed files in a release
)

// Release is an entry of the index.
type Release struct {
	api.Release
	Folder  string `json:"folder"`  // a release that returns to another one shares its folder
	Content string `json:"content"` // see contentOf
	// From identifies the folder that has sent it, see api.Caller.Folder.
	From string `json:"from,omitempty"`
	// First is the id of its first rollout; 0 for a first deployment.
	First   int  `json:"first,omitempty"`
	Restart bool `json:"restart,omitempty"` // see Wanted, as the next three
	Foreign bool `json:"foreign,omitempty"`
	AtOnce  bool `json:"atOnce,omitempty"`
	OrBack  bool `json:"orBack,omitempty"`
	Undoes  int  `json:"undoes,omitempty"` // the failed or aborted release from which it returned by itself
	// Relapsed means that it was good, then failed. Only another rollout makes it good again.
	Relapsed bool `json:"relapsed,omitempty"`
	// Older has the releases of the instances that were outdated already when it began, by path.
	Older map[string]int `json:"older,omitempty"`
	// Unproven are the instances without a version that got new files, but no restart.
	Unproven []string `json:"unproven,omitempty"`
	// Revisions are those that the secrets of its instances had when it began.
	Revisions manager.Revisions `json:"revisions,omitempty"`
}

func (r Release) sameFiles(other Release) bool {
	return r.Folder == other.Folder || (r.Content != "" && r.Content == other.Content)
}

// unproven reports whether an instance without a version has not been started since it got the files of the release.
func (r Release) unproven(st manager.Status) bool {
	return slices.Contains(r.Unproven, st.Path) && !st.Since.After(r.Applied)
}

// reopen makes a release pending again, unless it is good.
func (r *Release) reopen(orBack bool) {
	if r.Result != api.ReleaseGood {
		r.OrBack = orBack || (r.OrBack && r.Result == api.ReleasePending)
		r.Result = api.ReleasePending
		r.Reason = ""
		r.Relapsed = false
	}
}

// List has the releases that are kept, the oldest first.
type List []Release

// Current returns the release that the deployment should run; the zero value if there is none.
func (list List) Current() Release {
	if len(list) == 0 {
		return Release{}
	}
	return list[len(list)-1]
}

func (list List) find(number int) (Release, bool) {
	if at := slices.IndexFunc(list, func(r Release) bool { return r.Number == number }); at >= 0 {
		return list[at], true
	}
	return Release{}, false
}

// previousGood returns the last good release before the current one.
func (list List) previousGood() (Release, bool) {
	for _, r := range slices.Backward(list[:max(0, len(list)-1)]) {
		if r.Result == api.ReleaseGood {
			return r, true
		}
	}
	return Release{}, false
}

func (list List) noRelease(number int) error {
	kept := []string{}
	for _, r := range list {
		kept = append(kept, strconv.Itoa(r.Number))
	}

	if len(kept) == 0 {
		return api.ErrNoRelease.Errorf("there is no release %d; these are kept: none", number)
	}

	return api.ErrNoRelease.Errorf("there is no release %d; these are kept: %s", number, strings.Join(kept, ", "))
}

// begun returns the releases without a last one that the manager never got.
func (list List) begun(app api.App) List {
	if r := list.Current(); r.Result == api.ReleasePending && (app.Name == "" || app.Rollout.ID < r.First) {
		return list[:len(list)-1]
	}
	return list
}

// outdated reports whether an instance runs other files or values than those of the model.
func outdated(st manager.Status) bool { return st.Upgrade != 0 || st.Outdated != "" }

// runBy returns the number of the release that an instance runs; 0 if it runs none, or that is not known.
func (list List) runBy(st manager.Status) int {
	now := list.Current()
	switch {
	case st.Machine || st.State == lifecycle.NotDeployed:
		return 0
	case !outdated(st) && !now.unproven(st) && st.Age != rollout.Old:
		return now.Number
	}

	if number, was := now.Older[st.Path]; was {
		return number
	}

	last := list[:max(0, len(list)-1)].Current()
	if st.Age == rollout.Old && st.Since.After(now.Applied) && last.Result == api.ReleaseReplaced {
		return 0 // a rule may have added it with the release before that one
	}

	return last.Number
}

// withCurrent returns a copy whose current release is changed.
func (list List) withCurrent(change func(*Release)) List {
	list = slices.Clone(list)
	if len(list) > 0 {
		change(&list[len(list)-1])
	}
	return list
}

// pruned returns the releases that are kept.
func (list List) pruned() List {
	good, _ := list.previousGood()
	needed := append(slices.Collect(maps.Values(list.Current().Older)), good.Number)
	return slices.DeleteFunc(slices.Clone(list), func(r Release) bool {
		return r.Number <= list.Current().Number-Kept && !slices.Contains(needed, r.Number)
	})
}

// RunBy returns the release that an instance runs; the zero value if it runs none, or that is not known.
func (list List) RunBy(st manager.Status) Release {
	r, _ := list.find(list.runBy(st))
	return r
}

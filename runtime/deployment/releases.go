package deployment

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// The files of each release are a folder in the folder of the deployment, and an index lists the releases. A release
// is stored in this order: files, index, rollout. Readers skip a last release whose rollout the manager does not have,
// so a crash at any point leaves the release complete or absent.
const (
	releasesFile   = "releases.json"
	releasesFormat = 1
	// KeptReleases is how many releases are kept, besides the last good one and those that instances still run.
	KeptReleases = 10
	mostChanges  = 20 // names of changed files in a release
)

// release is an entry of the index.
type release struct {
	api.Release
	Folder  string `json:"folder"`  // a release that returns to another one shares its folder
	Content string `json:"content"` // see contentOf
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
}

func (r release) sameFiles(other release) bool {
	return r.Folder == other.Folder || r.Content != "" && r.Content == other.Content
}

// releases are those that are kept, the oldest first.
type releases []release

// releaseIndex is the content of releasesFile.
type releaseIndex struct {
	Format   int      `json:"format"`
	Releases releases `json:"releases"`
}

// releaseStore has the index of an application in the process that manages it.
type releaseStore struct {
	mu   sync.Mutex
	list releases // replaced, never changed
	read bool
}

// current returns the release that the deployment should run; the zero value if there is none.
func (list releases) current() release {
	if len(list) == 0 {
		return release{}
	}
	return list[len(list)-1]
}

func (list releases) find(number int) (release, bool) {
	if at := slices.IndexFunc(list, func(r release) bool { return r.Number == number }); at >= 0 {
		return list[at], true
	}
	return release{}, false
}

// formerGood returns the last good release before the current one.
func (list releases) formerGood() (release, bool) {
	for _, r := range slices.Backward(list[:max(0, len(list)-1)]) {
		if r.Result == api.ReleaseGood {
			return r, true
		}
	}
	return release{}, false
}

func (list releases) noRelease(number int) error {
	kept := []string{}
	for _, r := range list {
		kept = append(kept, strconv.Itoa(r.Number))
	}
	if len(kept) == 0 {
		kept = append(kept, "none")
	}
	return api.ErrNoRelease.Errorf("there is no release %d; these are kept: %s", number, strings.Join(kept, ", "))
}

// begun returns the releases without a last one that the manager never got.
func (list releases) begun(app api.App) releases {
	if r := list.current(); r.Result == api.ReleasePending && (app.Name == "" || app.Rollout.ID < r.First) {
		return list[:len(list)-1]
	}
	return list
}

// outdated reports whether an instance runs other files or values than those of the model.
func outdated(st manager.Status) bool { return st.Upgrade != 0 || st.Outdated != "" }

// runBy returns the number of the release that an instance runs; 0 if it runs none, or that is not known.
func (list releases) runBy(st manager.Status) int {
	now := list.current()
	switch {
	case st.Machine || st.State == lifecycle.NotDeployed:
		return 0
	case !outdated(st) && !now.unproven(st) && st.Age != rollout.Old:
		return now.Number
	}
	if number, was := now.Older[st.Path]; was {
		return number
	}
	last := list[:max(0, len(list)-1)].current()
	if st.Age == rollout.Old && st.Since.After(now.Applied) && last.Result == api.ReleaseReplaced {
		return 0 // a rule may have added it with the release before that one
	}
	return last.Number
}

// unproven reports whether an instance without a version has not been started since it got the files of the release.
func (r release) unproven(st manager.Status) bool {
	return slices.Contains(r.Unproven, st.Path) && !st.Since.After(r.Applied)
}

// withCurrent returns a copy whose current release is changed.
func (list releases) withCurrent(change func(*release)) releases {
	list = slices.Clone(list)
	if len(list) > 0 {
		change(&list[len(list)-1])
	}
	return list
}

// write stores the index.
func (list releases) write(file string) error {
	text, err := json.MarshalIndent(releaseIndex{releasesFormat, list}, "", "  ")
	if err != nil {
		return err
	}
	return writePrivate(file, append(text, '\n'))
}

// pruned returns the releases that are kept.
func (list releases) pruned() releases {
	good, _ := list.formerGood()
	needed := append(slices.Collect(maps.Values(list.current().Older)), good.Number)
	return slices.DeleteFunc(slices.Clone(list), func(r release) bool {
		return r.Number <= list.current().Number-KeptReleases && !slices.Contains(needed, r.Number)
	})
}

// releasesDir returns the folder of the releases, or a name in it.
func (f *Record) releasesDir(name ...string) string {
	return f.path(append([]string{f.own("versions", "")}, name...)...)
}

// releasesDir is that of the record for the application of s.
func (s *Running) releasesDir(name ...string) string {
	return s.path(append([]string{s.Application.own("versions", "")}, name...)...)
}

// readIndex reads the releases from the disk.
func (f *Record) readIndex() (releases, error) {
	file := f.releasesDir(releasesFile)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return f.unnumberedReleases(), nil
	}
	var index releaseIndex
	if err == nil {
		err = json.Unmarshal(text, &index)
	}
	if index.Format > releasesFormat {
		return nil, i18n.Errorf("read %s: %w", file, errNewer)
	} else if err != nil {
		return nil, i18n.Errorf("read %s: %w; if you delete it, only the former releases are lost", file, err)
	}
	return index.Releases, nil
}

// keptReleases returns the releases of an application.
func (f *Record) keptReleases(app api.App) (list releases, err error) {
	store := f.index
	if store == nil {
		store = &releaseStore{}
	}
	store.mu.Lock()
	defer store.mu.Unlock()
	if !store.read {
		store.list, err = f.readIndex()
		store.read = err == nil
	}
	return store.list.begun(app), err
}

func (s *Running) keptReleases(app api.App) (releases, error) {
	f := s.Current()
	return f.keptReleases(app)
}

// saveReleases replaces the index. The caller holds the lock of updates.
func (s *Running) saveReleases(list releases) error {
	if err := list.write(s.releasesDir(releasesFile)); err != nil {
		return i18n.Errorf("record the releases of %s: %w", s.Name, err)
	}
	s.releases.mu.Lock()
	defer s.releases.mu.Unlock()
	s.releases.list, s.releases.read = list, true
	return nil
}

// keepRelease stores the release of a plan before its rollout begins. Files that the current release has already make
// no new one.
func (s *Running) keepRelease(c Plan, by string) (release, error) {
	w, list := c.release, c.release.kept
	if !w.same {
		next, err := s.nextRelease(c, by)
		if err != nil {
			return next, i18n.Errorf("keep the files of %s: %w", s.Name, err)
		}
		list = append(list.withCurrent(func(r *release) {
			if r.Result == api.ReleasePending {
				r.Result = api.ReleaseReplaced
			}
		}), next).pruned()
	}
	list = list.withCurrent(func(r *release) {
		r.reopen(w.OrBack)
		r.Plan, r.Restart, r.AtOnce = c.Digest(), w.Restart, w.AtOnce
	})
	return list.current(), s.saveReleases(list)
}

// reopen makes a release pending again, unless it is good.
func (r *release) reopen(orBack bool) {
	if r.Result != api.ReleaseGood {
		r.OrBack = orBack || r.OrBack && r.Result == api.ReleasePending
		r.Result, r.Reason, r.Relapsed = api.ReleasePending, "", false
	}
}

// reopenRelease makes the current release pending again, and returns its number.
func (s *Running) reopenRelease(orBack bool) (int, error) {
	list, err := s.keptReleases(s.Present())
	if err != nil || len(list) == 0 {
		return 0, err
	}
	return list.current().Number, s.saveReleases(list.withCurrent(func(r *release) { r.reopen(orBack) }))
}

// nextRelease returns the new release of a plan, and keeps its files.
func (s *Running) nextRelease(c Plan, by string) (release, error) {
	w, last := c.release, c.release.kept.current()
	r := release{Content: w.content, Folder: strconv.Itoa(last.Number + 1), Undoes: w.undoes, Older: map[string]int{}}
	r.Number, r.Applied, r.By, r.Version = last.Number+1, time.Now(), by, c.from.Version
	if r.Foreign = w.Foreign; !c.New {
		r.First = c.Before.Rollout.ID + 1
	}
	restarted := map[string]bool{}
	for _, step := range c.Diff.Steps {
		restarted[step.Path] = restarted[step.Path] || step.Kind == plan.Restart
	}
	for _, step := range c.Diff.Steps {
		if step.Kind != plan.Files || restarted[step.Path] {
			continue
		}
		if st, _ := c.Before.Status(step.Path); st.Version.IsZero() {
			r.Unproven = append(r.Unproven, step.Path)
		}
	}
	for _, st := range c.Before.Statuses {
		if number := w.kept.runBy(st); number != 0 && number != last.Number {
			r.Older[st.Path] = number
		}
	}
	if w.target != nil {
		r.Folder, r.Returns = w.target.Folder, w.target.Number
	} else if err := os.RemoveAll(s.releasesDir(r.Folder)); err != nil { // a crash may have left it
		return r, err
	} else if err := linkAll(c.from.Dir, s.releasesDir(r.Folder)); err != nil {
		return r, err
	} else if err := keepLock(c.from, s.releasesDir(r.Folder)); err != nil {
		return r, err
	}
	if last.Number > 0 {
		changes := changedFiles(s.releasesDir(last.Folder), s.releasesDir(r.Folder))
		r.Changes, r.Changed = changes[:min(len(changes), mostChanges)], len(changes)
	}
	return r, nil
}

// removeUnlisted deletes the files that no release has. The caller holds the lock of updates.
func (s *Running) removeUnlisted(list releases) error {
	entries, err := os.ReadDir(s.releasesDir())
	for _, e := range entries {
		if e.Name() != releasesFile && !slices.ContainsFunc(list, func(r release) bool { return r.Folder == e.Name() }) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(s.releasesDir(), e.Name())))
		}
	}
	return err
}

// Releases returns the releases of an application, the oldest first.
func (f Record) Releases(ctx context.Context) ([]api.Release, error) {
	app, err := f.App(ctx)
	if err != nil {
		return nil, err
	}
	return f.ReleasesOf(app)
}

// ReleasesOf is Releases for a caller that has the state of the application.
func (f Record) ReleasesOf(app api.App) ([]api.Release, error) {
	kept, err := f.keptReleases(app)
	list := []api.Release{}
	for _, r := range kept {
		r.Current = r.Number == kept.current().Number
		if app.Rollout.HasSteps() && app.Rollout.Release == r.Number {
			r.Rollout = &app.Rollout
		}
		list = append(list, r.Release)
	}
	return list, err
}

// addReleases adds to a status what the deployment should run, and what each instance runs.
func (f Record) addReleases(st *api.Status, app api.App) {
	kept, _ := f.keptReleases(app) // plans and the list of releases report a damaged index
	st.Release, st.Rollout, st.Barrier = kept.current().Name(), app.Rollout, app.Barrier
	for n, now := range app.Statuses {
		r, _ := kept.find(kept.runBy(now))
		st.Instances[n].Release = r.Name()
	}
}

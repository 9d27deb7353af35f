// Package origin completes releases with the facts about a project that only the client knows.
//
// These facts are the commit, and the source of images, which never reaches a manager. Committed source is read from
// git. The rest is kept as a snapshot on the host of the client. The package writes nothing to the repository, and
// never makes a plan fail.
package origin

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/changes"
)

// Project is a user's project, as one deployment uses it. Its paths are absolute.
type Project struct {
	Dir      string
	Model    string // Dir, or a folder in it
	Store    string // the folder of the snapshots
	LockFile string // the file of a release that lists its images

	// plannedState is the state of the project when the last plan was requested, which is just after its build.
	plannedState atomic.Pointer[projectState]
}

// projectState is the commit and the uncommitted source of a project at one moment.
type projectState struct {
	origin   api.Origin
	snapshot snapshot
	// buildsImages is set if an image is built from the project.
	buildsImages bool
}

// readState returns the current state of the project. For a live save of a project that builds no image, it skips git
// and the snapshot, because such a save must be fast.
func (p *Project) readState(ctx context.Context, live bool) *projectState {
	var s projectState
	if p.Model != p.Dir {
		s.origin.Folder = filepath.Base(p.Model)
	}

	isBuilt := func(spec *image.Spec) bool { return spec.Values[image.KeyBuild] != "" }
	images := load.Dir(os.DirFS(p.Model), load.Options{}, nil).Images

	builds := slices.ContainsFunc(slices.Collect(maps.Values(images)), isBuilt)
	s.buildsImages = builds
	if live && !builds {
		return &s
	}

	head, committed := gitfiles.HeadOf(ctx, p.Dir)
	if committed {
		s.origin.Commit = head.Commit
		s.origin.Subject = head.Subject
		s.origin.Modified = len(head.Changed) > 0
	}

	var err error
	if builds && !committed {
		head.Changed, err = gitfiles.List(ctx, p.Dir)
	}

	if builds && err == nil && len(head.Changed) > 0 && len(head.Changed) <= gitfiles.MaxFiles {
		s.snapshot = takeSnapshot(p.Dir, head.Changed)
		s.origin.Snapshot = s.snapshot.id()
	}

	return &s
}

// Wrap returns a transport that sends the origin with each plan that it applies, and adds the source of images to
// diffs.
func (p *Project) Wrap(next client.Transport) client.Transport {
	return func(ctx context.Context, r client.Request, take client.Take) error {
		switch q := r.Parameters.(type) {
		case *api.PlanQuery:
			if !q.Back {
				p.plannedState.Store(p.readState(ctx, q.Live))
			}
		case *api.ApplyRequest:
			if !q.Back {
				ctx = p.withOrigin(ctx, *q)
			}
		case *api.DiffQuery:
			take = withDiffCompletion(take, func(d *api.Diff) { p.completeDiff(ctx, d) })
		}

		return next(ctx, r, take)
	}
}

// withOrigin returns a context whose caller carries the origin for an apply request. It also stores the snapshot that
// the origin refers to.
func (p *Project) withOrigin(ctx context.Context, q api.ApplyRequest) context.Context {
	s := p.plannedState.Load()
	if s == nil || q.Shown == "" {
		s = p.readState(ctx, q.Live)
	}

	o := s.origin
	if o.Snapshot != "" && s.snapshot.store(p.Store) != nil {
		// The diff of this release will say that the source was not recorded.
		o.Snapshot = ""
	}

	caller := api.CallerOf(ctx)
	caller.Origin = o.Encode()
	return api.WithCaller(ctx, caller)
}

// withDiffCompletion wraps a response handler, so that complete can change each diff before take receives it.
func withDiffCompletion(take client.Take, complete func(*api.Diff)) client.Take {
	return func(text json.RawMessage) error {
		var d api.Diff
		if json.Unmarshal(text, &d) == nil { // Otherwise take reports the error.
			complete(&d)
			text, _ = json.Marshal(d) // A Diff always marshals.
		}
		return take(text)
	}
}

// completeDiff adds the changes in the source of images to d, if this host has both versions. For a diff against the
// last plan, it also sets the origin of that plan.
func (p *Project) completeDiff(ctx context.Context, d *api.Diff) {
	if last := p.plannedState.Load(); d.To == 0 && last != nil {
		d.New = last.origin
	}

	if len(d.Images) == 0 {
		return
	}

	old, hasOld := p.filesAtOrigin(ctx, d.Old)
	next, hasNext := p.filesAtOrigin(ctx, d.New)
	d.Source = hasOld && hasNext
	if !d.Source {
		return
	}

	for _, f := range d.Files {
		delete(old, f.Path)
		delete(next, f.Path)
	}

	d.Files = append(changes.Compare(old, next), d.Files...)
}

// NameSources changes the releases in place. In the changes of each release, it replaces the lock file, which lists the
// images, with the project files that differ from the previous release.
func (p *Project) NameSources(ctx context.Context, list []api.Release) {
	for i := 1; p != nil && i < len(list); i++ {
		r := &list[i]
		at := slices.Index(r.Changes, p.LockFile)
		if at < 0 || r.Returns != 0 || list[i-1].Number != r.Number-1 {
			continue
		}

		old, hasOld := p.filesAtOrigin(ctx, list[i-1].Origin)

		next, hasNext := p.filesAtOrigin(ctx, r.Origin)
		both := maps.Clone(old)
		maps.Copy(both, next)

		var names []string
		for name := range both {
			inModel, below := strings.CutPrefix(name, r.Origin.Folder+"/")
			if !below && r.Origin.Folder != "" {
				inModel = "../" + name
			}
			if old[name].ID != next[name].ID && !slices.Contains(r.Changes, inModel) {
				names = append(names, inModel)
			}
		}

		slices.Sort(names)
		if hasOld && hasNext && names != nil {
			r.Changes = slices.Concat(names, r.Changes[:at], r.Changes[at+1:])
			r.Changed = r.Changed + len(names) - 1
		}
	}
}

// SourceDiffers reports whether the source of images, as of the last plan, is known to differ from the source of a
// release. It leaves out the folder of the model, which the plan compares.
func (p *Project) SourceDiffers(ctx context.Context, release api.Origin) bool {
	if p == nil {
		return false
	}

	now := p.plannedState.Load()
	if now == nil || !now.buildsImages {
		return false
	}

	old, hasOld := p.filesAtOrigin(ctx, release)
	next, hasNext := p.filesAtOrigin(ctx, now.origin)
	differs := func(name string) bool {
		return old[name].ID != next[name].ID && !strings.HasPrefix(name, now.origin.Folder+"/")
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(old)), maps.Keys(next))

	return hasOld && hasNext && slices.ContainsFunc(names, differs)
}

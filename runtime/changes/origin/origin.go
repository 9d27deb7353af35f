// Package origin adds what only a client knows of its project to releases.
//
// That is the commit, and the source of images, which never reaches a manager. Committed source is read from git. The
// rest is kept as a snapshot on the host of the client. Nothing is written to the repository, and no plan fails for it.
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

// Project is the project of a user, for one deployment. Its paths are absolute.
type Project struct {
	Dir      string
	Model    string // Dir, or a folder in it
	Store    string // the folder of the snapshots
	LockFile string // the file of a release that lists its images

	planned atomic.Pointer[state] // when the last plan was asked for, which is just after its build
}

type state struct {
	origin   api.Origin
	snapshot snapshot
	builds   bool // an image is built from the project
}

// read returns the state of the project. A save that needs no build gets none, because it must be fast.
func (p *Project) read(ctx context.Context, live bool) *state {
	var s state
	if p.Model != p.Dir {
		s.origin.Folder = filepath.Base(p.Model)
	}

	isBuilt := func(spec *image.Spec) bool { return spec.Values[image.KeyBuild] != "" }
	images := load.Dir(os.DirFS(p.Model), load.Options{}, nil).Images

	builds := slices.ContainsFunc(slices.Collect(maps.Values(images)), isBuilt)
	s.builds = builds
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
				p.planned.Store(p.read(ctx, q.Live))
			}
		case *api.ApplyRequest:
			if !q.Back {
				ctx = p.withOrigin(ctx, *q)
			}
		case *api.DiffQuery:
			take = completing(take, func(d *api.Diff) { p.completeDiff(ctx, d) })
		}

		return next(ctx, r, take)
	}
}

func (p *Project) withOrigin(ctx context.Context, q api.ApplyRequest) context.Context {
	s := p.planned.Load()
	if s == nil || q.Shown == "" {
		s = p.read(ctx, q.Live)
	}

	o := s.origin
	if o.Snapshot != "" && s.snapshot.store(p.Store) != nil {
		o.Snapshot = "" // its diff says that the source was not recorded
	}

	caller := api.CallerOf(ctx)
	caller.Origin = o.Encode()
	return api.WithCaller(ctx, caller)
}

func completing(take client.Take, complete func(*api.Diff)) client.Take {
	return func(text json.RawMessage) error {
		var d api.Diff
		if json.Unmarshal(text, &d) == nil { // otherwise take reports it
			complete(&d)
			text, _ = json.Marshal(d) // it has only texts and numbers
		}
		return take(text)
	}
}

func (p *Project) completeDiff(ctx context.Context, d *api.Diff) {
	if last := p.planned.Load(); d.To == 0 && last != nil {
		d.New = last.origin
	}

	if len(d.Images) == 0 {
		return
	}

	old, hasOld := p.tree(ctx, d.Old)
	next, hasNext := p.tree(ctx, d.New)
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

// NameSources replaces the list of images among the changes of releases by the files of the project that differ.
func (p *Project) NameSources(ctx context.Context, list []api.Release) {
	for i := 1; p != nil && i < len(list); i++ {
		r := &list[i]
		at := slices.Index(r.Changes, p.LockFile)
		if at < 0 || r.Returns != 0 || list[i-1].Number != r.Number-1 {
			continue
		}

		old, hasOld := p.tree(ctx, list[i-1].Origin)

		next, hasNext := p.tree(ctx, r.Origin)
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

// SourceDiffers reports whether the source of images, as of the last plan, is known to differ from that of a release.
// It leaves out the folder of the model, which the plan compares.
func (p *Project) SourceDiffers(ctx context.Context, release api.Origin) bool {
	if p == nil {
		return false
	}

	now := p.planned.Load()
	if now == nil || !now.builds {
		return false
	}

	old, hasOld := p.tree(ctx, release)
	next, hasNext := p.tree(ctx, now.origin)
	differs := func(name string) bool {
		return old[name].ID != next[name].ID && !strings.HasPrefix(name, now.origin.Folder+"/")
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(old)), maps.Keys(next))

	return hasOld && hasNext && slices.ContainsFunc(names, differs)
}

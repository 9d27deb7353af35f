// Package history reconstructs the state of a run at any entry of its trace.
package history

import (
	"cmp"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
)

// Recording computes the states of instances from a trace. It stores regular checkpoints, so that any moment can be
// reconstructed from a few entries. It is not safe for concurrent use.
type Recording struct {
	last  *live.View // the latest view
	trace *trace.Trace
	read  int     // number of entries processed
	whose []int32 // for each entry, the index in lifetimes of the instance that it concerns, or -1

	lives  []life
	byPath map[string]int32 // the index in lifetimes of the instance that currently has each path
	now    []mark           // the mark of each lifetime after the processed entries
	kept   []checkpoint
	apps   []given
	unread []int32 // the indexes of the lifetimes whose component is not known yet
}

// lifetime describes one instance from its creation to its removal. A later instance with the same path gets a new
// lifetime.
type life struct {
	path      string
	component string
	machine   bool
	parent    int32           // the index in lifetimes; -1 for a root
	born      int32           // the entry that created it; -1 if it existed from the beginning
	before    lifecycle.State // the state until its first transition
}

// mark holds the indexes of the latest trace entries about an instance: its state change, its failure, and the creation
// of its machine. An index is -1 if there is no such entry.
type mark struct{ moved, failed, made int32 }

var unmarked = mark{-1, -1, -1}

// checkpoint holds the marks of all instances after a number of processed entries.
type checkpoint struct {
	read  int
	marks []mark
}

// appVersion is the version of the application that was current from an entry on.
type given struct {
	from int
	app  *model.Application
	at   map[string]*model.Instance // by path; built on first use
}

// minCheckpointInterval is the minimum number of entries between checkpoints. The actual interval grows with the number
// of instances, so that all checkpoints together are smaller than the trace.
const apart = 512

// Take records what has happened since the previous view: trace entries, new instances and changes of the model. A view
// of another run starts a new recording.
func (t *Recording) Take(v *live.View) {
	if v == nil || v == t.last {
		return
	}

	if v.Trace != t.trace {
		*t = Recording{trace: v.Trace, byPath: map[string]int32{}}
		for _, s := range v.Statuses {
			l := t.enter(s.Path, -1)
			t.lives[l].before = s.State // until its first transition, whose From is more precise
		}
	}

	t.last = v

	if n := len(t.apps); v.App != nil && (n == 0 || !sameApp(t.apps[n-1].app, v.App)) {
		t.apps = append(t.apps, given{from: t.read, app: v.App})
	}

	for ; t.read < v.Len; t.read++ {
		if last := len(t.kept) - 1; (last < 0 && t.read >= apart) ||
			(last >= 0 && t.read-t.kept[last].read >= max(apart, len(t.lives))) {
			t.kept = append(t.kept, checkpoint{t.read, append([]mark(nil), t.now...)})
		}
		t.fold(t.trace.At(t.read))
	}

	t.meet(v)
}

// sameApp reports whether two applications share their graph and instances. It only compares pointers.
func sameApp(a, b *model.Application) bool {
	return a == b || (a.Graph == b.Graph && len(a.Instances) == len(b.Instances) &&
		(len(a.Instances) == 0 || a.Instances[0] == b.Instances[0]))
}

// addLifetime adds an instance, and its parents if they are missing, and returns its index in lifetimes.
func (t *Recording) enter(path string, born int32) int32 {
	parent := t.above(path)
	l := int32(len(t.lives))
	t.lives = append(t.lives, life{path: path, parent: parent, born: born})
	t.now = append(t.now, unmarked)
	t.byPath[path] = l
	t.unread = append(t.unread, l)

	return l
}

// ensureParent returns the index in lifetimes of the parent of a path, or -1 for a root. It adds the parent if it is
// missing.
func (t *Recording) above(path string) int32 {
	at := strings.LastIndexByte(path, '/')
	if at <= 0 {
		return -1
	}

	if l, known := t.byPath[path[:at]]; known {
		return l
	}

	return t.enter(path[:at], -1)
}

// processEntry updates the current marks with the next entry of the trace.
func (t *Recording) fold(e trace.Entry) {
	l := t.about(e)
	t.whose = append(t.whose, l)
	if l < 0 {
		return
	}

	t.now[l] = t.step(t.now[l], e)

	if e.Kind == trace.State && e.To == "" {
		delete(t.byPath, e.Path)
	}
}

// ensureLifetime returns the index in lifetimes of the instance that an entry concerns, or -1 if it concerns none. It
// adds an unknown instance. On the first transition of an instance, it also records when the instance was created and
// its initial state.
func (t *Recording) about(e trace.Entry) int32 {
	if e.Path == "" {
		return -1
	}

	l, known := t.byPath[e.Path]
	if !known {
		l = t.enter(e.Path, -1)
	}

	if e.Kind == trace.State && t.now[l].moved < 0 {
		if e.From == "" {
			t.lives[l].born, t.lives[l].parent = int32(e.Seq), t.above(e.Path)
		}

		if s, err := lifecycle.ParseState(e.From); err == nil {
			t.lives[l].before = s
		}
	}

	return l
}

// machineAddress returns the address in an entry about a new machine, or "" for other entries of kind Machine.
func address(e trace.Entry) string { return cmp.Or(e.Detail.String(), olderAddress(e)) }

// advanceMark returns the mark of an instance after one more entry.
func (t *Recording) step(m mark, e trace.Entry) mark {
	recipe := m.failed >= 0 && t.trace.At(int(m.failed)).Kind == trace.Recipe
	switch {
	case e.Kind == trace.State:
		m.moved = int32(e.Seq)
		if !recipe { // a failed recipe is kept until the recipe works (LC-140)
			m.failed = -1
			if e.Problem {
				m.failed = int32(e.Seq)
			}
		}
	case e.Kind == trace.Recipe && e.To == trace.Failed:
		m.failed = int32(e.Seq)
	case e.Kind == trace.Recipe && e.To == trace.Ended && recipe && t.trace.At(int(m.failed)).From == e.From:
		m.failed = -1
	case e.Kind == trace.Machine && address(e) != "":
		m.made = int32(e.Seq)
	}

	return m
}

// resolveComponents looks up the components of the instances of which only the path is known.
func (t *Recording) meet(v *live.View) {
	if len(t.unread) == 0 {
		return
	}

	for _, s := range v.Statuses {
		if l, known := t.byPath[s.Path]; known && t.lives[l].component == "" {
			t.lives[l].component = s.Component
			t.lives[l].machine = s.Machine
		}
	}

	for _, l := range t.unread { // instances that the run removed in the meantime, or never reported
		if it := &t.lives[l]; it.component == "" && len(t.apps) > 0 {
			a := &t.apps[len(t.apps)-1]
			if i := a.instance(it.path); i != nil {
				it.component = i.Component
				if c := a.app.Graph.Component(i.Component); c != nil {
					it.machine = a.app.Graph.IsMachine(c)
				}
			}
		}
	}

	t.unread = nil
}

func (g *given) instance(path string) *model.Instance {
	if g.at == nil {
		g.at = map[string]*model.Instance{}
		for path, i := range model.Walk(g.app.Instances) {
			g.at[path] = i
		}
	}
	return g.at[path]
}

// marksAt returns the mark of each instance after an entry. Callers must not modify the result.
func (t *Recording) marks(at int) []mark {
	if at >= t.read-1 {
		return t.now
	}

	from := checkpoint{}
	for i := len(t.kept) - 1; i >= 0 && from.marks == nil; i-- {
		if t.kept[i].read <= at+1 {
			from = t.kept[i]
		}
	}

	marks := make([]mark, len(t.lives))
	for i := copy(marks, from.marks); i < len(marks); i++ {
		marks[i] = unmarked
	}

	for i := from.read; i <= at; i++ {
		if l := t.whose[i]; l >= 0 {
			marks[l] = t.step(marks[l], t.trace.At(i))
		}
	}

	return marks
}

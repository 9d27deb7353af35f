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
	latestView     *live.View // the latest view
	trace          *trace.Trace
	processed      int     // number of entries processed
	entryLifetimes []int32 // for each entry, the index in lifetimes of the instance that it concerns, or -1

	lifetimes    []lifetime
	byPath       map[string]int32 // the index in lifetimes of the instance that currently has each path
	currentMarks []mark           // the mark of each lifetime after the processed entries
	checkpoints  []checkpoint
	appVersions  []appVersion
	unresolved   []int32 // the indexes of the lifetimes whose component is not known yet
}

// lifetime describes one instance from its creation to its removal. A later instance with the same path gets a new
// lifetime.
type lifetime struct {
	path         string
	component    string
	isMachine    bool
	parent       int32           // the index in lifetimes; -1 for a root
	createdAt    int32           // the entry that created it; -1 if it existed from the beginning
	initialState lifecycle.State // the state until its first transition
}

// mark holds the indexes of the latest trace entries about an instance: its state change, its failure, and the creation
// of its machine. An index is -1 if there is no such entry.
type mark struct{ stateEntry, failureEntry, machineEntry int32 }

var unmarked = mark{-1, -1, -1}

// checkpoint holds the marks of all instances after a number of processed entries.
type checkpoint struct {
	processed int
	marks     []mark
}

// appVersion is the version of the application that was current from an entry on.
type appVersion struct {
	from      int
	app       *model.Application
	instances map[string]*model.Instance // by path; built on first use
}

// minCheckpointInterval is the minimum number of entries between checkpoints. The actual interval grows with the number
// of instances, so that all checkpoints together are smaller than the trace.
const minCheckpointInterval = 512

// Append records what has happened since the previous view: trace entries, new instances and changes of the model. A
// view of another run starts a new recording.
func (r *Recording) Append(v *live.View) {
	if v == nil || v == r.latestView {
		return
	}

	if v.Trace != r.trace {
		*r = Recording{trace: v.Trace, byPath: map[string]int32{}}
		for _, s := range v.Statuses {
			l := r.addLifetime(s.Path, -1)
			r.lifetimes[l].initialState = s.State // until its first transition, whose From is more precise
		}
	}

	r.latestView = v

	if n := len(r.appVersions); v.App != nil && (n == 0 || !sameApp(r.appVersions[n-1].app, v.App)) {
		r.appVersions = append(r.appVersions, appVersion{from: r.processed, app: v.App})
	}

	for ; r.processed < v.Len; r.processed++ {
		if last := len(r.checkpoints) - 1; (last < 0 && r.processed >= minCheckpointInterval) ||
			(last >= 0 && r.processed-r.checkpoints[last].processed >= max(minCheckpointInterval, len(r.lifetimes))) {
			r.checkpoints = append(r.checkpoints, checkpoint{r.processed, append([]mark(nil), r.currentMarks...)})
		}
		r.processEntry(r.trace.At(r.processed))
	}

	r.resolveComponents(v)
}

// sameApp reports whether two applications share their graph and instances. It only compares pointers.
func sameApp(a, b *model.Application) bool {
	return a == b || (a.Graph == b.Graph && len(a.Instances) == len(b.Instances) &&
		(len(a.Instances) == 0 || a.Instances[0] == b.Instances[0]))
}

// addLifetime adds an instance, and its parents if they are missing, and returns its index in lifetimes.
func (r *Recording) addLifetime(path string, createdAt int32) int32 {
	parent := r.ensureParent(path)
	l := int32(len(r.lifetimes))
	r.lifetimes = append(r.lifetimes, lifetime{path: path, parent: parent, createdAt: createdAt})
	r.currentMarks = append(r.currentMarks, unmarked)
	r.byPath[path] = l
	r.unresolved = append(r.unresolved, l)

	return l
}

// ensureParent returns the index in lifetimes of the parent of a path, or -1 for a root. It adds the parent if it is
// missing.
func (r *Recording) ensureParent(path string) int32 {
	at := strings.LastIndexByte(path, '/')
	if at <= 0 {
		return -1
	}

	if l, known := r.byPath[path[:at]]; known {
		return l
	}

	return r.addLifetime(path[:at], -1)
}

// processEntry updates the current marks with the next entry of the trace.
func (r *Recording) processEntry(e trace.Entry) {
	l := r.ensureLifetime(e)
	r.entryLifetimes = append(r.entryLifetimes, l)
	if l < 0 {
		return
	}

	r.currentMarks[l] = r.advanceMark(r.currentMarks[l], e)

	if e.Kind == trace.State && e.To == "" {
		delete(r.byPath, e.Path)
	}
}

// ensureLifetime returns the index in lifetimes of the instance that an entry concerns, or -1 if it concerns none. It
// adds an unknown instance. On the first transition of an instance, it also records when the instance was created and
// its initial state.
func (r *Recording) ensureLifetime(e trace.Entry) int32 {
	if e.Path == "" {
		return -1
	}

	l, known := r.byPath[e.Path]
	if !known {
		l = r.addLifetime(e.Path, -1)
	}

	if e.Kind == trace.State && r.currentMarks[l].stateEntry < 0 {
		if e.From == "" {
			r.lifetimes[l].createdAt, r.lifetimes[l].parent = int32(e.Seq), r.ensureParent(e.Path)
		}

		if s, err := lifecycle.ParseState(e.From); err == nil {
			r.lifetimes[l].initialState = s
		}
	}

	return l
}

// machineAddress returns the address in an entry about a new machine, or "" for other entries of kind Machine.
func machineAddress(e trace.Entry) string { return cmp.Or(e.Detail.String(), olderAddress(e)) }

// advanceMark returns the mark of an instance after one more entry.
func (r *Recording) advanceMark(m mark, e trace.Entry) mark {
	recipe := m.failureEntry >= 0 && r.trace.At(int(m.failureEntry)).Kind == trace.Recipe
	switch {
	case e.Kind == trace.State:
		m.stateEntry = int32(e.Seq)
		if !recipe { // a failed recipe is kept until the recipe works (LC-140)
			m.failureEntry = -1
			if e.Problem {
				m.failureEntry = int32(e.Seq)
			}
		}
	case e.Kind == trace.Recipe && e.To == trace.Failed:
		m.failureEntry = int32(e.Seq)
	case e.Kind == trace.Recipe && e.To == trace.Ended && recipe && r.trace.At(int(m.failureEntry)).From == e.From:
		m.failureEntry = -1
	case e.Kind == trace.Machine && machineAddress(e) != "":
		m.machineEntry = int32(e.Seq)
	}

	return m
}

// resolveComponents looks up the components of the instances of which only the path is known.
func (r *Recording) resolveComponents(v *live.View) {
	if len(r.unresolved) == 0 {
		return
	}

	for _, s := range v.Statuses {
		if l, known := r.byPath[s.Path]; known && r.lifetimes[l].component == "" {
			r.lifetimes[l].component = s.Component
			r.lifetimes[l].isMachine = s.Machine
		}
	}

	for _, l := range r.unresolved { // instances that the run removed in the meantime, or never reported
		if it := &r.lifetimes[l]; it.component == "" && len(r.appVersions) > 0 {
			a := &r.appVersions[len(r.appVersions)-1]
			if i := a.instance(it.path); i != nil {
				it.component = i.Component
				if c := a.app.Graph.Component(i.Component); c != nil {
					it.isMachine = a.app.Graph.IsMachine(c)
				}
			}
		}
	}

	r.unresolved = nil
}

func (a *appVersion) instance(path string) *model.Instance {
	if a.instances == nil {
		a.instances = map[string]*model.Instance{}
		for path, i := range model.Walk(a.app.Instances) {
			a.instances[path] = i
		}
	}
	return a.instances[path]
}

// marksAt returns the mark of each instance after an entry. Callers must not modify the result.
func (r *Recording) marksAt(at int) []mark {
	if at >= r.processed-1 {
		return r.currentMarks
	}

	from := checkpoint{}
	for i := len(r.checkpoints) - 1; i >= 0 && from.marks == nil; i-- {
		if r.checkpoints[i].processed <= at+1 {
			from = r.checkpoints[i]
		}
	}

	marks := make([]mark, len(r.lifetimes))
	for i := copy(marks, from.marks); i < len(marks); i++ {
		marks[i] = unmarked
	}

	for i := from.processed; i <= at; i++ {
		if l := r.entryLifetimes[i]; l >= 0 {
			marks[l] = r.advanceMark(marks[l], r.trace.At(i))
		}
	}

	return marks
}

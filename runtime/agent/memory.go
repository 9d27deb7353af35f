package agent

import (
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// memory is the state that survives a crash (LC-104). Slices inside its elements are replaced or appended to, never
// changed in place. So clone copies only the outer ones.
type memory struct {
	model    *message.ModelSet // the last one received; nil before
	revision int               // of the model, including instances added and removed since
	gen      int
	bindings map[string][]string
	bootID   string
	replaced bool // see IsReplaced

	kinds  map[string]*kind
	insts  []instance // by slot
	free   []int32    // slots without instance
	paths  map[string]int32
	order  []int32            // breadth first; replaced, never changed
	byPref map[string][]int32 // importers of a prefix, in that order; replaced, never changed
	digest string             // "" when it must be computed again

	pubSeqs uint64 // highest number published by a removed instance; a new instance at its path continues from there

	jobs []message.Import // of the last JobsDone; never changed

	heard      map[source]heard
	nextPurge  time.Time
	seen, past map[string]*message.RequestResult // IDs of the last messages, in two generations of at most `remembered`
	queue      []item                            // messages that wait, the oldest first
	current    *message.Envelope                 // the message being handled
	result     message.RequestResult             // the result of the current message, if it is a request
	began      time.Time
	fetching   bool // the current message waits for files or probes: no work was done for it yet

	awaited   []awaited // replaced, never changed
	followUps bool      // an instance may need followUp
	restarts  bool      // an instance may need a restart
	nextRetry time.Time // time of the earliest pending retry; zero for none

	restored bool    // restored by New, not announced yet
	again    []int32 // instances to start again after a reboot
}

// remembered is the number of message IDs in one generation (MS-60).
const remembered = 10_000

// item is an entry of the queue: a message, or an unconfirmed import to remove.
type item struct {
	msg    *message.Envelope
	forget *source
}

// source identifies an import (LC-54).
type source struct{ app, prefix, path string }

// heard is the last publication or withdrawal received from a source (MS-60).
type heard struct {
	gen     int
	seq     uint64
	gone    bool // withdrawn: a tombstone
	final   bool // the exporter ended this generation: nothing more comes from it
	suspect bool // restored, not confirmed yet
	at      time.Time
	vars    []model.Variable
}

// instance is an instance on the machine of the agent.
type instance struct {
	path     string
	decl     *model.Instance // its children are not used
	kind     *kind
	parent   int32 // -1 for the scoped instance
	depth    int32 // below the scoped instance
	children []int32
	state    lifecycle.State
	tried    bool      // an automatic start failed while it waited for its parent
	fails    int       // number of failed starts in a row
	retry    time.Time // time of the next try; zero for none
	problem  *lifecycle.Failure
	stateSeq uint64
	imports  [][]message.Import // by index of the prefix in kind.prefixes
	listed   []message.Import   // the same as one list
	service

	version      message.InstanceVersion
	next         message.InstanceVersion // of files that were written since its last start; zero for none
	skip         bool                    // see InstanceRequest.Skip
	halfUpgraded bool                    // an upgrade began while it did not run, and has not succeeded
	drained      bool                    // its exports stay withdrawn until it is stopped
	weight       model.Value             // if set, it is published in place of its own (LC-161)

	policy          *model.Policy    // set while it keeps the policy and kind of an earlier model; immutable
	previous        *message.Values  // those that it keeps, while the model has others; immutable
	vars            []model.Variable // effective exports
	groups          []group          // the same by prefix, plus the variables for other applications
	known           bool             // vars and groups are up to date
	above           []Ancestor       // nil when it must be computed again
	pubSeq          uint64
	keepsExports    bool             // a job that runs again: its last publication stays (LC-174)
	live            bool             // published, not withdrawn
	sent            []publication    // the last publication, one entry for each group
	owed            *Change          // an unfinished update, repeated by the next process; immutable
	requestBindings []message.Target // bindings for export requests
}

// failedIn reports whether the last failure of an instance is one of some operations.
func (in *instance) failedIn(operations ...string) bool {
	return in.problem != nil && slices.Contains(operations, in.problem.Operation)
}

// publication is the message sent for one group.
type publication struct {
	add      *message.ImportAdd
	external bool
}

// group holds the variables published under one prefix.
type group struct {
	prefix    string
	external  bool
	vars      []model.Variable
	consumers []string // see message.ImportAdd.For
}

// flat returns the imports as one list, sorted by prefix, then in order of arrival.
func (in *instance) flat() []message.Import {
	if in.listed != nil {
		return in.listed
	}

	filled := 0
	last := -1
	for k := range in.imports {
		if len(in.imports[k]) > 0 {
			filled++
			last = k
		}
	}

	switch filled {
	case 0:
		return nil
	case 1:
		in.listed = in.imports[last]
	default:
		in.listed = slices.Concat(in.imports...)
	}

	return in.listed
}

func (m *memory) clone() memory {
	c := *m
	c.bindings = maps.Clone(m.bindings)
	c.kinds = maps.Clone(m.kinds)
	c.insts = slices.Clone(m.insts)
	c.free = slices.Clone(m.free)
	c.paths = maps.Clone(m.paths)
	c.heard = maps.Clone(m.heard)
	c.seen = maps.Clone(m.seen)
	c.past = maps.Clone(m.past)
	c.queue = slices.Clone(m.queue)
	c.again = slices.Clone(m.again)

	for i := range c.insts {
		in := &c.insts[i]
		in.imports = slices.Clone(in.imports)
		for k := range in.imports {
			// so that an append does not write into the array of the original
			in.imports[k] = slices.Clip(in.imports[k])
		}
	}

	return c
}

// Clone returns an independent copy of the agent.
func (a *Agent) Clone() *Agent {
	c := *a
	c.memory = a.memory.clone()
	c.seqs = maps.Clone(a.seqs)
	c.binds = maps.Clone(a.binds)
	c.work = slices.Clone(a.work)
	c.answered = maps.Clone(a.answered)
	c.unanswered = slices.Clone(a.unanswered)
	c.out = nil

	return &c
}

// remember records the ID of a message. It reports whether the ID is new (MS-60).
func (m *memory) remember(id string) bool {
	if _, twice := m.recall(id); twice {
		return false
	}

	if m.seen == nil {
		m.seen = map[string]*message.RequestResult{}
	}

	m.seen[id] = nil
	if len(m.seen) >= remembered {
		m.past = m.seen
		m.seen = nil
	}

	return true
}

func (m *memory) recall(id string) (*message.RequestResult, bool) {
	if r, ok := m.seen[id]; ok {
		return r, true
	}
	r, ok := m.past[id]
	return r, ok
}

func (m *memory) conclude(id string, r *message.RequestResult) {
	if _, ok := m.past[id]; ok {
		m.past[id] = r
		return
	}

	if m.seen == nil {
		m.seen = map[string]*message.RequestResult{}
	}

	m.seen[id] = r
}

// InState returns the number of instances in a state.
func (a *Agent) InState(s lifecycle.State) int {
	n := 0
	for _, i := range a.order {
		if a.insts[i].state == s {
			n++
		}
	}
	return n
}

package agent

import (
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// persistentState is the state that survives a crash (LC-104). Slices inside its elements are replaced or appended to,
// but never changed in place, so clone copies only the outer ones.
type memory struct {
	// model is the last model received, or nil before the first one arrives.
	model *message.ModelSet
	// revision is the revision of the model, including the instances added and removed since it arrived.
	revision int
	gen      int
	bindings map[string][]string
	bootID   string
	replaced bool // see IsReplaced

	kinds map[string]*kind
	insts []instance // indexed by slot
	free  []int32
	paths map[string]int32
	// order lists the slots breadth first. The slice is replaced, never modified.
	order []int32
	// importers lists the importers of each prefix, breadth first. The map is replaced, never modified.
	byPref map[string][]int32
	// digest caches the result of modelDigest. It is "" when it must be computed again.
	digest string

	// maxRemovedPubSeq is the highest sequence number that a removed instance has published. A new instance at the same
	// path continues from there.
	pubSeqs uint64

	// jobExports holds the exports of the last JobsDone message. The slice is never modified.
	jobs []message.Import

	heard     map[source]heard
	nextPurge time.Time
	// recentIDs and olderIDs hold the IDs of the last messages with their results, in two generations of at most
	// maxRememberedIDs entries.
	seen, past map[string]*message.RequestResult
	// queue holds the waiting messages, oldest first.
	queue []item
	// current is the message that is being handled.
	current *message.Envelope
	// result is the result of the current message, if that message is a request.
	result message.RequestResult
	began  time.Time
	// fetching is set while the current message waits for files or probes, before any work has been done for it.
	fetching bool

	// postponed lists the start requests that have no result yet. The slice is replaced, never modified.
	awaited   []awaited
	followUps bool
	restarts  bool
	// nextRetry is the time of the earliest pending retry, or zero if there is none.
	nextRetry time.Time

	// restored is set if New has restored the state, and the agent has not announced it yet.
	restored bool
	// startAfterReboot lists the instances to start again after a reboot.
	again []int32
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

// exportRecord is the last publication or withdrawal received from a source (MS-60).
type heard struct {
	gen int
	seq uint64
	// withdrawn means that the record is a tombstone.
	gone bool
	// final means that the exporter has closed this generation, and sends nothing more for it.
	final bool
	// unconfirmed means that the record was restored, and the exporter has not confirmed it yet.
	suspect bool
	at      time.Time
	vars    []model.Variable
}

// instance is an instance on the agent's machine.
type instance struct {
	path     string
	decl     *model.Instance // the declaration, whose children are not used
	kind     *kind
	parent   int32 // slot of the parent, or -1 for the scoped instance
	depth    int32 // distance from the scoped instance
	children []int32
	state    lifecycle.State
	// autoStartFailed is set if an automatic start failed while the instance was waiting for its parent.
	tried bool
	// failedStarts is the number of consecutive failed starts.
	fails int
	// retryAt is the time of the next start attempt, or zero if there is none.
	retry    time.Time
	problem  *lifecycle.Failure
	stateSeq uint64
	// imports holds the imports of each prefix, in the order of component.prefixes.
	imports [][]message.Import
	// cachedImports caches the result of allImports.
	listed []message.Import
	service

	version message.InstanceVersion
	// nextVersion is the version of the files written since the last start, or zero if there are none.
	next message.InstanceVersion
	skip bool // see InstanceRequest.Skip
	// halfUpgraded is set if an upgrade began while the instance was not running, and has not succeeded.
	halfUpgraded bool
	// drained means that the exports stay withdrawn until the instance is stopped.
	drained bool
	// weight, if set, is published instead of the instance's own weight (LC-161).
	weight model.Value

	// policy is set while the instance keeps the policy and the component of a previous model. It is immutable.
	policy *model.Policy
	// previousValues holds the values that the instance keeps while the model has different ones. It is immutable.
	previous *message.Values
	// exports holds the effective exports.
	vars []model.Variable
	// groups holds the exports grouped by prefix, plus the variables for other applications.
	groups []group
	// exportsValid means that exports and groups are up to date.
	known bool
	// cachedAncestors caches the result of ancestorsOf. It is nil when it must be computed again.
	above  []Ancestor
	pubSeq uint64
	// keepsExports is set for a job that runs again while its last publication stays in place (LC-174).
	keepsExports bool
	// published means that the exports were published and have not been withdrawn.
	live bool
	// publications holds the last publication, with one entry for each group.
	sent []publication
	// pendingUpdate is the change of an unfinished update, which the next process repeats. It is immutable.
	owed *Change
	// requestBindings lists the bindings through which the agent receives export requests for the instance.
	requestBindings []message.Target
}

// failedIn reports whether the last failure of the instance occurred in one of the given operations.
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
			// Clip the slice, so that an append does not write into the array of the original.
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

// lookupResult returns the stored result of a message, which may be nil, and reports whether its ID is known.
func (m *memory) recall(id string) (*message.RequestResult, bool) {
	if r, ok := m.seen[id]; ok {
		return r, true
	}
	r, ok := m.past[id]
	return r, ok
}

// storeResult records the result of a message, so that it can be sent again if the message is repeated.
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

// InState returns the number of instances that are in state s.
func (a *Agent) InState(s lifecycle.State) int {
	n := 0
	for _, i := range a.order {
		if a.insts[i].state == s {
			n++
		}
	}
	return n
}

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
type persistentState struct {
	// model is the last model received, or nil before the first one arrives.
	model *message.ModelSet
	// revision is the revision of the model, including the instances added and removed since it arrived.
	revision int
	gen      int
	bindings map[string][]string
	bootID   string
	replaced bool // see IsReplaced

	components map[string]*componentInfo
	instances  []instance // indexed by slot
	freeSlots  []int32
	slotByPath map[string]int32
	// order lists the slots breadth first. The slice is replaced, never modified.
	order []int32
	// importers lists the importers of each prefix, breadth first. The map is replaced, never modified.
	importers map[string][]int32
	// digest caches the result of modelDigest. It is "" when it must be computed again.
	digest string

	// maxRemovedPubSeq is the highest sequence number that a removed instance has published. A new instance at the same
	// path continues from there.
	maxRemovedPubSeq uint64

	// jobExports holds the exports of the last JobsDone message. The slice is never modified.
	jobExports []message.Import

	received  map[source]exportRecord
	nextPurge time.Time
	// recentIDs and olderIDs hold the IDs of the last messages with their results, in two generations of at most
	// maxRememberedIDs entries.
	recentIDs, olderIDs map[string]*message.RequestResult
	// queue holds the waiting messages, oldest first.
	queue []queueItem
	// current is the message that is being handled.
	current *message.Envelope
	// result is the result of the current message, if that message is a request.
	result       message.RequestResult
	currentSince time.Time
	// fetching is set while the current message waits for files or probes, before any work has been done for it.
	fetching bool

	// postponed lists the start requests that have no result yet. The slice is replaced, never modified.
	postponed       []postponedStart
	mayNeedFollowUp bool
	mayNeedRestart  bool
	// nextRetry is the time of the earliest pending retry, or zero if there is none.
	nextRetry time.Time

	// restored is set if New has restored the state, and the agent has not announced it yet.
	restored bool
	// startAfterReboot lists the instances to start again after a reboot.
	startAfterReboot []int32
}

// maxRememberedIDs is the number of message IDs in one generation (MS-60).
const maxRememberedIDs = 10_000

// queueItem is an entry of the queue: a message, or an unconfirmed import to remove.
type queueItem struct {
	msg         *message.Envelope
	unconfirmed *source
}

// source identifies an import (LC-54).
type source struct{ app, prefix, path string }

// exportRecord is the last publication or withdrawal received from a source (MS-60).
type exportRecord struct {
	gen int
	seq uint64
	// withdrawn means that the record is a tombstone.
	withdrawn bool
	// final means that the exporter has closed this generation, and sends nothing more for it.
	final bool
	// unconfirmed means that the record was restored, and the exporter has not confirmed it yet.
	unconfirmed bool
	receivedAt  time.Time
	vars        []model.Variable
}

// instance is an instance on the agent's machine.
type instance struct {
	path      string
	decl      *model.Instance // the declaration, whose children are not used
	component *componentInfo
	parent    int32 // slot of the parent, or -1 for the scoped instance
	depth     int32 // distance from the scoped instance
	children  []int32
	state     lifecycle.State
	// autoStartFailed is set if an automatic start failed while the instance was waiting for its parent.
	autoStartFailed bool
	// failedStarts is the number of consecutive failed starts.
	failedStarts int
	// retryAt is the time of the next start attempt, or zero if there is none.
	retryAt  time.Time
	problem  *lifecycle.Failure
	stateSeq uint64
	// imports holds the imports of each prefix, in the order of component.prefixes.
	imports [][]message.Import
	// cachedImports caches the result of allImports.
	cachedImports []message.Import
	service

	version message.InstanceVersion
	// nextVersion is the version of the files written since the last start, or zero if there are none.
	nextVersion message.InstanceVersion
	skip        bool // see InstanceRequest.Skip
	// halfUpgraded is set if an upgrade began while the instance was not running, and has not succeeded.
	halfUpgraded bool
	// drained means that the exports stay withdrawn until the instance is stopped.
	drained bool
	// weight, if set, is published instead of the instance's own weight (LC-161).
	weight model.Value

	// policy is set while the instance keeps the policy and the component of a previous model. It is immutable.
	policy *model.Policy
	// previousValues holds the values that the instance keeps while the model has different ones. It is immutable.
	previousValues *message.Values
	// exports holds the effective exports.
	exports []model.Variable
	// groups holds the exports grouped by prefix, plus the variables for other applications.
	groups []exportGroup
	// exportsValid means that exports and groups are up to date.
	exportsValid bool
	// cachedAncestors caches the result of ancestorsOf. It is nil when it must be computed again.
	cachedAncestors []Ancestor
	pubSeq          uint64
	// keepsExports is set for a job that runs again while its last publication stays in place (LC-174).
	keepsExports bool
	// published means that the exports were published and have not been withdrawn.
	published bool
	// publications holds the last publication, with one entry for each group.
	publications []publication
	// pendingUpdate is the change of an unfinished update, which the next process repeats. It is immutable.
	pendingUpdate *Change
	// requestBindings lists the bindings through which the agent receives export requests for the instance.
	requestBindings []message.Target
}

// failedIn reports whether the last failure of the instance occurred in one of the given operations.
func (inst *instance) failedIn(operations ...string) bool {
	return inst.problem != nil && slices.Contains(operations, inst.problem.Operation)
}

// publication is the message sent for one group.
type publication struct {
	add      *message.ImportAdd
	external bool
}

// exportGroup holds the variables published under one prefix.
type exportGroup struct {
	prefix    string
	external  bool
	vars      []model.Variable
	consumers []string // see message.ImportAdd.For
}

// allImports returns the imports as one list, sorted by prefix, then in order of arrival.
func (inst *instance) allImports() []message.Import {
	if inst.cachedImports != nil {
		return inst.cachedImports
	}

	filled := 0
	last := -1
	for k := range inst.imports {
		if len(inst.imports[k]) > 0 {
			filled++
			last = k
		}
	}

	switch filled {
	case 0:
		return nil
	case 1:
		inst.cachedImports = inst.imports[last]
	default:
		inst.cachedImports = slices.Concat(inst.imports...)
	}

	return inst.cachedImports
}

// clone returns a copy of the state with its own maps, top-level slices and lists of imports. The copy is not deep:
// other values that the instances refer to stay shared.
func (ps *persistentState) clone() persistentState {
	c := *ps
	c.bindings = maps.Clone(ps.bindings)
	c.components = maps.Clone(ps.components)
	c.instances = slices.Clone(ps.instances)
	c.freeSlots = slices.Clone(ps.freeSlots)
	c.slotByPath = maps.Clone(ps.slotByPath)
	c.received = maps.Clone(ps.received)
	c.recentIDs = maps.Clone(ps.recentIDs)
	c.olderIDs = maps.Clone(ps.olderIDs)
	c.queue = slices.Clone(ps.queue)
	c.startAfterReboot = slices.Clone(ps.startAfterReboot)

	for i := range c.instances {
		inst := &c.instances[i]
		inst.imports = slices.Clone(inst.imports)
		for k := range inst.imports {
			// Clip the slice, so that an append does not write into the array of the original.
			inst.imports[k] = slices.Clip(inst.imports[k])
		}
	}

	return c
}

// Clone returns an independent copy of the agent.
func (a *Agent) Clone() *Agent {
	c := *a
	c.persistentState = a.persistentState.clone()
	c.targetSeqs = maps.Clone(a.targetSeqs)
	c.bindCounts = maps.Clone(a.bindCounts)
	c.work = slices.Clone(a.work)
	c.answeredAt = maps.Clone(a.answeredAt)
	c.unanswered = slices.Clone(a.unanswered)
	c.effects = nil

	return &c
}

// rememberMessage records the ID of a message. It reports whether the ID is new (MS-60).
func (ps *persistentState) rememberMessage(id string) bool {
	if _, known := ps.lookupResult(id); known {
		return false
	}

	if ps.recentIDs == nil {
		ps.recentIDs = map[string]*message.RequestResult{}
	}

	ps.recentIDs[id] = nil
	if len(ps.recentIDs) >= maxRememberedIDs {
		ps.olderIDs = ps.recentIDs
		ps.recentIDs = nil
	}

	return true
}

// lookupResult returns the stored result of a message, which may be nil, and reports whether its ID is known.
func (ps *persistentState) lookupResult(id string) (*message.RequestResult, bool) {
	if r, ok := ps.recentIDs[id]; ok {
		return r, true
	}
	r, ok := ps.olderIDs[id]
	return r, ok
}

// storeResult records the result of a message, so that it can be sent again if the message is repeated.
func (ps *persistentState) storeResult(id string, r *message.RequestResult) {
	if _, ok := ps.olderIDs[id]; ok {
		ps.olderIDs[id] = r
		return
	}

	if ps.recentIDs == nil {
		ps.recentIDs = map[string]*message.RequestResult{}
	}

	ps.recentIDs[id] = r
}

// InState returns the number of instances that are in state s.
func (a *Agent) InState(s lifecycle.State) int {
	n := 0
	for _, i := range a.order {
		if a.instances[i].state == s {
			n++
		}
	}
	return n
}

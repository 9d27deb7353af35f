package simulator

import "time"

// eventKind says what an event means.
type eventKind uint8

const (
	onTimer          eventKind = iota // the delay of a Wait effect has elapsed
	onBrokerArrival                   // a message of a client reaches the broker
	onClientArrival                   // a message in the queue of a client reaches it
	onRecipeEnded                     // a recipe finishes
	onService                         // a service becomes ready or exits
	onConnect                         // a client connects to the broker
	onLost                            // a client notices that the broker is unreachable
	onCreated                         // a target has created a machine
	onConfigured                      // a target has configured a machine
	onBoot                            // the agent of a machine starts
	onTerminated                      // a target has terminated a machine
	onMachineQueried                  // a target reports whether a machine runs
	onBrokerStart                     // the broker starts again
	onAlreadyCreated                  // a target that was asked again for a machine returns the existing one
	onExternalAction                  // a message was sent or a file was written for a command
	onPoll                            // a check measures its instances
	onPromotionDue                    // a standby may take over
)

// happensOnMachine reports whether the event happens on a machine, and must therefore wait while the machine is paused.
func (k eventKind) happensOnMachine() bool {
	switch k {
	case onTimer, onRecipeEnded, onService, onBoot, onLost:
		return true
	}

	return false
}

// event is a scheduled event of one client. It is small and has no pointer, so a queue of millions is cheap.
type event struct {
	at     time.Duration
	seq    uint64
	arg    uint64 // depends on the kind: a generation, a run or a timer
	client int32  // index of the client
	kind   eventKind
	idle   bool // whether it repeats forever at rest, like heartbeats and checks
}

func (e *event) before(o *event) bool {
	if e.at != o.at {
		return e.at < o.at
	}

	return e.seq < o.seq
}

// eventQueue orders events by time, then by sequence number. It is a heap with four children per node, which is half as
// deep as a binary heap and lets the children share a cache line.
type eventQueue struct {
	heap []event
	seq  uint64
	busy int // number of events that are not idle
}

func (q *eventQueue) push(e event) {
	e.seq = q.seq
	q.seq++

	if !e.idle {
		q.busy++
	}

	q.heap = append(q.heap, e)
	q.siftUp(len(q.heap) - 1)
}

// nextTime returns the time of the first event.
func (q *eventQueue) nextTime() (time.Duration, bool) {
	if len(q.heap) == 0 {
		return 0, false
	}
	return q.heap[0].at, true
}

func (q *eventQueue) pop() (event, bool) {
	n := len(q.heap)
	if n == 0 {
		return event{}, false
	}

	first := q.heap[0]
	q.heap[0] = q.heap[n-1]
	q.heap = q.heap[:n-1]
	q.siftDown(0)

	if !first.idle {
		q.busy--
	}

	return first, true
}

func (q *eventQueue) siftUp(i int) {
	e := q.heap[i]
	for i > 0 {
		parent := (i - 1) / 4
		if !e.before(&q.heap[parent]) {
			break
		}
		q.heap[i] = q.heap[parent]
		i = parent
	}

	q.heap[i] = e
}

// siftDown moves the event at index i down the heap, in which a node has four children, until no child is due before
// it.
func (q *eventQueue) siftDown(i int) {
	n := len(q.heap)
	if i >= n {
		return
	}

	e := q.heap[i]
	for {
		smallest := 4*i + 1
		if smallest >= n {
			break
		}

		end := min(smallest+4, n)
		for c := smallest + 1; c < end; c++ {
			if q.heap[c].before(&q.heap[smallest]) {
				smallest = c
			}
		}

		if !q.heap[smallest].before(&e) {
			break
		}

		q.heap[i] = q.heap[smallest]
		i = smallest
	}

	q.heap[i] = e
}

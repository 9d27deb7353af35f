package reconnect

import (
	"errors"
	"time"

	"github.com/roboconf/workbench/runtime/bus"
)

// supervisor decides when to connect and reconnect (MS-76). It is a state machine: events in, actions out. It uses no
// clock and no random source of its own.
type supervisor struct {
	pace      Backoff
	addresses []string
	chance    func() float64 // in [0,1)

	status  bus.Status
	left    []string // addresses of this round that were not tried
	address string   // the address that is being tried or used
	reason  string   // the description of the last problem
	delay   time.Duration
	since   time.Time // when the connection became ready
}

// supervisorEvent is an input of the supervisor.
type happening uint8

const (
	begun      happening = iota // the client was created
	opened                      // the connection is open
	configured                  // queue and bindings exist
	passive                     // another client consumes the queue, so this one waits
	broke                       // dialing or configuring failed, or the connection was lost
	due                         // a pause is over
	ended                       // the client is closed
)

// action is something that the supervisor requests. The actions of one step are executed in order.
type action struct {
	do      actionKind
	address string        // for actionDial
	after   time.Duration // for actionWait
	err     error         // for actionReportLoss and actionReportFailure
}

type actionKind uint8

const (
	dial actionKind = iota
	configure
	serve         // report Connected and send the waiting messages
	hangUp        // close the connection
	reportLoss    // report the loss of a ready connection
	reportFailure // report an error that a retry will not fix soon
	wait
)

// step applies one event and returns the resulting actions. err is only set for eventPassive and eventBroken.
func (m *supervisor) step(now time.Time, what happening, err error) []action {
	if m.status == bus.Closed {
		return nil
	}

	switch what {
	case begun, due:
		return m.round()
	case opened:
		m.status = bus.Configuring
		return []action{{do: configure}}
	case configured:
		m.status = bus.Ready
		m.reason = ""
		m.since = now
		return []action{{do: serve}}
	case passive:
		m.reason = err.Error()
		m.status = bus.Failing
		return []action{{do: reportFailure, err: err}}
	case broke:
		return m.broke(now, err)
	}

	had := m.status == bus.Configuring || m.status == bus.Ready || m.status == bus.Failing
	m.status = bus.Closed
	if had {
		return []action{{do: hangUp}}
	}

	return nil
}

// startRound starts a round in which every address is tried once, in random order.
func (m *supervisor) round() []action {
	m.left = append(m.left[:0], m.addresses...)
	for i := len(m.left) - 1; i > 0; i-- {
		j := int(m.chance() * float64(i+1))
		m.left[i], m.left[j] = m.left[j], m.left[i]
	}
	return m.next()
}

func (m *supervisor) next() []action {
	m.status = bus.Connecting
	m.address = m.left[0]
	m.left = m.left[1:]
	return []action{{do: dial, address: m.address}}
}

// handleFailure returns the actions after a connection has failed or was lost: try the next address of the round, or
// wait before the next round.
func (m *supervisor) broke(now time.Time, err error) []action {
	var actions []action
	was := m.status
	m.reason = err.Error()
	if was != bus.Connecting {
		actions = append(actions, action{do: hangUp})
	}

	if was == bus.Ready {
		actions = append(actions, action{do: reportLoss, err: err})
		if now.Sub(m.since) >= m.pace.Steady {
			m.delay = 0
		}
	}

	if permanent := (*PermanentError)(nil); errors.As(err, &permanent) {
		m.status = bus.Failing
		return append(actions, action{do: reportFailure, err: err}, action{do: wait, after: m.jitter(m.pace.Failing)})
	}

	if was == bus.Connecting && len(m.left) > 0 {
		return m.next()
	}

	m.status = bus.Backoff
	m.delay = min(max(2*m.delay, m.pace.First), m.pace.Longest)
	return append(actions, action{do: wait, after: m.jitter(m.delay)})
}

// jitter changes a pause by up to 20 %, so that a thousand agents do not reconnect at the same moment.
func (m *supervisor) jitter(d time.Duration) time.Duration {
	return time.Duration(float64(d) * (0.8 + 0.4*m.chance()))
}

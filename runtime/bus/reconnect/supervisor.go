package reconnect

import (
	"errors"
	"time"

	"github.com/roboconf/workbench/runtime/bus"
)

// supervisor decides when to connect and reconnect (MS-76). It is a state machine: events in, actions out. It uses no
// clock and no random source of its own.
type supervisor struct {
	backoff   Backoff
	addresses []string
	random    func() float64 // in [0,1)

	status     bus.Status
	untried    []string // addresses of this round that were not tried
	address    string   // the address that is being tried or used
	reason     string   // the description of the last problem
	delay      time.Duration
	readySince time.Time // when the connection became ready
}

// supervisorEvent is an input of the supervisor.
type supervisorEvent uint8

const (
	eventCreated    supervisorEvent = iota // the client was created
	eventOpened                            // the connection is open
	eventConfigured                        // queue and bindings exist
	eventPassive                           // another client consumes the queue, so this one waits
	eventBroken                            // dialing or configuring failed, or the connection was lost
	eventTimer                             // a pause is over
	eventClosed                            // the client is closed
)

// action is something that the supervisor requests. The actions of one step are executed in order.
type action struct {
	kind    actionKind
	address string        // for actionDial
	after   time.Duration // for actionWait
	err     error         // for actionReportLoss and actionReportFailure
}

type actionKind uint8

const (
	actionDial actionKind = iota
	actionConfigure
	actionServe         // report Connected and send the waiting messages
	actionDisconnect    // close the connection
	actionReportLoss    // report the loss of a ready connection
	actionReportFailure // report an error that a retry will not fix soon
	actionWait
)

// step applies one event and returns the resulting actions. err is only set for eventPassive and eventBroken.
func (m *supervisor) step(now time.Time, ev supervisorEvent, err error) []action {
	if m.status == bus.Closed {
		return nil
	}

	switch ev {
	case eventCreated, eventTimer:
		return m.startRound()
	case eventOpened:
		m.status = bus.Configuring
		return []action{{kind: actionConfigure}}
	case eventConfigured:
		m.status = bus.Ready
		m.reason = ""
		m.readySince = now
		return []action{{kind: actionServe}}
	case eventPassive:
		m.reason = err.Error()
		m.status = bus.Failing
		return []action{{kind: actionReportFailure, err: err}}
	case eventBroken:
		return m.handleFailure(now, err)
	}

	had := m.status == bus.Configuring || m.status == bus.Ready || m.status == bus.Failing
	m.status = bus.Closed
	if had {
		return []action{{kind: actionDisconnect}}
	}

	return nil
}

// startRound starts a round in which every address is tried once, in random order.
func (m *supervisor) startRound() []action {
	m.untried = append(m.untried[:0], m.addresses...)
	for i := len(m.untried) - 1; i > 0; i-- {
		j := int(m.random() * float64(i+1))
		m.untried[i], m.untried[j] = m.untried[j], m.untried[i]
	}
	return m.dialNext()
}

func (m *supervisor) dialNext() []action {
	m.status = bus.Connecting
	m.address = m.untried[0]
	m.untried = m.untried[1:]
	return []action{{kind: actionDial, address: m.address}}
}

// handleFailure returns the actions after a connection has failed or was lost: try the next address of the round, or
// wait before the next round.
func (m *supervisor) handleFailure(now time.Time, err error) []action {
	var actions []action
	was := m.status
	m.reason = err.Error()
	if was != bus.Connecting {
		actions = append(actions, action{kind: actionDisconnect})
	}

	if was == bus.Ready {
		actions = append(actions, action{kind: actionReportLoss, err: err})
		if now.Sub(m.readySince) >= m.backoff.Steady {
			m.delay = 0
		}
	}

	if permanent := (*PermanentError)(nil); errors.As(err, &permanent) {
		m.status = bus.Failing
		return append(actions, action{kind: actionReportFailure, err: err}, action{
			kind:  actionWait,
			after: m.jitter(m.backoff.Failing),
		})
	}

	if was == bus.Connecting && len(m.untried) > 0 {
		return m.dialNext()
	}

	m.status = bus.Backoff
	m.delay = min(max(2*m.delay, m.backoff.First), m.backoff.Longest)
	return append(actions, action{kind: actionWait, after: m.jitter(m.delay)})
}

// jitter changes a pause by up to 20 %, so that a thousand agents do not reconnect at the same moment.
func (m *supervisor) jitter(d time.Duration) time.Duration {
	return time.Duration(float64(d) * (0.8 + 0.4*m.random()))
}

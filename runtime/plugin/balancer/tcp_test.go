package balancer

import (
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/model"
)

func TestConnectionsAreShared(t *testing.T) {
	simulate(t, model.BalanceTCP, false, func(t *testing.T, n *network) {
		n.serveLines("a")
		n.serveLines("c")
		n.setMembers("a", "b", "c")

		first := n.connect()
		answers := map[string]int{first.ask(""): 1}
		for range 9 {
			answers[n.connect().ask("")]++
		}

		expect(t, "connections of a", answers["a"], 5)
		expect(t, "connections of c", answers["c"], 5)

		n.setMembers("c")
		expect(t, "an open connection of a removed replica", first.ask(""), "a")
		expect(t, "a new connection", n.connect().ask(""), "c")
	})
}

// These are the statuses of a check.
const (
	primary = http.StatusOK
	standby = http.StatusServiceUnavailable
	silent  = 0
)

// round is the longest time until the load balancer has the next answer of a member.
const round = checkTimeout + checkPause + time.Millisecond

// simulateCluster runs a test with the primary a, the standby b, and a session on the primary.
func simulateCluster(t *testing.T, test func(t *testing.T, n *network, a, b *atomic.Int32, session caller)) {
	simulate(t, model.BalanceTCP, true, func(t *testing.T, n *network) {
		n.serveLines("a")
		n.serveLines("b")
		a, b := n.serveRole("a", primary), n.serveRole("b", standby)
		n.setMembers("b", "a")

		session := n.connect()
		expect(t, "the first session", session.ask(""), "a")
		test(t, n, a, b, session)
	})
}

func TestOnlyThePrimaryGetsConnections(t *testing.T) {
	simulateCluster(t, func(t *testing.T, n *network, _, _ *atomic.Int32, _ caller) {
		for range 4 {
			expect(t, "answer", n.connect().ask(""), "a")
		}
	})
}

func TestConnectionsWaitForAFailover(t *testing.T) {
	simulateCluster(t, func(t *testing.T, n *network, a, b *atomic.Int32, session caller) {
		a.Store(silent)
		n.unplug("a:80")
		time.AfterFunc(25*time.Second, func() { b.Store(primary) })

		began := time.Now()
		expect(t, "a new connection", n.connect().ask(""), "b")
		expect(t, "it waited for one more check at most", time.Since(began) <= 25*time.Second+checkPause, true)
		expect(t, "the old session", session.ask(""), "closed")
	})
}

func TestConnectionsDoNotWaitForEver(t *testing.T) {
	simulateCluster(t, func(t *testing.T, n *network, a, _ *atomic.Int32, session caller) {
		a.Store(standby)
		advance(round)
		expect(t, "a session on a demoted primary", session.ask(""), "closed")

		began := time.Now()
		expect(t, "a new connection", n.connect().ask(""), "closed")
		expect(t, "time", time.Since(began), FailoverHoldTime)

		a.Store(primary)
		expect(t, "after its promotion", n.connect().ask(""), "a")
	})
}

func TestSilenceDoesNotCutSessionsAtOnce(t *testing.T) {
	simulateCluster(t, func(t *testing.T, n *network, a, _ *atomic.Int32, session caller) {
		a.Store(silent)
		advance(sessionSilence - round)
		expect(t, "before the limit", session.ask(""), "a")

		advance(2 * round)
		expect(t, "after the limit", session.ask(""), "closed")
	})
}

func TestAPrimaryThatWakesUpGetsNothing(t *testing.T) {
	simulateCluster(t, func(t *testing.T, n *network, a, b *atomic.Int32, _ caller) {
		a.Store(silent)
		advance(25 * time.Second)
		b.Store(primary)
		session := n.connect()
		expect(t, "after the failover", session.ask(""), "b")

		a.Store(primary)
		advance(round)
		expect(t, "a new connection", n.connect().ask(""), "b")
		expect(t, "the session", session.ask(""), "b")
	})
}

func TestAWithdrawnPrimaryServesUntilItHandsOver(t *testing.T) {
	simulateCluster(t, func(t *testing.T, n *network, a, b *atomic.Int32, session caller) {
		n.setMembers("b", "a-")
		advance(time.Hour)
		expect(t, "the session", session.ask(""), "a")
		expect(t, "a new connection", n.connect().ask(""), "a")

		a.Store(standby)
		b.Store(primary)
		advance(round)
		expect(t, "the session after the handover", session.ask(""), "closed")
		expect(t, "a connection after the handover", n.connect().ask(""), "b")
	})
}

// advance lets virtual time pass, and waits until the load balancer has reacted.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

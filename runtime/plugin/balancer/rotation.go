package balancer

// health is what the load balancer has seen of a member. A higher value is worse.
type health uint8

const (
	healthy health = iota
	// stalled means that the member accepts connections, but does not answer. It may be frozen, or only busy.
	stalled
	// unreachable means that the member refuses connections, or does not accept them in time.
	unreachable
)

// turn is the state of a member in the rotation of a pool without a primary.
type turn struct {
	weight  int
	health  health
	probing bool // a probe is finding out whether the member is healthy
	credit  int  // grows while the member waits for its turn
}

// rank returns 0 for the members that normally get the calls, and higher numbers for those that only get calls if there
// is no better one.
func (t *turn) rank() int {
	state := t.health
	if t.probing { // A request that reaches a frozen member is stuck there, so the others get them until it answers.
		state = max(state, stalled)
	}

	if t.weight == 0 {
		return 2*int(state) + 1
	}

	return 2 * int(state)
}

// nextTurn returns the index of the member that gets the next call, or -1 if none can. It uses the smooth weighted round
// robin of nginx, which spreads the turns of each member evenly.
func nextTurn(turns []*turn) int {
	bestRank := 2 * int(unreachable)
	for _, t := range turns {
		bestRank = min(bestRank, t.rank())
	}

	chosen, total := -1, 0
	for k, t := range turns {
		if t.health == unreachable || t.rank() != bestRank {
			continue
		}

		t.credit += max(t.weight, 1)
		total += max(t.weight, 1)
		if chosen < 0 || t.credit > turns[chosen].credit {
			chosen = k
		}
	}

	if chosen >= 0 {
		turns[chosen].credit -= total
	}

	return chosen
}

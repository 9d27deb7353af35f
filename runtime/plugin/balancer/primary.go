package balancer

import (
	"encoding/json"
	"net/http"
	"time"
)

// These durations say what follows when a member stops answering its check. Only the program that answers the check may
// have failed, so the sessions get much more time than new connections.
const (
	// admitSilence is how long a silent primary still gets new connections.
	admitSilence = 5 * time.Second
	// sessionSilence is how long a silent primary keeps its connections, unless another member becomes the primary.
	sessionSilence = 30 * time.Second
	// forgetSilence is how long a withdrawn member is still asked. Its address may then go to another machine.
	forgetSilence = 10 * time.Second
)

// answer is the result of one check.
type answer uint8

const (
	noAnswer answer = iota
	isStandby
	isPrimary
)

// readAnswer interprets the response to a check. Patroni answers 200 as soon as a member has won the election, but
// calls it a replica until it is promoted. Until then, the member would refuse all writes.
func readAnswer(status int, body []byte) answer {
	var member struct{ Role string }
	_ = json.Unmarshal(body, &member) // Other checks may answer with any text.

	if status != http.StatusOK || member.Role == "replica" {
		return isStandby
	}

	return isPrimary
}

// role is what the checks of one member have shown.
type role struct {
	withdrawn bool
	// claims means that the last answer of the member was isPrimary.
	claims bool
	// claimedAt is when the member began to claim. Silence does not change it, because a primary that wakes up after a
	// failover answers isPrimary for a moment. It is zero for a claim that began after the member was withdrawn.
	claimedAt time.Time
	// heardAt is the time of the last answer, or else the time at which the member was added.
	heardAt time.Time
}

// record notes the result of a check.
func (r *role) record(now time.Time, a answer) {
	if a == noAnswer || r.isForgotten(now) {
		return
	}

	if a == isPrimary && !r.claims {
		r.claimedAt = now
		if r.withdrawn {
			r.claimedAt = time.Time{}
		}
	}

	r.claims = a == isPrimary
	r.heardAt = now
}

// setWithdrawn records whether the member is still imported. A member that is imported again is asked again.
func (r *role) setWithdrawn(now time.Time, withdrawn bool) {
	if r.withdrawn && !withdrawn && r.claims && r.claimedAt.IsZero() {
		r.claimedAt = now
	}

	r.withdrawn = withdrawn
}

// isForgotten reports whether a withdrawn member has been silent for so long that its answers no longer count.
func (r *role) isForgotten(now time.Time) bool {
	return r.withdrawn && now.Sub(r.heardAt) >= forgetSilence
}

// choosePrimary returns the index of the member that gets new connections, or -1 if they must wait. Among the members
// that claim to be the primary, it chooses the one that began last.
func choosePrimary(now time.Time, roles []*role) int {
	chosen := -1
	for k, r := range roles {
		isCandidate := r.claims && now.Sub(r.heardAt) < admitSilence
		if isCandidate && (chosen < 0 || r.claimedAt.After(roles[chosen].claimedAt)) {
			chosen = k
		}
	}

	return chosen
}

// keepsSessions reports whether the open connections to the member at an index may continue.
func keepsSessions(now time.Time, roles []*role, index int) bool {
	if primary := choosePrimary(now, roles); primary >= 0 {
		return primary == index
	}

	return roles[index].claims && now.Sub(roles[index].heardAt) < sessionSilence
}

// Package failover decides which members of a simulated cluster serve.
//
// It follows what recipes declare in model.Cluster. No manager takes part, because real clusters elect on their own.
package failover

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
)

// Condition is how a member appears to the others.
type Condition uint8

// The conditions.
const (
	Down     Condition = iota // it has crashed, is paused or cut off, or has not started
	Stopping                  // it is being stopped on purpose
	Up
)

// Member is an instance of the cluster's component.
type Member struct {
	Path string
	Condition
}

// Change is a kind of event in a cluster.
type Change uint8

// The changes.
const (
	Formed       Change = iota + 1 // all members have started, and Path is the first primary
	FailedOver                     // Path is promoted, because From was lost
	SwitchedOver                   // Path is promoted, because From was stopped
	QuorumLost
	QuorumRegained
)

// Event is something that has happened in a cluster.
type Event struct {
	Change
	Path, From string
}

// Cluster is the state of one cluster. The zero value has no members yet.
type Cluster struct {
	// joined are the members that have run at some time. A member that is only declared does not count for the quorum.
	joined []string
	up     []string
	// hadMajority means that more than half of the declared members have run at the same time.
	hadMajority bool
	hasMajority bool
	announced   bool // Formed has been reported

	primary  string
	promoted bool // a standby has taken over, so the primary is no longer simply the first member
	// due is the time of the next promotion, or 0 if none is under way.
	due       time.Duration
	switching bool // that promotion is a switchover, which continues even if the primary returns

	serving []string
}

// Primary returns the path of the primary, which may be down. It is "" if there has been none yet.
func (c *Cluster) Primary() string { return c.primary }

// Serves reports whether a member answers calls.
func (c *Cluster) Serves(path string) bool { return slices.Contains(c.serving, path) }

// Serving returns the members that answer calls. Callers must not change the list.
func (c *Cluster) Serving() []string { return c.serving }

// HasMajority reports whether more than half of the members run.
func (c *Cluster) HasMajority() bool { return c.hasMajority }

// Due returns the time at which Step must be called again, or 0.
func (c *Cluster) Due() time.Duration { return c.due }

// ForgetPromotions makes the next Step choose the first member that runs as the primary, as at the start.
func (c *Cluster) ForgetPromotions() { c.promoted = false }

// Step updates the cluster from the conditions of its members, which are in the order of their declaration. hasQuorum
// says whether the quorum that a failover needs is there. It is true if none is needed.
func (c *Cluster) Step(now time.Duration, settings model.Cluster, members []Member, hasQuorum bool) (events []Event) {
	c.countMembers(members)

	if change := c.updateMajority(len(members)); change != 0 && settings.Majority {
		events = append(events, Event{Change: change})
	}

	mayServe := !settings.Majority || c.hasMajority
	c.serving = nil

	if !settings.HasPrimary() {
		if mayServe {
			c.serving = c.up
		}

		return events
	}

	canElect := hasQuorum && mayServe
	if event := c.elect(now, settings, members, canElect); event.Change != 0 {
		events = append(events, event)
	}

	if mayServe && c.primaryAcceptsWrites(settings, hasQuorum) {
		c.serving = []string{c.primary}
	}

	return events
}

// countMembers updates the lists of the members that run, and of those that have joined and still exist.
func (c *Cluster) countMembers(members []Member) {
	var joined, up []string
	for _, m := range members {
		if m.Condition == Up {
			up = append(up, m.Path)
		}
		if m.Condition == Up || slices.Contains(c.joined, m.Path) {
			joined = append(joined, m.Path)
		}
	}

	c.joined = joined
	c.up = up
}

// updateMajority returns QuorumLost or QuorumRegained if the majority has changed since it was first reached.
func (c *Cluster) updateMajority(declared int) Change {
	if !c.hadMajority {
		c.hasMajority = 2*len(c.up) > declared
		c.hadMajority = c.hasMajority
		return 0
	}

	had := c.hasMajority
	c.hasMajority = 2*len(c.up) > len(c.joined)

	switch {
	case had && !c.hasMajority:
		return QuorumLost
	case !had && c.hasMajority:
		return QuorumRegained
	}

	return 0
}

// elect keeps the primary, or begins, abandons or completes the promotion of a standby.
func (c *Cluster) elect(now time.Duration, settings model.Cluster, members []Member, canElect bool) Event {
	isSound := c.primary == "" || (slices.Contains(c.up, c.primary) && !c.switching)
	if isSound {
		c.due = 0
		return c.chooseFirstPrimary(len(members), canElect)
	}

	standby := slices.IndexFunc(c.up, func(path string) bool { return path != c.primary })
	if standby < 0 || !canElect {
		c.due = 0
		c.switching = false
		return Event{}
	}

	if c.due == 0 {
		c.beginPromotion(now, settings, slices.Contains(members, Member{c.primary, Stopping}))
	}

	if c.due == 0 || now < c.due {
		return Event{}
	}

	event := Event{Change: FailedOver, Path: c.up[standby], From: c.primary}
	if c.switching {
		event.Change = SwitchedOver
	}

	c.primary = event.Path
	c.promoted = true
	c.due = 0
	c.switching = false

	return event
}

// chooseFirstPrimary makes the first member that runs the primary, unless a standby has been promoted. The result
// therefore does not depend on the order in which the members start.
func (c *Cluster) chooseFirstPrimary(declared int, canElect bool) Event {
	if c.promoted || !canElect || len(c.up) == 0 {
		return Event{}
	}

	c.primary = c.up[0]

	if c.announced || len(c.joined) < declared {
		return Event{}
	}

	c.announced = true
	return Event{Change: Formed, Path: c.primary}
}

// beginPromotion sets the time at which a standby takes over, if the settings provide for that.
func (c *Cluster) beginPromotion(now time.Duration, settings model.Cluster, isPlanned bool) {
	switch {
	case isPlanned && settings.SwitchoverTime > 0:
		c.due = now + settings.SwitchoverTime
		c.switching = true
	case settings.FailoverTime > 0:
		c.due = now + settings.FailoverTime
	}
}

// primaryAcceptsWrites reports whether the primary runs and may write. Without the quorum it only continues while it
// reaches all standbys, because none of them can then have been promoted.
func (c *Cluster) primaryAcceptsWrites(settings model.Cluster, hasQuorum bool) bool {
	if !slices.Contains(c.up, c.primary) || c.switching {
		return false
	}

	lacksStandby := settings.Replication == model.Synchronous && len(c.joined) > 1 && len(c.up) == 1
	reachesAll := len(c.up) == len(c.joined)

	return !lacksStandby && (hasQuorum || reachesAll)
}

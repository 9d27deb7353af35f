package model

import (
	"strings"
	"time"
)

// These are the keys of recipe.properties that describe how the replicas of a component work together. Simulations and
// checks read them. Agents do not, because the programs elect their primary and replicate their data themselves.
const (
	KeyQuorum         = "quorum"
	KeyReplication    = "replication"
	KeyFailoverTime   = "failover.time"
	KeyFailoverNeeds  = "failover.needs"
	KeySwitchoverTime = "switchover.time"
)

// Majority is the value of KeyQuorum.
const Majority = "majority"

// Replication says when a primary acknowledges a write. It is "" for replicas that have no primary.
type Replication string

// The values of KeyReplication.
const (
	Synchronous  Replication = "synchronous"  // once a standby has the write
	Asynchronous Replication = "asynchronous" // immediately
)

// ClusterKeys holds the values of the cluster keys of a recipe. Each may be a reference such as $(replication).
type ClusterKeys struct {
	Quorum, Replication, FailoverTime, FailoverNeeds, SwitchoverTime string
}

// Cluster describes how the replicas of a component work together. The zero value means that they are independent.
type Cluster struct {
	// Majority means that the replicas work while more than half of them run.
	Majority bool
	// Replication is set if one replica is the primary and takes all calls, and the others are standbys with its data.
	Replication Replication
	// FailoverTime is the time from the loss of the primary until a standby serves. Zero means that no standby takes
	// over on its own.
	FailoverTime time.Duration
	// FailoverNeeds is the component whose quorum a failover needs, or "".
	FailoverNeeds string
	// SwitchoverTime is the time from a planned stop of the primary until a standby serves. Zero means FailoverTime.
	SwitchoverTime time.Duration
}

// HasPrimary reports whether one replica takes all calls.
func (c Cluster) HasPrimary() bool { return c.Replication != "" }

// SharesData reports whether all replicas have the same data.
func (c Cluster) SharesData() bool { return c.HasPrimary() || c.Majority }

// BadClusterKey is a cluster key that refers to a variable which is missing, or whose value does not suit the key.
type BadClusterKey struct {
	Key, Variable string
	Value         Value // not set if the variable is missing or has no value
}

// Resolve replaces the references in the keys with the exports of an instance. It ignores the keys whose references are
// bad, and returns them.
func (k ClusterKeys) Resolve(g *Graph, path string, i *Instance, find Finder) (c Cluster, bad []BadClusterKey) {
	var exports []Variable
	apply := func(key, text string, set func(string) bool) {
		name, isReference := WholeReference(text)
		if !isReference {
			set(text) // the loader has dropped invalid values
			return
		}

		if exports == nil {
			exports = ResolvedExports(g, path, i, "", find)
		}

		var value Value
		if at := Referred(i.Component, exports, name); at >= 0 {
			value = exports[at].Value
		}

		if !set(strings.TrimSpace(value.Text)) {
			bad = append(bad, BadClusterKey{Key: key, Variable: name, Value: value})
		}
	}

	apply(KeyQuorum, k.Quorum, c.setQuorum)
	apply(KeyReplication, k.Replication, c.setReplication)
	apply(KeyFailoverTime, k.FailoverTime, durationSetter(&c.FailoverTime))
	apply(KeySwitchoverTime, k.SwitchoverTime, durationSetter(&c.SwitchoverTime))
	apply(KeyFailoverNeeds, k.FailoverNeeds, func(name string) bool {
		c.FailoverNeeds = name
		return name != ""
	})

	return c, bad
}

func (c *Cluster) setQuorum(text string) bool {
	c.Majority = strings.EqualFold(text, Majority)
	return c.Majority
}

func (c *Cluster) setReplication(text string) bool {
	mode := Replication(strings.ToLower(text))
	if mode != Synchronous && mode != Asynchronous {
		return false
	}

	c.Replication = mode
	return true
}

// durationSetter returns a function that stores a duration in target, and reports whether its text was valid.
func durationSetter(target *time.Duration) func(string) bool {
	return func(text string) bool {
		d, ok := ParseDuration(text)
		if ok {
			*target = d
		}

		return ok
	}
}

// WholeReference returns NAME if a text is nothing but $(NAME).
func WholeReference(text string) (name string, ok bool) {
	name, opens := strings.CutPrefix(text, "$(")
	name, closes := strings.CutSuffix(name, ")")
	if !opens || !closes || !IsID(name) {
		return "", false
	}

	return name, true
}

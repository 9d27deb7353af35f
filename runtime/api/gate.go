package api

import "time"

// Gate compares the old and the new instances while a rollout waits at a gate. At other times it is empty.
type Gate struct {
	Since time.Time  `json:"since,omitzero"` // when the stage started, or when the manager started if that was later
	Sides []GateSide `json:"sides,omitempty"`
}

// GateSide describes either the old or the new instances of a component.
type GateSide struct {
	Component string `json:"component"`
	New       bool   `json:"new"`       // the instances have the new version
	Instances int    `json:"instances"` // the number of instances
	// Figures has the total requests, errors and restarts since the stage started, and the mean load of one instance.
	Figures Figures `json:"figures"`
}

package property

// Presence is what an instance really does, in the terms of the invariants of rollouts.
type Presence struct {
	Path, Component string
	Machine         string // the path of its machine; its own one for a machine
	Serving         bool   // it is started and published, has a weight above 0, and its machine is on
	Running         bool   // its program may run
	Weightless      bool   // it published the weight 0 last
	Gone            bool   // it was removed
	// Version is raised when it begins to run other files or values. Served follows when it is started with them.
	Version, Served int32
}

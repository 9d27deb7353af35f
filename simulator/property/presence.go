package property

// Presence is the actual state of an instance, in the terms that the invariants of rollouts use.
type Presence struct {
	Path, Component string
	Machine         string // the path of its machine, which for a machine is its own path
	Serving         bool   // it is started and published, has a weight above 0, and its machine is on
	Running         bool   // its program may run
	Weightless      bool   // the weight that it last published is 0
	Gone            bool   // it was removed
	// Version is incremented when the instance begins to run other files or values. Served catches up once it is
	// started with them.
	Version, Served int32
}

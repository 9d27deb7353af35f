package message

// UsageProtocol is the first Protocol whose agents answer a UsageQuery.
const UsageProtocol = 9

// The messages with the figures that a user looks at. The state machines never see them, so no journal has them.
type (
	// UsageQuery asks an agent to measure now.
	UsageQuery struct{}
	// UsageReport answers a UsageQuery, whose Corr it repeats. It leaves out what is not known.
	UsageReport struct {
		Loads    []Load
		Backends []BackendCount
	}
)

// Load is what a machine or the processes of a service use.
type Load struct {
	Path     string
	MilliCPU int64 // 1000 is one processor
	Memory   int64 // in bytes
}

// BackendCount is what a balancer has passed to an instance since it imports that.
type BackendCount struct {
	Path             string
	Requests, Errors int64
}

func (*UsageQuery) Type() string  { return "usage.query" }
func (*UsageReport) Type() string { return "usage.report" }

func (*UsageQuery) walk(*coder) {}

func (b *UsageReport) walk(c *coder) {
	list(c, "loads", &b.Loads, omitempty, func(l *Load) {
		c.path("path", &l.Path)
		number(c, "milliCpu", &l.MilliCPU, required)
		number(c, "memory", &l.Memory, required)
	})

	list(c, "backends", &b.Backends, omitempty, func(n *BackendCount) {
		c.path("path", &n.Path)
		number(c, "requests", &n.Requests, required)
		number(c, "errors", &n.Errors, required)
	})
}

// Transient reports whether a message may be lost, so that brokers need not store it.
func Transient(b Body) bool {
	switch b.(type) {
	case *UsageQuery, *UsageReport:
		return true
	}
	return false
}

package message

// UsageProtocol is the first Protocol whose agents answer a UsageQuery.
const UsageProtocol = 9

// These messages carry the usage figures that a user is looking at. The state machines never see them, so they appear
// in no journal.
type (
	// UsageQuery asks an agent to measure now.
	UsageQuery struct{}
	// UsageReport answers a UsageQuery, and has the same Corr. Unknown figures are left out.
	UsageReport struct {
		Loads    []Load
		Backends []BackendCount
	}
)

// Load is the CPU and memory usage of a machine, or of the processes of a service.
type Load struct {
	Path     string
	MilliCPU int64 // 1000 is one CPU
	Memory   int64 // in bytes
}

// BackendCount counts the requests that a load balancer has sent to an instance since it began to import that instance.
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

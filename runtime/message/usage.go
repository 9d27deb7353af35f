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
		Pressure
	}
)

// Load is the CPU and memory usage of a machine, or of the processes of a service.
type Load struct {
	Path     string
	MilliCPU int64 // 1000 is one CPU
	Memory   int64 // in bytes
}

// Pressure says how close a machine is to its limits. It is zero if the agent does not know, or is an older one.
type Pressure struct {
	MilliCPULimit int64 // 0 without a limit
	Queued        int   // the connections whose request no program has read yet
	HostCores     int
	HostMilliCPU  int64 // the CPU usage of all programs of the host
}

// BackendCount counts the requests that a load balancer has sent to an instance since it began to import that instance.
type BackendCount struct {
	Path             string
	Requests, Errors int64
}

func (*UsageQuery) Type() string  { return "usage.query" }
func (*UsageReport) Type() string { return "usage.report" }

func (*UsageQuery) codeFields(*coder) {}

func (b *UsageReport) codeFields(c *coder) {
	codeList(c, "loads", &b.Loads, omitempty, func(l *Load) {
		c.path("path", &l.Path)
		codeNumber(c, "milliCpu", &l.MilliCPU, required)
		codeNumber(c, "memory", &l.Memory, required)
	})

	codeList(c, "backends", &b.Backends, omitempty, func(n *BackendCount) {
		c.path("path", &n.Path)
		codeNumber(c, "requests", &n.Requests, required)
		codeNumber(c, "errors", &n.Errors, required)
	})

	codeNumber(c, "milliCpuLimit", &b.MilliCPULimit, omitempty)
	codeNumber(c, "queued", &b.Queued, omitempty)
	codeNumber(c, "hostCores", &b.HostCores, omitempty)
	codeNumber(c, "hostMilliCpu", &b.HostMilliCPU, omitempty)
}

// Transient reports whether a message may be lost, so that brokers need not store it.
func Transient(b Body) bool {
	switch b.(type) {
	case *UsageQuery, *UsageReport, *LeaveRequest, *LeaveAllow:
		return true
	}
	return false
}

package api

// Usage has the figures of instances and machines, by path.
type Usage map[string]Figures

// Figures are what agents have just measured of an instance. What is not known is missing.
type Figures struct {
	Load     *Load    `json:"load,omitempty"`
	Traffic  *Traffic `json:"traffic,omitempty"`
	Restarts int      `json:"restarts,omitempty"` // how often its process ended by itself since it was started
}

// Load is what a machine or the processes of a service use.
type Load struct {
	MilliCPU int64 `json:"milliCpu"` // 1000 is one processor
	Memory   int64 `json:"memory"`   // in bytes
}

// Traffic is what balancers have passed to an instance. It begins at 0 when the instance or a balancer starts.
type Traffic struct {
	Requests int64 `json:"requests"`
	Errors   int64 `json:"errors"` // the requests that got a status from 500 on, or no answer
}

// Sum adds the known figures of some instances.
func (u Usage) Sum(paths ...string) (sum Figures) {
	for _, path := range paths {
		sum = sum.Plus(u[path])
	}
	return sum
}

// Plus returns the sum of two figures, and changes neither.
func (f Figures) Plus(o Figures) Figures {
	f.Restarts += o.Restarts

	if f.Load == nil {
		f.Load = o.Load
	} else if o.Load != nil {
		f.Load = &Load{f.Load.MilliCPU + o.Load.MilliCPU, f.Load.Memory + o.Load.Memory}
	}

	if f.Traffic == nil {
		f.Traffic = o.Traffic
	} else if o.Traffic != nil {
		f.Traffic = &Traffic{f.Traffic.Requests + o.Traffic.Requests, f.Traffic.Errors + o.Traffic.Errors}
	}

	return f
}

package api

// Usage has the figures of instances and machines, by path.
type Usage map[string]Figures

// Figures are the values that agents have just measured for an instance. Unknown values are missing.
type Figures struct {
	Load    *Load    `json:"load,omitempty"`
	Traffic *Traffic `json:"traffic,omitempty"`
	// only for a machine
	Pressure *Pressure `json:"pressure,omitempty"`
	// how often the process has exited unexpectedly since the instance was started
	Restarts int `json:"restarts,omitempty"`
}

// Load is the CPU and memory that a machine or the processes of a service use.
type Load struct {
	MilliCPU int64 `json:"milliCpu"` // the CPU usage; 1000 is one core
	Memory   int64 `json:"memory"`   // in bytes
}

// Pressure says how close a machine is to its limits.
type Pressure struct {
	MilliCPULimit int64 `json:"milliCpuLimit,omitempty"` // the CPU limit of a container; missing if it has none
	Queued        int   `json:"queued"`                  // the connections whose request no program has read yet
	HostCores     int   `json:"hostCores"`               // the number of cores of the host
	HostMilliCPU  int64 `json:"hostMilliCpu"`            // the CPU usage of all programs of the host
}

// Traffic counts the requests that load balancers have passed to an instance. It starts at 0 when the instance or a
// balancer starts.
type Traffic struct {
	Requests int64 `json:"requests"`
	Errors   int64 `json:"errors"` // the requests that got a status of 500 or higher, or no response
}

// Sum returns the total of the known figures of the instances at the given paths.
func (u Usage) Sum(paths ...string) (sum Figures) {
	for _, path := range paths {
		sum = sum.Plus(u[path])
	}
	return sum
}

// Plus returns the sum of two figures, and changes neither. It keeps the Pressure of f, because pressures do not add up.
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

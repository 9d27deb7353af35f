package capacity

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
)

// File is the file of an application that holds its last measurement.
const File = config.CapacityFile

// FormatVersion is the newest format of File.
const FormatVersion = 1

// Measurement is the result of a load test.
type Measurement struct {
	Version int       `json:"version"`
	Date    time.Time `json:"date"`
	// Requests describes the load, without queries, headers and bodies, because those may hold secrets.
	Requests []string `json:"requests"`
	Rate     float64  `json:"rate"` // the successful requests per second
	// Bottleneck is what kept the lab from a higher rate. It is nil if the load did not saturate the lab.
	Bottleneck *Bottleneck `json:"bottleneck,omitempty"`
	// FailingClients is the number of concurrent clients at which requests began to fail, or 0.
	FailingClients int `json:"failingClients,omitempty"`
	// HostCores is the number of cores that the lab could use.
	HostCores float64 `json:"hostCores"`
	// BusyHost means that other programs kept the lab's host busy, so the rate may be too low.
	BusyHost bool `json:"busyHost,omitempty"`
	// Speed is the speed of the computer during the test. It is zero if the system does not tell.
	Speed Speed `json:"speed,omitzero"`
	// Development lists the services that ran in development mode.
	Development []string        `json:"development,omitempty"`
	Services    map[string]Cost `json:"services"` // by name
}

// Speed is the speed of a core. It depends on the clock rate, and on the programs and virtual machines that share the
// core and its caches. The CPU time of a request changes with it.
type Speed struct {
	// Mean is how often a fixed computation fits into a second of CPU time.
	Mean float64 `json:"mean"`
	// Spread is the difference between the fast and the slow seconds of a test, as a share of Mean.
	Spread float64 `json:"spread"`
}

// Cost is what a service needs for the requests of a load test.
type Cost struct {
	Fingerprint string `json:"fingerprint"` // see Service.Fingerprint
	// CPU is the CPU time for each request to the application, in milliseconds, without that of standbys.
	CPU float64 `json:"cpuMs"`
	// StandbyCPU is the same for each replica that gets no calls.
	StandbyCPU float64 `json:"standbyCpuMs,omitempty"`
	// Idle is the number of cores that a replica uses without requests.
	Idle float64 `json:"idleCores"`
	// Cores is the number of cores that the busiest replica used under load.
	Cores float64 `json:"cores"`
	// Ceiling is the rate at which one replica made requests wait although it had CPU left. It is 0 if that did not happen.
	Ceiling float64 `json:"ceiling,omitempty"`
	// Shared means that the replicas shared the calls without a load balancer, for example through their host name.
	Shared bool `json:"shared,omitempty"`
	// OneAddress is that of the Service in the test.
	OneAddress bool `json:"oneAddress,omitempty"`
	// Unreached means that the load added no more to its use of CPU than the idle use varies, so its cost is unknown.
	Unreached bool `json:"unreached,omitempty"`
	// Behind means that a background service did not keep up, so that its real cost is higher.
	Behind bool `json:"behind,omitempty"`
}

// Bottleneck is the resource that is exhausted first.
type Bottleneck struct {
	Service string  `json:"service,omitempty"` // "" for the causes Host, Disturbed and Unexplained
	Cause   Cause   `json:"cause"`
	Cores   float64 `json:"cores,omitempty"` // the size of the resource, if it is CPU
	Host    string  `json:"host,omitempty"`  // for the cause Host, its name, unless all machines run on it
}

// Cause is the kind of a bottleneck.
type Cause string

// The causes.
const (
	CPULimit    Cause = "cpu-limit"    // the CPU limit of a container
	MachineSize Cause = "machine-size" // the cores of a virtual machine
	Host        Cause = "host"         // the cores of the host that machines share
	Workers     Cause = "workers"      // requests wait for a worker or a thread, although CPU is left
	// Contention means that the workers of a service wait for each other, in the service or in one that it calls. A lock
	// or a connection pool does that, so more workers or replicas may not help.
	Contention Cause = "contention"
	// SeenCores stands for the cores that a program was seen to use, at least one. It may be able to use more.
	SeenCores Cause = "seen-cores"
	// UnknownSize stands for the one core that is assumed for a machine whose size is not in the files.
	UnknownSize Cause = "unknown-size"
	// Disturbed means that the rate stopped rising while other programs kept the host busy, which hides the cause.
	Disturbed Cause = "disturbed"
	// Unexplained means that the rate stopped rising although no service was busy or had a queue.
	Unexplained Cause = "unexplained"
)

// Parse decodes and checks the content of File.
func Parse(data []byte) (*Measurement, error) {
	var head struct{ Version int }
	if json.Unmarshal(data, &head) == nil && head.Version > FormatVersion {
		return nil, i18n.Errorf("%s has the format %d, of a newer version of roboconf; use that one", File, head.Version)
	}

	m := &Measurement{}
	err := json.Unmarshal(data, m)
	if err == nil {
		err = m.check()
	}

	if err != nil {
		return nil, i18n.Errorf("%s is damaged; run roboconf load-test to replace it: %w", File, err)
	}

	return m, nil
}

// check returns an error if a figure cannot be the result of a load test.
func (m *Measurement) check() error {
	isImplausible := func(figure float64) bool { return figure != 0 && (figure < 1e-6 || figure > 1e9) }

	if m.Version < 1 || m.Rate == 0 || isImplausible(m.Rate) || isImplausible(m.HostCores) {
		return i18n.Errorf("its version, its rate or its number of cores is invalid")
	}

	if isImplausible(m.Speed.Mean) || isImplausible(m.Speed.Spread) {
		return i18n.Errorf("a figure of %s is out of range", "speed")
	}

	for _, name := range slices.Sorted(maps.Keys(m.Services)) {
		c := m.Services[name]
		if slices.ContainsFunc([]float64{c.CPU, c.StandbyCPU, c.Idle, c.Cores, c.Ceiling}, isImplausible) {
			return i18n.Errorf("a figure of %s is out of range", name)
		}
	}

	return nil
}

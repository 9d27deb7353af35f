package capacity

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/roboconf/workbench/model/services"
)

// Observation holds the mean readings of a lab, first without requests and then under load.
type Observation struct {
	Rate float64 // the successful requests per second
	// Saturated means that the lab would not have served a higher rate.
	Saturated    bool
	Idle, Loaded Readings
	HostCores    float64 // 0 if it is not known
	HostUsed     float64 // the cores that all programs of the host used under load
	// Clients is the number of requests that were always in progress, or 0 for a fixed rate.
	Clients int
	// SoloRate is the rate of a single client, or 0 if it was not measured. See NeedsSoloRate.
	SoloRate float64
}

// Readings are the readings of machines and of the processes of instances, by path.
type Readings map[string]Reading

// Reading is the mean use of a machine or an instance.
type Reading struct {
	Cores float64
	// Limit is the CPU limit of a machine, or 0 if it has none.
	Limit float64
	// Queued is the number of requests that a machine has received, and that no program has read yet.
	Queued float64
}

const (
	// exhausted is the share of a CPU limit from which it counts as reached. A throttled container stays a little below
	// its limit, because its callers do not always have a request ready.
	exhausted = 0.85
	// busyHost is the share of its cores from which a host makes programs wait.
	busyHost = 0.9
	// standingQueue is the mean number of waiting requests from which a service counts as saturated.
	standingQueue = 0.5
	// evenShare is the share of the work of the busiest replica that each other one must do to count as sharing it.
	evenShare = 0.7
)

// Derive returns the cost of each service of a design, and the bottleneck, from an observation of its lab. Services
// without readings are left out. The caller adds the date and the description of the load.
func Derive(d *Design, o Observation) *Measurement {
	m := &Measurement{Version: FormatVersion, Rate: round(o.Rate), HostCores: o.HostCores, Services: map[string]Cost{}}

	used := 0.0
	for _, s := range d.Services {
		idle, idleKnown := d.coresOf(s, o.Idle)
		loaded, loadedKnown := d.coresOf(s, o.Loaded)
		if !idleKnown || !loadedKnown {
			continue
		}

		cost := costOf(s, idle, loaded, o.Rate)
		cost.OneAddress = s.OneAddress
		cost.Behind = s.Background && isBehind(s, cost, o)
		m.Services[s.Name] = cost
		used += sum(loaded)
	}

	hostIsBusy := o.HostCores > 0 && o.HostUsed >= busyHost*o.HostCores
	labFillsHost := hostIsBusy && used >= o.HostCores/2
	m.BusyHost = hostIsBusy && !labFillsHost

	limited := d.mostLimited(o.Loaded)
	oneCore := d.boundToOneCore(m)
	starved := cmp.Or(d.deepestQueue(o.Loaded, m), oneCore)

	switch {
	case limited != nil:
		m.Bottleneck = limited
	case !o.Saturated:
	case labFillsHost:
		m.HostCores = round(used) // the load generator and the engine need the rest
		m.Bottleneck = &Bottleneck{Cause: Host, Cores: m.HostCores}
	case m.BusyHost: // a queue says nothing about workers that get no CPU
		m.Bottleneck = &Bottleneck{Cause: Disturbed}
	case starved != nil:
		cost := m.Services[starved.Name]
		cost.Ceiling = round(o.Rate / float64(serving(*starved, cost, len(starved.Replicas))))
		m.Services[starved.Name] = cost
		m.Bottleneck = &Bottleneck{Service: starved.Name, Cause: Workers}

		if oneCore == nil && o.workersWait() { // threads that share one core wait too, but only within their replica
			m.Bottleneck.Cause = Contention
		}
	default:
		m.Bottleneck = &Bottleneck{Cause: Unexplained}
	}

	d.markUnreached(m)
	return m
}

// markUnreached marks the services for which nothing shows that they got requests. A program that cannot reach a service
// often answers with an error page and the status 200.
func (d *Design) markUnreached(m *Measurement) {
	const leastCores, idleNoise = 0.002, 0.25

	worked := map[string]bool{}
	for _, s := range d.Services {
		cost := m.Services[s.Name]
		idle := cost.Idle * float64(serving(s, cost, len(s.Replicas)))
		isBottleneck := m.Bottleneck != nil && m.Bottleneck.Service == s.Name
		worked[s.Name] = isBottleneck || cost.CPU/1000*m.Rate >= max(leastCores, idleNoise*idle)
	}

	for _, s := range d.Services {
		cost, measured := m.Services[s.Name]
		mayPassOn := s.Parallel && slices.ContainsFunc(s.Calls, func(name string) bool { return worked[name] })
		if measured && !s.Background && !s.Elects && !worked[s.Name] && !mayPassOn {
			cost.Unreached = true
			m.Services[s.Name] = cost
		}
	}
}

// NeedsSoloRate reports whether the rate of a single client could change the bottleneck that Derive finds.
func NeedsSoloRate(d *Design, o Observation) bool {
	b := Derive(d, o).Bottleneck
	return o.Clients > 0 && b != nil && b.Cause == Workers
}

// workersWait reports whether the requests that have a worker take clearly longer than a request alone does.
//
// By Little's law, Rate/SoloRate requests would be in progress if each took as long as it does alone. All other
// requests wait: either unread in a socket, or after a worker has taken them.
func (o Observation) workersWait() bool {
	const leastSlowdown = 1.5

	if o.SoloRate == 0 {
		return false
	}

	taken := float64(o.Clients)
	for _, path := range slices.Sorted(maps.Keys(o.Loaded)) {
		taken -= o.Loaded[path].Queued
	}

	working := o.Rate / o.SoloRate
	return taken-working >= standingQueue && taken >= leastSlowdown*working
}

// coresOf returns the cores that each replica of a service uses. It returns false if a reading is missing.
func (d *Design) coresOf(s Service, readings Readings) (cores []float64, known bool) {
	for _, replica := range s.Replicas {
		used, known := d.replicaCores(replica, readings)
		if !known {
			return nil, false
		}

		cores = append(cores, used)
	}

	return cores, !s.External
}

// replicaCores returns the cores that a replica uses. The reading of its machine is preferred, because the agent and
// short-lived processes count against the machine's limit too. Several replicas on one machine divide that reading in
// proportion to their processes.
func (d *Design) replicaCores(replica services.Copy, readings Readings) (cores float64, known bool) {
	own, hasProcess := processCores(replica, readings)
	machine, hasMachine := readings[replica.Machine]
	if !hasMachine {
		return own, hasProcess
	}

	neighbours := d.replicasOn(replica.Machine)
	if len(neighbours) == 1 {
		return machine.Cores, true
	}

	all := 0.0
	for _, neighbour := range neighbours {
		used, _ := processCores(neighbour, readings)
		all += used
	}

	if all == 0 {
		return machine.Cores / float64(len(neighbours)), hasProcess
	}

	return machine.Cores * own / all, hasProcess
}

// processCores returns the cores that the processes of a replica use, and whether it has any process.
func processCores(replica services.Copy, readings Readings) (cores float64, hasProcess bool) {
	for _, path := range pathsOf(replica) {
		if reading, ok := readings[path]; ok {
			cores += reading.Cores
			hasProcess = true
		}
	}

	return cores, hasProcess
}

func (d *Design) replicasOn(machine string) (replicas []services.Copy) {
	for _, s := range d.Services {
		for _, replica := range s.Replicas {
			if replica.Machine == machine {
				replicas = append(replicas, replica)
			}
		}
	}

	return replicas
}

// costOf returns the cost of a service from the cores that its replicas use without and with load.
func costOf(s Service, idle, loaded []float64, rate float64) Cost {
	replicas := float64(len(idle))
	cost := Cost{Fingerprint: s.Fingerprint, Idle: round(sum(idle) / replicas), Cores: round(slices.Max(loaded))}

	milliseconds := make([]float64, len(loaded))
	for k := range loaded {
		milliseconds[k] = 1000 * max(loaded[k]-idle[k], 0) / rate
	}

	busiest := slices.Max(milliseconds)
	cost.Shared = s.Balanceable && replicas > 1 && busiest > 0 && slices.Min(milliseconds) >= evenShare*busiest

	if s.Sharing == Shared || cost.Shared || replicas == 1 {
		cost.CPU = round(1000 * max(sum(loaded)-sum(idle), 0) / rate) // the noise of the replicas evens out
		return cost
	}

	cost.CPU = round(busiest)
	cost.StandbyCPU = round((sum(milliseconds) - busiest) / (replicas - 1))

	return cost
}

// isBehind reports whether a background service seems to have more work than it can do: it has reached its CPU limit,
// or it keeps exactly one core busy.
func isBehind(s Service, cost Cost, o Observation) bool {
	atLimit := slices.ContainsFunc(s.Replicas, func(replica services.Copy) bool {
		machine := o.Loaded[replica.Machine]
		return machine.Limit > 0 && machine.Cores >= exhausted*machine.Limit
	})

	return atLimit || isOneCore(cost.Cores)
}

// isOneCore reports whether a use of CPU is that of a single thread which never waits.
func isOneCore(cores float64) bool { return cores >= exhausted && cores <= 1.1 }

// mostLimited returns the service on the path of requests that is closest to its CPU limit, or nil if none has reached
// its limit. Of several services on one machine, it returns the busiest.
func (d *Design) mostLimited(loaded Readings) (found *Bottleneck) {
	highest, busiest := exhausted, 0.0
	for _, s := range d.Services {
		for _, replica := range s.Replicas {
			machine := loaded[replica.Machine]
			if s.Background || machine.Limit == 0 {
				continue
			}

			share := machine.Cores / machine.Limit
			own, _ := d.replicaCores(replica, loaded)
			if share > highest || (share == highest && own > busiest) {
				highest, busiest = share, own
				found = &Bottleneck{Service: s.Name, Cause: CPULimit, Cores: machine.Limit}
			}
		}
	}

	return found
}

// deepestQueue returns the measured service at which requests wait, or nil. If they wait at a caller and at a service
// that it calls, the second one is the cause. A queue on a machine with several services explains nothing.
func (d *Design) deepestQueue(loaded Readings, m *Measurement) *Service {
	hasQueue := func(replica services.Copy) bool {
		return loaded[replica.Machine].Queued >= standingQueue && len(d.replicasOn(replica.Machine)) == 1
	}

	var deepest *Service
	for k, s := range d.Services {
		_, measured := m.Services[s.Name]
		if !measured || s.Background || !slices.ContainsFunc(s.Replicas, hasQueue) {
			continue
		}

		if deepest == nil || len(s.Calls) < len(deepest.Calls) { // a service calls fewer others than its callers do
			deepest = &d.Services[k]
		}
	}

	return deepest
}

// boundToOneCore returns a service on the path of requests that keeps exactly one core busy, or nil. A program whose
// threads share a global lock reads its requests at once, so it has no queue in its sockets.
func (d *Design) boundToOneCore(m *Measurement) *Service {
	for k, s := range d.Services {
		if !s.Background && !s.Parallel && isOneCore(m.Services[s.Name].Cores) {
			return &d.Services[k]
		}
	}

	return nil
}

// sharingWith returns how the replicas of a service divide its work, given what a load test has seen.
func (s Service) sharingWith(cost Cost) Sharing {
	if s.Balanceable && cost.Shared {
		return Shared
	}

	return s.Sharing
}

// serving returns how many of some running replicas of a service get calls.
func serving(s Service, cost Cost, running int) int {
	if s.sharingWith(cost) == Shared {
		return running
	}

	return min(running, 1)
}

func sum(figures []float64) (total float64) {
	for _, figure := range figures {
		total += figure
	}

	return total
}

// round rounds a figure to four decimals, which keeps the stored file readable.
func round(figure float64) float64 { return math.Round(figure*1e4) / 1e4 }

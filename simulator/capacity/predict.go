package capacity

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"
)

// Options are the inputs of a prediction that are not in the files.
type Options struct {
	// Rate is the number of requests per second that the design should serve. It may be 0.
	Rate float64
	// Cores is the size of the shared host, or else of each host or machine whose size is not in the files. It may be 0.
	Cores float64
}

// Prediction says how many requests a design can serve. All rates are requests per second to the whole application.
type Prediction struct {
	Application string  `json:"application"`
	Environment string  `json:"environment,omitempty"` // "" for the lab
	Rate        float64 `json:"rate,omitempty"`        // the rate that was asked for
	// Measured describes the load test. It is nil if there was none.
	Measured *Source `json:"measured,omitempty"`
	// Highest is the rate at which Bottleneck is exhausted. Both are nil if no limit is known.
	Highest    *float64    `json:"highestRate,omitempty"`
	Bottleneck *Bottleneck `json:"bottleneck,omitempty"`
	// AfterLoss is the highest rate after the worst loss of one machine. It is nil if that is not known.
	AfterLoss *float64 `json:"rateAfterLoss,omitempty"`
	// Complete is false if an unknown service, the unknown size of the host or a limit that a disturbed test could not
	// identify may set a lower limit.
	Complete bool `json:"complete"`
	// SharedHost means that all machines share a host, and HostCores is its size, or 0 if that is not known.
	SharedHost bool    `json:"sharedHost,omitempty"`
	HostCores  float64 `json:"hostCores,omitempty"`
	// Hosts are the computers that only some of the machines share. HostCores is the size of each.
	Hosts []string `json:"hosts,omitempty"`
	// CoresNeeded is the number of cores that all measured services together use at Rate.
	CoresNeeded float64             `json:"coresNeeded,omitempty"`
	Services    []ServicePrediction `json:"services"`
}

// Source describes the load test on which a prediction is based; see Measurement.
type Source struct {
	Date           time.Time `json:"date"`
	Requests       []string  `json:"requests"`
	Rate           float64   `json:"rate"`
	FailingClients int       `json:"failingClients,omitempty"`
	BusyHost       bool      `json:"busyHost,omitempty"`
	Speed          Speed     `json:"speed,omitzero"`
	Development    []string  `json:"development,omitempty"`
}

// ServicePrediction is the part of a prediction that concerns one service.
type ServicePrediction struct {
	Name      string    `json:"name"`
	Replicas  int       `json:"replicas"`
	Sharing   Sharing   `json:"sharing"`
	Knowledge Knowledge `json:"knowledge"`
	CPU       float64   `json:"cpuMs,omitempty"` // see Cost
	// Highest is the rate at which the service reaches Limit. Both are nil if the service or the size of its host is
	// unknown, or if the load did not use it.
	Highest *float64    `json:"highestRate,omitempty"`
	Limit   *Bottleneck `json:"limit,omitempty"`
	// Needed is the least number of replicas that serve the rate that was asked for. It is 0 without such a rate, and if
	// no number of replicas is known to be enough.
	Needed int `json:"replicasNeeded,omitempty"`
	// NewBalancer means that its callers have got a load balancer since the load test, whose cost is not included.
	NewBalancer bool `json:"newBalancer,omitempty"`
	// NeedsBalancer means that Needed only holds once a load balancer is in front of the replicas.
	NeedsBalancer bool `json:"needsBalancer,omitempty"`
	// CoresNeeded is the number of cores that the serving replicas together use at that rate.
	CoresNeeded float64 `json:"coresNeeded,omitempty"`
	// AfterLoss is the highest rate of the application after the worst loss of one machine of this service.
	AfterLoss *float64 `json:"rateAfterLoss,omitempty"`
}

// Knowledge says how far the figures of a service can be trusted.
type Knowledge string

// The kinds of knowledge. Only Measured and Stale services have figures.
const (
	Measured   Knowledge = "measured"
	Stale      Knowledge = "stale" // its code or its settings have changed since the load test
	Unmeasured Knowledge = "unmeasured"
	Unreached  Knowledge = "unreached" // see Cost.Unreached
	Behind     Knowledge = "behind"    // see Cost.Behind
	External   Knowledge = "external"  // it runs outside of the application
)

// Known reports whether there are figures.
func (k Knowledge) Known() bool { return k == Measured || k == Stale }

// Predict returns the capacity of a design. The measurement may be nil, or come from another design with the same
// services.
func Predict(d *Design, m *Measurement, o Options) *Prediction {
	p := &Prediction{Application: d.Application, Environment: d.Environment, Rate: o.Rate, SharedHost: d.SharedHost}
	if m == nil {
		m = &Measurement{}
	} else {
		p.Measured = &Source{m.Date, m.Requests, m.Rate, m.FailingClients, m.BusyHost, m.Speed, m.Development}
	}

	n := newNetwork(d, m, o.Cores)
	whole := n.solve("")
	p.Highest, p.Bottleneck = whole.lowest.result()
	p.HostCores = n.hostCores
	p.Hosts = d.hostNames()
	p.Complete = p.Highest != nil && !p.lacksHostSize() && (m.Bottleneck == nil || m.Bottleneck.Cause != Disturbed)
	p.Services = []ServicePrediction{}

	if o.Rate > 0 {
		p.CoresNeeded = round(whole.total.at(o.Rate))
	}

	afterLoss := map[string]limit{} // by machine
	for _, s := range d.Services {
		sp := n.predictService(s, whole.services[s.Name], o.Rate)
		if p.Highest != nil {
			sp.AfterLoss = n.worstLoss(s, afterLoss)
		}

		if sp.AfterLoss != nil && (p.AfterLoss == nil || *sp.AfterLoss < *p.AfterLoss) {
			p.AfterLoss = sp.AfterLoss
		}

		p.Complete = p.Complete && sp.Knowledge.Known()
		p.Services = append(p.Services, sp)
	}

	return p
}

// Service returns the prediction for a service, or nil if there is none.
func (p *Prediction) Service(name string) *ServicePrediction {
	if k := slices.IndexFunc(p.Services, func(s ServicePrediction) bool { return s.Name == name }); k >= 0 {
		return &p.Services[k]
	}

	return nil
}

// lacksHostSize reports whether machines share a host of unknown size.
func (p *Prediction) lacksHostSize() bool {
	return (p.SharedHost || len(p.Hosts) > 0) && p.HostCores == 0
}

// predictService returns the prediction for a service that has a given limit, without its losses.
func (n *network) predictService(s Service, own limit, rate float64) ServicePrediction {
	sp := ServicePrediction{Name: s.Name, Replicas: len(s.Replicas), Sharing: s.Sharing, Knowledge: n.knowledgeOf(s)}
	if !sp.Knowledge.Known() {
		return sp
	}

	cost := n.measurement.Services[s.Name]
	sp.CPU = cost.CPU
	sp.Sharing = s.sharingWith(cost)
	sp.NewBalancer = s.OneAddress && !cost.OneAddress
	sp.Highest, sp.Limit = own.result()
	if rate == 0 {
		return sp
	}

	active := float64(serving(s, cost, len(s.Replicas)))
	replicasHelp := (s.Sharing == Shared || s.Balanceable) && own.Cause != Host

	switch {
	case sp.isUnused():
		sp.Needed = 1
	case sp.Highest == nil, own.Cause == Contention && rate > own.rate:
	case own.Cause == Contention:
		sp.Needed = min(int(math.Ceil(rate/cost.Ceiling)), len(s.Replicas))
	case own.rate > 0 && replicasHelp:
		const tolerance, maxReplicas = 1e-9, 1e9 // a rounding error must not ask for another replica
		sp.Needed = int(min(max(math.Ceil(rate*active/own.rate-tolerance), 1), maxReplicas))
		sp.NeedsBalancer = sp.Sharing == Unshared && sp.Needed > 1
	case rate <= own.rate:
		sp.Needed = 1
	}

	sp.CoresNeeded = round(cost.Idle*float64(max(sp.Needed, 1)) + rate*cost.CPU/1000)
	return sp
}

// isUnused reports whether the service was measured, but did no work for the requests.
func (s ServicePrediction) isUnused() bool {
	return s.Knowledge.Known() && s.Highest == nil && s.CPU == 0
}

// worstLoss returns the lowest rate that remains when a machine of a service is lost. It adds its results to known.
func (n *network) worstLoss(s Service, known map[string]limit) *float64 {
	if s.External {
		return nil
	}

	var worst limit
	for _, replica := range s.Replicas {
		if _, ok := known[replica.Machine]; !ok {
			known[replica.Machine] = n.solve(replica.Machine).lowest
		}

		worst = lower(worst, known[replica.Machine])
	}

	if !worst.exists {
		return nil
	}

	return new(round(worst.rate))
}

// demand is a use of CPU that grows with the rate of requests.
type demand struct {
	idle       float64 // in cores
	perRequest float64 // in seconds
}

func (d demand) plus(other demand) demand {
	return demand{d.idle + other.idle, d.perRequest + other.perRequest}
}

// at returns the number of cores that are used at a rate.
func (d demand) at(rate float64) float64 { return d.idle + d.perRequest*rate }

// limitOn returns the rate at which the demand exhausts the cores of a resource.
func (d demand) limitOn(resource Bottleneck) limit {
	if d.perRequest == 0 || resource.Cores == 0 {
		return limit{}
	}

	return limit{exists: true, rate: max(resource.Cores-d.idle, 0) / d.perRequest, Bottleneck: resource}
}

// limit is the rate at which a resource is exhausted. The zero value is no limit.
type limit struct {
	exists bool
	rate   float64
	Bottleneck
}

// lower returns the limit that is reached first, and a if they are equal.
func lower(a, b limit) limit {
	if !a.exists || (b.exists && b.rate < a.rate) {
		return b
	}

	return a
}

func (l limit) result() (*float64, *Bottleneck) {
	if !l.exists {
		return nil, nil
	}

	return new(round(l.rate)), &l.Bottleneck
}

// network is a design together with the costs of its services.
type network struct {
	design      *Design
	measurement *Measurement
	hostCores   float64 // 0 if there is no shared host, or if its size is not known
	otherCores  float64 // the size of the machines for which the files give none, or 0
}

func newNetwork(d *Design, m *Measurement, cores float64) *network {
	n := &network{design: d, measurement: m}
	switch {
	case !d.SharedHost:
		n.otherCores = cores
		if len(d.hostNames()) > 0 {
			n.hostCores = cores
		}
	case d.Environment == "":
		n.hostCores = cmp.Or(cores, m.HostCores)
	default:
		n.hostCores = cores
	}

	return n
}

func (n *network) knowledgeOf(s Service) Knowledge {
	cost, measured := n.measurement.Services[s.Name]
	switch {
	case s.External:
		return External
	case !measured:
		return Unmeasured
	case cost.Unreached:
		return Unreached
	case cost.Behind:
		return Behind
	case cost.Fingerprint != s.Fingerprint:
		return Stale
	}

	return Measured
}

// solution holds the limits of a network.
type solution struct {
	services map[string]limit
	lowest   limit
	total    demand
}

// placement is a running replica with its part of the work.
type placement struct {
	service *Service
	machine string
	demand  demand
	serving int // the number of replicas that share the calls, or 0 for a replica that gets none
}

// solve returns the limits of the network without the machine at the path lost, which may be "".
func (n *network) solve(lost string) solution {
	placements, isDown := n.place(lost)
	if isDown {
		return solution{lowest: limit{exists: true}}
	}

	result := solution{services: map[string]limit{}}
	machines := map[string]demand{}
	hosts := map[string]demand{}
	busiest := map[string]placement{}
	for _, p := range placements {
		result.total = result.total.plus(p.demand)
		machines[p.machine] = machines[p.machine].plus(p.demand)
		if host := n.design.Machines[p.machine].Host; host != "" || n.design.SharedHost {
			hosts[host] = hosts[host].plus(p.demand)
		}
		if p.demand.perRequest > busiest[p.machine].demand.perRequest {
			busiest[p.machine] = p
		}
	}

	for _, p := range placements {
		if p.demand.perRequest == 0 && n.measurement.Services[p.service.Name].Ceiling == 0 {
			continue
		}

		machine := n.resourceOf(p.machine)
		if heaviest := busiest[p.machine].service; heaviest != nil {
			machine.Service = heaviest.Name
		}

		own := lower(machines[p.machine].limitOn(machine), n.programLimit(p))
		result.services[p.service.Name] = lower(result.services[p.service.Name], own)
		result.lowest = lower(result.lowest, own)
	}

	// A host comes first, because it explains the limit of a single service that uses all of it.
	for _, name := range slices.Sorted(maps.Keys(hosts)) {
		result.lowest = lower(hosts[name].limitOn(Bottleneck{Cause: Host, Cores: n.hostCores, Host: name}), result.lowest)
	}

	if b := n.measurement.Bottleneck; b != nil && b.Cause == Unexplained {
		result.lowest = lower(result.lowest, limit{exists: true, rate: n.measurement.Rate, Bottleneck: *b})
	}

	return result
}

// place divides the work of each known service among its replicas, without those on the machine lost. isDown is true if
// requests need a service that has no replica left.
func (n *network) place(lost string) (placements []placement, isDown bool) {
	for k := range n.design.Services {
		s := &n.design.Services[k]

		var machines []string
		for _, replica := range s.Replicas {
			if lost == "" || replica.Machine != lost {
				machines = append(machines, replica.Machine)
			}
		}

		if machines == nil && !s.Background && !s.External {
			return nil, true
		}

		if !n.knowledgeOf(*s).Known() {
			continue
		}

		cost := n.measurement.Services[s.Name]
		active := serving(*s, cost, len(machines))
		for index, machine := range machines {
			p := placement{service: s, machine: machine, demand: demand{cost.Idle, cost.StandbyCPU / 1000}}
			if index < active {
				p.serving = active
				p.demand.perRequest = cost.CPU / 1000 / float64(active)
			}

			placements = append(placements, p)
		}
	}

	return placements, false
}

// resourceOf returns the CPU of a machine. It has no cores if the machine may use all of a host of unknown size.
func (n *network) resourceOf(path string) Bottleneck {
	machine := n.design.Machines[path]
	switch {
	case machine.Limited:
		return Bottleneck{Cause: CPULimit, Cores: machine.Cores}
	case n.design.SharedHost, machine.Host != "":
		return Bottleneck{Cause: Host, Cores: n.hostCores, Host: machine.Host}
	case machine.Cores > 0 || n.otherCores > 0:
		return Bottleneck{Cause: MachineSize, Cores: cmp.Or(machine.Cores, n.otherCores)}
	}

	return Bottleneck{Cause: UnknownSize, Cores: 1}
}

// programLimit returns the limit that the program of a replica has on a machine of any size.
func (n *network) programLimit(p placement) limit {
	cost := n.measurement.Services[p.service.Name]
	measured := n.measurement.Bottleneck
	contention := Bottleneck{Service: p.service.Name, Cause: Contention}

	switch {
	case p.serving > 0 && cost.Ceiling > 0 && measured != nil && *measured == contention:
		// What the requests wait for may be shared by all replicas, so more of them are not counted. It may also belong
		// to each one, so fewer of them are.
		rate := min(cost.Ceiling*float64(p.serving), n.measurement.Rate)
		return limit{exists: true, rate: rate, Bottleneck: contention}
	case p.serving > 0 && cost.Ceiling > 0:
		workers := Bottleneck{Service: p.service.Name, Cause: Workers}
		return limit{exists: true, rate: cost.Ceiling * float64(p.serving), Bottleneck: workers}
	case p.service.Parallel:
		return limit{}
	}

	return p.demand.limitOn(Bottleneck{Service: p.service.Name, Cause: SeenCores, Cores: max(cost.Cores, 1)})
}

package capacity

import (
	"maps"
	"testing"
)

// observe returns an observation of a saturated lab at 100 requests a second, whose machines use 0.01 cores when idle.
func observe(loaded Readings) Observation {
	o := Observation{Rate: 100, Saturated: true, Idle: Readings{}, Loaded: loaded, HostCores: 4, HostUsed: 1}
	for path := range loaded {
		o.Idle[path] = Reading{Cores: 0.01}
	}

	return o
}

func TestCostLeavesOutIdleUseAndStandbys(t *testing.T) {
	d := chain(tier{"web", 2, Shared, 0}, tier{"db", 3, Standby, 0}, tier{"silent", 1, Shared, 0})
	m := Derive(d, observe(Readings{
		"/web1": {Cores: 0.31}, "/web2": {Cores: 0.21},
		"/db1": {Cores: 0.02}, "/db2": {Cores: 0.11}, "/db3": {Cores: 0.04},
	}))

	want := map[string]Cost{
		"web": {CPU: 5, Idle: 0.01, Cores: 0.31},
		"db":  {CPU: 1, StandbyCPU: 0.2, Idle: 0.01, Cores: 0.11},
	}
	if !maps.Equal(m.Services, want) {
		t.Errorf("got %+v", m.Services)
	}
}

func TestServicesOnOneMachineDivideItsUse(t *testing.T) {
	d := chain(tier{"web", 1, Shared, 0}, tier{"db", 1, Standby, 0})
	d.Services[1].Replicas[0].Machine = "/web1"

	o := observe(Readings{"/web1": {Cores: 0.4, Limit: 0.4}, "/web1/web": {Cores: 0.09}, "/db1/db": {Cores: 0.27}})
	o.Idle = Readings{"/web1": {}, "/web1/web": {}, "/db1/db": {}}

	m := Derive(d, o)
	if web, db := m.Services["web"].CPU, m.Services["db"].CPU; web != 1 || db != 3 || m.Bottleneck.Service != "db" {
		t.Errorf("web %v ms, db %v ms, bottleneck %+v", web, db, m.Bottleneck)
	}
}

func TestBottleneckOfAnObservation(t *testing.T) {
	for name, c := range map[string]struct {
		web, api Reading
		hostUsed float64
		want     Bottleneck
	}{
		"a limit behind a queue": {
			Reading{Cores: 0.1, Limit: 0.2, Queued: 7}, Reading{Cores: 0.19, Limit: 0.2}, 1, cpuLimitOf("api", 0.2),
		},
		"the caller has few workers": {
			Reading{Cores: 0.1, Queued: 7}, Reading{Cores: 0.1, Queued: 0.1}, 1, Bottleneck{Service: "web", Cause: Workers},
		},
		"the callee has few workers": {
			Reading{Cores: 0.1, Queued: 28}, Reading{Cores: 0.1, Queued: 3}, 1, Bottleneck{Service: "api", Cause: Workers},
		},
		"the lab fills the host": {
			Reading{Cores: 2, Queued: 7}, Reading{Cores: 1}, 3.9, Bottleneck{Cause: Host, Cores: 3},
		},
		"threads with a global lock": {
			Reading{Cores: 0.1}, Reading{Cores: 1.02}, 2, Bottleneck{Service: "api", Cause: Workers},
		},
		"no sign": {Reading{Cores: 0.1}, Reading{Cores: 0.1}, 1, Bottleneck{Cause: Unexplained}},
	} {
		d := chain(tier{"web", 1, Shared, c.web.Limit}, tier{"api", 1, Shared, c.api.Limit})
		o := observe(Readings{"/web1": c.web, "/api1": c.api})
		o.HostUsed = c.hostUsed

		m := Derive(d, o)
		if *m.Bottleneck != c.want {
			t.Errorf("%s: got %+v, want %+v", name, *m.Bottleneck, c.want)
		}

		// The prediction for the design that was measured gives the measurement back.
		p := Predict(d, m, Options{})
		if name != "the lab fills the host" && (*p.Bottleneck != c.want || *p.Highest < 100 || *p.Highest > 106) {
			t.Errorf("%s: predicted %v, %+v", name, *p.Highest, *p.Bottleneck)
		}
	}
}

func TestQueueOnABusyHostShowsNoCeiling(t *testing.T) {
	d := chain(tier{"web", 1, Shared, 0}, tier{"db", 1, Standby, 0})
	d.Services[1].Parallel = true

	o := observe(Readings{"/web1": {Cores: 0.1, Queued: 20}, "/db1": {Cores: 0.2, Queued: 2}})
	o.HostUsed = 4

	for _, queued := range []float64{2, 0} { // at the database, or only at its caller
		o.Loaded["/db1"] = Reading{Cores: 0.2, Queued: queued}

		m := Derive(d, o)
		if m.Bottleneck.Cause != Disturbed || m.Services["db"].Ceiling+m.Services["web"].Ceiling != 0 || !m.BusyHost {
			t.Errorf("got %+v, %+v", m.Bottleneck, m)
		}

		expectLine(t, Predict(d, m, Options{Rate: 200}).Verdict(), "It is unknown whether it can serve 200 requests a second.")
	}
}

func TestLightLoadShowsNoCeiling(t *testing.T) {
	o := observe(Readings{"/web1": {Cores: 0.1, Queued: 1}})
	o.Saturated = false
	o.HostUsed = 4

	m := Derive(chain(tier{"web", 1, Shared, 0}), o)
	if m.Bottleneck != nil || m.Services["web"].Ceiling != 0 || !m.BusyHost {
		t.Errorf("got %+v", m)
	}
}

func TestWorkerThatFallsBehindIsUnknown(t *testing.T) {
	d := chain(tier{"web", 1, Shared, 0.5}, tier{"worker", 1, Shared, 0.1})
	d.Services[1].Background = true

	m := Derive(d, observe(Readings{"/web1": {Cores: 0.45, Limit: 0.5}, "/worker1": {Cores: 0.1, Limit: 0.1}}))
	p := Predict(d, m, Options{})

	if m.Bottleneck.Service != "web" || p.Complete {
		t.Errorf("bottleneck %+v, complete %t", m.Bottleneck, p.Complete)
	}

	expectLine(t, p.Notes(), "Unknown, because the work piled up: worker. Run roboconf load-test with a lower --rate.")
}

func TestWorkersThatWaitForEachOtherAreToldFromTooFew(t *testing.T) {
	for name, c := range map[string]struct {
		web, api Reading
		soloRate float64
		want     Cause
	}{
		"two workers serve twice the rate of one": {Reading{Cores: 0.1, Queued: 6}, Reading{}, 50, Workers},
		"two workers serve the rate of one":       {Reading{Cores: 0.1, Queued: 6}, Reading{}, 100, Contention},
		"one worker":                              {Reading{Cores: 0.1, Queued: 6.8}, Reading{}, 100, Workers},
		"the second request waits at the callee":  {Reading{Cores: 0.1, Queued: 6}, Reading{Queued: 1}, 100, Workers},
		"threads share one core":                  {Reading{Cores: 1, Queued: 4}, Reading{}, 100, Workers},
		"no single client was measured":           {Reading{Cores: 0.1, Queued: 6}, Reading{}, 0, Workers},
	} {
		o := observe(Readings{"/web1": c.web, "/api1": c.api})
		o.Clients = 8
		o.SoloRate = c.soloRate

		if got := Derive(chain(tier{"web", 1, Shared, 0}, tier{"api", 1, Shared, 0}), o).Bottleneck; got.Cause != c.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestReplicasWithoutABalancerCountIfTheyWereSeenToShareTheCalls(t *testing.T) {
	const note = "Only one replica of api is counted, because no load balancer shares its calls. " +
		"If its callers spread them by themselves, a load test with these replicas shows that."

	predictFour := func(first, second float64) *Prediction {
		o := observe(Readings{"/api1": {Cores: first}, "/api2": {Cores: second}})
		o.Saturated = false

		return Predict(chain(tier{"api", 4, Unshared, 0.21}), Derive(chain(tier{"api", 2, Unshared, 0.21}), o), Options{})
	}

	atLimit := cpuLimitOf("api", 0.21)
	expectLimit(t, predictFour(0.065, 0.055), 800, atLimit)
	expectLimit(t, predictFour(0.11, 0.01), 200, atLimit)
	expectLine(t, predictFour(0.11, 0.01).Notes(), note)
}

func TestBalancerThatWasNotMeasuredIsNamed(t *testing.T) {
	d := chain(tier{"api", 1, Shared, 0})
	o := observe(Readings{"/api1": {Cores: 0.1}})
	before := Derive(d, o)

	d.Services[0].OneAddress = true
	expectLine(t, Predict(d, before, Options{}).Notes(),
		"The load balancer for api was not in the load test. It costs the callers a little more CPU.")

	if Predict(d, Derive(d, o), Options{}).Services[0].NewBalancer {
		t.Error("a balancer that was measured counts as new")
	}
}

func TestServiceThatTheLoadDidNotReachIsUnknown(t *testing.T) {
	d := chain(tier{"gate", 1, Unshared, 0}, tier{"web", 1, Shared, 0.2}, tier{"api", 2, Shared, 0.2}, tier{"etcd", 1, Standby, 0})
	d.Services[0].Parallel = true
	d.Services[3].Elects = true

	// The idle use of the replicas of api varies in both directions.
	m := Derive(d, observe(Readings{
		"/gate1": {Cores: 0.011}, "/web1": {Cores: 0.2, Limit: 0.2}, "/api1": {Cores: 0.017}, "/api2": {Cores: 0.005},
		"/etcd1": {Cores: 0.01},
	}))

	p := Predict(d, m, Options{})
	if p.Complete || p.Service("api").Highest != nil {
		t.Errorf("complete %t, api %+v", p.Complete, p.Service("api"))
	}

	expectLine(t, p.Notes(), "Unknown, because the load caused no noticeable work: api. Choose requests that use it, "+
		"and check that their responses are not error pages.")
}

package capacity

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/services"
)

// tier describes a service with one machine for each replica.
type tier struct {
	name     string
	replicas int
	sharing  Sharing
	limit    float64
}

// chain returns a design for the lab in which each tier calls the following ones.
func chain(tiers ...tier) *Design {
	d := &Design{Application: "shop", SharedHost: true, Machines: map[string]Machine{}}
	for k, t := range tiers {
		s := Service{Name: t.name, Sharing: t.sharing, Balanceable: t.sharing == Unshared}
		for _, callee := range tiers[k+1:] {
			s.Calls = append(s.Calls, callee.name)
		}

		for n := 1; n <= t.replicas; n++ {
			machine := fmt.Sprintf("/%s%d", t.name, n)
			s.Replicas = append(s.Replicas, services.Copy{Path: machine + "/" + t.name, Machine: machine})
			d.Machines[machine] = Machine{Cores: t.limit, Limited: t.limit > 0}
		}

		d.Services = append(d.Services, s)
	}

	return d
}

// measured has a web service that needs 10 ms for each request, and a database that needs 2 ms.
func measured() *Measurement {
	return &Measurement{Version: 1, Rate: 20, HostCores: 8, Requests: []string{"GET /"}, Services: map[string]Cost{
		"web": {CPU: 10, Cores: 0.2},
		"db":  {CPU: 2, Cores: 0.05, Idle: 0.01},
	}}
}

func cpuLimitOf(service string, cores float64) Bottleneck {
	return Bottleneck{Service: service, Cause: CPULimit, Cores: cores}
}

func expectLimit(t *testing.T, p *Prediction, rate float64, want Bottleneck) {
	t.Helper()

	if p.Highest == nil || *p.Highest != rate || *p.Bottleneck != want {
		t.Errorf("got %s, %+v; want %v, %+v", RateWords(p.Highest), p.Bottleneck, rate, want)
	}
}

func expectLine(t *testing.T, lines []i18n.Text, want string) {
	t.Helper()

	if !slices.Contains(i18n.Strings(lines), want) {
		t.Errorf("no line %q in %q", want, i18n.Strings(lines))
	}
}

func TestBottleneckMovesWhenReplicasAreAdded(t *testing.T) {
	db := tier{"db", 1, Standby, 0.11}
	expectLimit(t, Predict(chain(tier{"web", 1, Shared, 0.2}, db), measured(), Options{}), 20, cpuLimitOf("web", 0.2))
	expectLimit(t, Predict(chain(tier{"web", 2, Shared, 0.2}, db), measured(), Options{}), 40, cpuLimitOf("web", 0.2))
	expectLimit(t, Predict(chain(tier{"web", 3, Shared, 0.2}, db), measured(), Options{}), 50, cpuLimitOf("db", 0.11))
}

func TestReplicasOnlyHelpIfTheyShareTheCalls(t *testing.T) {
	p := Predict(chain(tier{"web", 3, Unshared, 0.2}, tier{"db", 3, Standby, 0.11}), measured(), Options{Rate: 100})

	expectLimit(t, p, 20, cpuLimitOf("web", 0.2))
	expectLine(t, p.Advice(), "web needs 1 core, or 5 replicas behind a load balancer.")
	expectLine(t, p.Advice(), "db needs 0.21 cores. More replicas do not help, because one of them does all the work.")

	if web, db := p.Service("web"), p.Service("db"); web.Needed != 5 || !web.NeedsBalancer || db.Needed != 0 || *db.Highest != 50 {
		t.Errorf("web %+v, db %+v", web, db)
	}
}

func TestReplicasNeeded(t *testing.T) {
	for rate, want := range map[float64]int{1: 1, 20: 1, 20.1: 2, 60: 3, 500: 25} {
		p := Predict(chain(tier{"web", 2, Shared, 0.2}), measured(), Options{Rate: rate})
		if got := p.Service("web").Needed; got != want {
			t.Errorf("%v requests a second need %d replicas, want %d", rate, got, want)
		}
	}
}

func TestRateAfterALostMachine(t *testing.T) {
	p := Predict(chain(tier{"web", 3, Shared, 0.2}, tier{"db", 1, Standby, 0.11}), measured(), Options{})
	if web, db := *p.Service("web").AfterLoss, *p.Service("db").AfterLoss; web != 40 || db != 0 || *p.AfterLoss != 0 {
		t.Errorf("with one database: web %v, db %v, worst %v", web, db, *p.AfterLoss)
	}

	p = Predict(chain(tier{"web", 3, Shared, 0.2}, tier{"db", 3, Standby, 0.11}), measured(), Options{})
	if db := *p.Service("db").AfterLoss; db != 50 || *p.AfterLoss != 40 {
		t.Errorf("with standbys: db %v, worst %v", db, *p.AfterLoss)
	}
}

func TestLossOfAWorkerStopsNoRequest(t *testing.T) {
	d := chain(tier{"web", 1, Shared, 0.2}, tier{"db", 1, Shared, 0.11})
	d.Services[1].Background = true

	if got := *Predict(d, measured(), Options{}).Service("db").AfterLoss; got != 20 {
		t.Errorf("got %v", got)
	}
}

func TestProgramIsNotAssumedToUseMoreCoresThanSeen(t *testing.T) {
	d := chain(tier{"web", 1, Shared, 4})
	expectLimit(t, Predict(d, measured(), Options{}), 100, Bottleneck{Service: "web", Cause: SeenCores, Cores: 1})

	m := measured()
	m.Services["web"] = Cost{CPU: 10, Cores: 3}
	expectLimit(t, Predict(d, m, Options{}), 300, Bottleneck{Service: "web", Cause: SeenCores, Cores: 3})

	d.Services[0].Parallel = true
	expectLimit(t, Predict(d, m, Options{}), 400, cpuLimitOf("web", 4))
}

func TestWorkersLimitEachReplica(t *testing.T) {
	m := measured()
	m.Services["web"] = Cost{CPU: 10, Ceiling: 15}

	expectLimit(t, Predict(chain(tier{"web", 2, Shared, 4}), m, Options{}), 30, Bottleneck{Service: "web", Cause: Workers})
	expectLimit(t, Predict(chain(tier{"web", 2, Shared, 0.1}), m, Options{}), 20, cpuLimitOf("web", 0.1))
}

func TestServicesCompeteForASharedHost(t *testing.T) {
	d := chain(tier{"web", 4, Shared, 0}, tier{"db", 1, Standby, 0})
	expectLimit(t, Predict(d, measured(), Options{Cores: 1.21}), 100, Bottleneck{Cause: Host, Cores: 1.21})
	expectLine(t, Predict(d, measured(), Options{Rate: 100, Cores: 1}).Advice(),
		"The host needs 1.21 cores for all services together, but has 1 core.")

	d.Environment = "prod"
	p := Predict(d, measured(), Options{Rate: 100})
	expectLine(t, p.Verdict(), "It is unknown whether it can serve 100 requests a second.")
	expectLine(t, p.Verdict(), "Highest rate: at most 400/s.")
	expectLine(t, p.Advice(), "The host needs 1.21 cores for all services together.")
	expectLine(t, p.Notes(), "The size of the host is unknown. Give its number of cores with --cores.")
}

func TestMachinesCompeteForTheHostThatTheyShare(t *testing.T) {
	d := chain(tier{"web", 4, Shared, 0}, tier{"db", 1, Standby, 0})
	d.Environment, d.SharedHost = "prod", false
	for _, path := range []string{"/web1", "/web2", "/web3"} {
		d.Machines[path] = Machine{Host: "big"}
	}

	// Three quarters of the requests cost the host 10 ms each.
	p := Predict(d, measured(), Options{Cores: 1.5})
	expectLimit(t, p, 200, Bottleneck{Cause: Host, Cores: 1.5, Host: "big"})
	expectLine(t, p.Verdict(), "First bottleneck: the host big, whose machines share 1.5 cores.")
	expectLine(t, p.Notes(), "Several machines share the cores of big.")

	p = Predict(d, measured(), Options{})
	expectLine(t, p.Verdict(), "Highest rate: at most 400/s.")
	expectLine(t, p.Notes(), "The size of the host is unknown. Give its number of cores with --cores.")
}

func TestDatabaseOnAHostOfUnknownSizeIsUnknown(t *testing.T) {
	d := chain(tier{"web", 1, Shared, 0.2}, tier{"db", 1, Standby, 0})
	d.Environment, d.Services[1].Parallel = "prod", true

	row := i18n.Strings(Predict(d, measured(), Options{Rate: 10}).Table()[2])
	if want := []string{"db", "1", "unknown", "-", "0/s", "?", "?"}; !slices.Equal(row, want) {
		t.Errorf("got %q", row)
	}
}

func TestReplicasAreNotCountedIfRequestsWaitForEachOther(t *testing.T) {
	contention := Bottleneck{Service: "web", Cause: Contention}
	m := measured()
	m.Bottleneck = &contention
	m.Services["web"] = Cost{CPU: 10, Cores: 0.1, Ceiling: 10} // two replicas were measured

	expectLimit(t, Predict(chain(tier{"web", 1, Shared, 1}), m, Options{}), 10, contention)

	p := Predict(chain(tier{"web", 6, Shared, 1}), m, Options{Rate: 50})
	expectLimit(t, p, 20, contention)
	expectLine(t, p.Advice(), "It is unknown whether more replicas of web help.")

	if got := p.Services[0].neededWords(); got != "?" {
		t.Errorf("%s replicas are needed", got)
	}

	if got := Predict(chain(tier{"web", 6, Shared, 1}), m, Options{Rate: 15}).Services[0].Needed; got != 2 {
		t.Errorf("%d replicas are needed for a rate that two have served", got)
	}
}

func TestNotesSayWhyFiguresMayMislead(t *testing.T) {
	d := chain(tier{"web", 1, Shared, 0.2})
	m := measured()
	m.Speed = Speed{Mean: 1000, Spread: 0.1}

	if notes := Predict(d, m, Options{}).Notes(); len(notes) > 0 {
		t.Errorf("a steady test has the notes %q", i18n.Strings(notes))
	}

	m.Speed.Spread = 0.35
	m.Development = []string{"web"}

	notes := Predict(d, m, Options{}).Notes()
	expectLine(t, notes, "The speed of the computer varied by 35% during the load test, so the rates may differ by as much.")
	expectLine(t, notes, "Measured in development mode: web. These are not the figures of production. "+
		"End live reload, run roboconf up -d, and measure again.")
}

func TestServicesCompeteForTheirMachine(t *testing.T) {
	d := chain(tier{"web", 1, Shared, 0.25}, tier{"db", 1, Standby, 0})
	d.Services[1].Replicas[0].Machine = "/web1"

	expectLimit(t, Predict(d, measured(), Options{}), 20, cpuLimitOf("web", 0.25))
}

func TestMachineOfUnknownSize(t *testing.T) {
	d := chain(tier{"web", 1, Shared, 0})
	d.Environment, d.SharedHost, d.Services[0].Parallel = "prod", false, true

	expectLimit(t, Predict(d, measured(), Options{}), 100, Bottleneck{Service: "web", Cause: UnknownSize, Cores: 1})
	expectLimit(t, Predict(d, measured(), Options{Cores: 4}), 400, Bottleneck{Service: "web", Cause: MachineSize, Cores: 4})
}

func TestUnexplainedLimitIsKept(t *testing.T) {
	m := measured()
	m.Bottleneck = &Bottleneck{Cause: Unexplained}

	expectLimit(t, Predict(chain(tier{"web", 4, Shared, 1}), m, Options{}), 20, Bottleneck{Cause: Unexplained})
}

func TestNothingIsPredictedWithoutAMeasurement(t *testing.T) {
	p := Predict(chain(tier{"web", 2, Shared, 0.2}), nil, Options{Rate: 500})

	if p.Highest != nil || p.AfterLoss != nil || p.Complete || p.Advice() != nil {
		t.Errorf("got %+v", p)
	}

	expectLine(t, p.Verdict(), "Highest rate: unknown.")
	expectLine(t, p.Notes(), "Nothing has been measured yet. Start the lab, then run roboconf load-test.")
}

func TestUnknownAndChangedServicesAreNamed(t *testing.T) {
	d := chain(tier{"web", 1, Shared, 0.2}, tier{"cache", 1, Standby, 0}, tier{"db", 1, Standby, 0})
	d.Services[0].Fingerprint = "edited"
	d.Services[2].External = true
	p := Predict(d, measured(), Options{Rate: 10})

	expectLine(t, p.Verdict(), "Highest rate: at most 20/s (out of date).")
	expectLine(t, p.Notes(), "Changed since the load test: web. Run roboconf load-test again.")
	expectLine(t, p.Notes(), "Not measured: cache. Run roboconf load-test again.")
	expectLine(t, p.Notes(), "Unknown, because it runs elsewhere: db. Ask its provider.")

	if got := strings.Join(i18n.Strings(p.Table()[2]), "|"); got != "cache|1|unknown|-|0/s|?|?" {
		t.Errorf("the row of the cache is %s", got)
	}
}

func TestVerdict(t *testing.T) {
	for rate, want := range map[float64]string{
		10: "It can serve 10 requests a second.",
		19: "It can barely serve 19 requests a second, so expect slow responses.",
		21: "It cannot serve 21 requests a second.",
	} {
		expectLine(t, Predict(chain(tier{"web", 1, Shared, 0.2}), measured(), Options{Rate: rate}).Verdict(), want)
	}
}

const firstFormat = `{"version": 1, "date": "2027-01-09T12:00:00Z", "requests": ["GET /"], "rate": 20, "hostCores": 2,
	"bottleneck": {"service": "web", "cause": "workers"},
	"services": {"web": {"fingerprint": "", "cpuMs": 10, "idleCores": 0.01, "cores": 0.2, "ceiling": 20}}}`

func TestFirstFormatIsRead(t *testing.T) {
	m, err := Parse([]byte(firstFormat))
	if err != nil {
		t.Fatal(err)
	}

	expectLimit(t, Predict(chain(tier{"web", 2, Shared, 0}), m, Options{}), 40, Bottleneck{Service: "web", Cause: Workers})
}

func TestBadFilesAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		`{"version": 2, "rate": "new"}`: "newer version",
		`<<<<<<< HEAD`:                  "damaged",
		`{}`:                            "damaged",
		strings.Replace(firstFormat, `"cpuMs": 10`, `"cpuMs": -1`, 1): "a figure of web is out of range",
	} {
		if _, err := Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

// Any file that is accepted gives a prediction that can be shown and encoded, so it has no infinite figure.
func FuzzParse(f *testing.F) {
	f.Add([]byte(firstFormat))
	f.Add([]byte(`{"version": 1, "rate": 1, "services": {"web": {"cpuMs": 1e-6, "idleCores": 9}}}`))

	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := Parse(data)
		if err != nil {
			return
		}

		p := Predict(chain(tier{"web", 2, Shared, 0.2}, tier{"db", 2, Standby, 0}), m, Options{Rate: 500})
		if _, err := json.Marshal([]any{p, p.Verdict(), p.Table(), p.Advice(), p.Notes()}); err != nil {
			t.Error(err)
		}
	})
}

func BenchmarkPredict(b *testing.B) {
	m := &Measurement{Version: 1, Rate: 1, Services: map[string]Cost{}}

	var tiers []tier
	for n := range 100 {
		name := fmt.Sprintf("service%d-", n)
		tiers = append(tiers, tier{name, 2, Shared, 0.5})
		m.Services[name] = Cost{CPU: float64(n + 1)}
	}

	d := chain(tiers...)
	for b.Loop() {
		Predict(d, m, Options{Rate: 500})
	}
}

package compare

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/simulator/capacity"
	"github.com/roboconf/workbench/simulator/weak"
)

// design returns a design with one service for each name that its losses have.
func design(losses ...weak.Loss) *Design {
	d := &Design{Services: &services.Map{}, Report: &weak.Report{Losses: losses}, Capacity: &capacity.Prediction{}}
	for _, l := range losses {
		for _, name := range l.Services {
			if d.Services.Named(name) == nil {
				d.Services.Services = append(d.Services.Services, service(name, name))
			}
		}
	}

	return d
}

func service(name, component string) services.Service {
	return services.Service{Name: name, Component: component, Copies: []services.Copy{{}}}
}

func lost(service, path string, o weak.Outcome, fates ...weak.Fate) weak.Loss {
	l := weak.Loss{Kind: weak.Machine, Path: path, Name: path, Services: []string{service}, Outcome: o}
	for _, f := range fates {
		l.Data = append(l.Data, weak.Data{Service: service, Fate: f})
	}
	return l
}

var (
	unnoticed = weak.Outcome{Visitors: weak.Unnoticed}
	lasting   = weak.Outcome{Visitors: weak.Down, Lasting: true}
)

func down(seconds float64) weak.Outcome { return weak.Outcome{Visitors: weak.Down, Seconds: seconds} }

func rowOf(t *testing.T, c *Comparison, topic Topic) Row {
	t.Helper()

	k := slices.IndexFunc(c.Rows, func(r Row) bool { return r.Topic == topic })
	if k < 0 {
		t.Fatalf("no row about %s in %v", topic, c.Rows)
	}

	return c.Rows[k]
}

func verdictOf(c *Comparison) string { return strings.Join(i18n.Strings(c.Verdict), " ") }

func TestOutagesAreMatchedByServiceAndJudged(t *testing.T) {
	opposite := map[Change]Change{Better: Worse, Worse: Better, Same: Same, Different: Different, Unknown: Unknown}
	for name, c := range map[string]struct {
		a, b weak.Outcome
		want Change
	}{
		"equal":          {lasting, lasting, Same},
		"replica":        {lasting, unnoticed, Better},
		"repair":         {lasting, down(300), Better},
		"longer":         {down(4), down(22), Worse},
		"noise":          {down(2), down(3), Different},
		"almost equal":   {down(300), down(340), Different},
		"fewer requests": {down(20), weak.Outcome{Visitors: weak.Partial, Seconds: 20}, Better},
		"trade-off":      {down(3), weak.Outcome{Visitors: weak.Partial, Seconds: 30}, Different},
		"split data":     {down(3), weak.Outcome{Visitors: weak.Partial, Seconds: 1, Split: true}, Worse},
		"stopped worker": {unnoticed, weak.Outcome{Visitors: weak.Unnoticed, Stopped: []string{"web"}}, Worse},
		"unknown":        {lasting, weak.Outcome{Visitors: weak.Unknown}, Unknown},
	} {
		a, b := design(lost("web", "/one", c.a)), design(lost("web", "/another", c.b))
		if got := rowOf(t, Of(a, b), Outage).Change; got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
		if got := rowOf(t, Of(b, a), Outage).Change; got != opposite[c.want] {
			t.Errorf("%s, reversed: got %s", name, got)
		}
	}
}

func TestServiceCountsWithItsWorstReplica(t *testing.T) {
	a := design(lost("db", "/db", lasting, weak.Kept))
	b := design(lost("db", "/standby", unnoticed, weak.OnMembers), lost("db", "/primary", down(22), weak.SinceReplication))
	c := Of(a, b)

	if r := rowOf(t, c, Outage); r.B.String() != "down for about 22 s" || r.Change != Better {
		t.Error(r)
	}
	if r := rowOf(t, c, Data); r.B.String() != "recent writes lost: db" || r.Change != Worse {
		t.Error(r)
	}
	if got := verdictOf(c); !strings.HasPrefix(got, "Neither design is more resilient") {
		t.Error(got)
	}
}

// A cluster adds etcd to the machines of the database.
func TestNewServiceOnAKnownMachineIsNoNewWeakPoint(t *testing.T) {
	member := lost("db", "/db", down(22), weak.OnMembers)
	member.Services = append(member.Services, "etcd")
	single, cluster := design(lost("db", "/db", lasting, weak.Kept)), design(member)

	if got := verdictOf(Of(single, cluster)); !strings.HasPrefix(got, "B is more resilient.") {
		t.Error(got)
	}
	if got := verdictOf(Of(cluster, single)); !strings.HasPrefix(got, "A is more resilient.") {
		t.Error(got)
	}
}

func TestFewerServicesAreNotCalledMoreResilient(t *testing.T) {
	web := lost("web", "/web", lasting)
	got := verdictOf(Of(design(web, lost("db", "/db", lasting)), design(web)))

	const want = "What both designs have fails in about the same way. Weak points that only A has: machine of db. " +
		"Neither recovers by itself from the loss of: machine of web."
	if !strings.HasPrefix(got, want) {
		t.Error(got)
	}
}

func TestServicesAreRecognisedUnderAnotherName(t *testing.T) {
	store := service("mysql", "MySQL")
	store.Kind = services.SQL
	otherStore := service("mariadb", "MariaDB")
	otherStore.Kind = services.SQL

	a := &services.Map{Services: []services.Service{
		service("web", "Web"), service("api", "Api"), service("mail", "Mail"), store, service("old", "Old"),
	}}
	a.Dependencies = []services.Dependency{{From: "web", To: "mail", Prefixes: []string{"smtp"}}}

	b := &services.Map{Services: []services.Service{
		service("new", "New"), otherStore, service("relay", "Relay"), service("backend", "Api"), service("web", "Site"),
	}}
	b.Dependencies = []services.Dependency{{From: "web", To: "relay", Prefixes: []string{"smtp"}}}

	var got []string
	for _, p := range matchServices(a, b) {
		got = append(got, p.label().String())
	}

	want := []string{"web", "backend (A: api)", "relay (A: mail)", "mariadb (A: mysql)", "old", "new"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

// serving returns a design that was measured, and is asked for 150 requests a second.
func serving(highest float64, knowledge capacity.Knowledge, requests ...string) *Design {
	d := design()
	d.Capacity = &capacity.Prediction{
		Rate: 150, Highest: &highest, AfterLoss: new(0.0), Complete: knowledge.Known(),
		Measured:   &capacity.Source{Requests: requests},
		Bottleneck: &capacity.Bottleneck{Service: "web", Cause: capacity.Workers},
		Services:   []capacity.ServicePrediction{{Name: "web", Knowledge: knowledge}},
	}

	return d
}

func TestCapacityIsOnlyJudgedIfItIsCertain(t *testing.T) {
	const unknown = "It is unknown which design serves more requests."

	disturbed := serving(50, capacity.Measured)
	disturbed.Capacity.Measured = &capacity.Source{Date: time.Unix(1, 0), BusyHost: true}

	for name, c := range map[string]struct {
		b    *Design
		want string
	}{
		"more":        {serving(200, capacity.Measured), "about 200/s instead of about 100/s. Only B can serve 150/s."},
		"fewer":       {serving(50, capacity.Measured), "B serves fewer requests"},
		"noise":       {serving(105, capacity.Measured), "same number of requests. Neither can serve 150/s."},
		"stale":       {serving(200, capacity.Stale), unknown + " Both need"},
		"upper bound": {serving(200, capacity.Unmeasured), unknown + " Both need"},
		"other load":  {serving(200, capacity.Measured, "GET /cheap"), unknown},
		"busy host":   {disturbed, unknown + " Both need"},
		"unmeasured":  {design(), unknown},
	} {
		if got := verdictOf(Of(serving(100, capacity.Measured), c.b)); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestCapacityIsNotJudgedIfTheComputerExplainsTheDifference(t *testing.T) {
	const unknown = "It is unknown which design serves more requests."
	measuredAt := func(speed, highest float64, development ...string) *Design {
		d := serving(highest, capacity.Measured)
		d.Capacity.Measured.Speed.Mean = speed
		d.Capacity.Measured.Development = development

		return d
	}

	for name, c := range map[string]struct {
		b    *Design
		want string
	}{
		"only the computer was faster": {measuredAt(1300, 130), unknown},
		"the design is faster too":     {measuredAt(1300, 200), "B serves more requests"},
		"development mode":             {measuredAt(1000, 50, "web"), unknown},
	} {
		if got := verdictOf(Of(measuredAt(1000, 100), c.b)); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestPrices(t *testing.T) {
	costing := func(month float64, currency string, unknown int) *Design {
		d := design()
		d.Report.Prices = []weak.Price{{Environment: "prod", Month: month, Currency: currency, Unknown: unknown}}
		return d
	}

	for name, c := range map[string]struct {
		b       *Design
		change  Change
		verdict string
	}{
		"more":       {costing(45.5, "EUR", 0), Worse, "B costs 15.50 EUR a month more in prod."},
		"less":       {costing(10, "EUR", 0), Better, "B costs 20.00 EUR a month less in prod."},
		"equal":      {costing(30.001, "EUR", 0), Same, "Both cost the same in prod."},
		"incomplete": {costing(10, "EUR", 1), Unknown, "less in prod, apart from the parts without a price."},
		"currency":   {costing(10, "USD", 0), Unknown, "Both need the same number of machines."},
		"none":       {design(), Unknown, "Both need the same number of machines."},
	} {
		got := Of(costing(30, "EUR", 0), c.b)
		if row := rowOf(t, got, Price); row.Change != c.change || !strings.HasSuffix(verdictOf(got), c.verdict) {
			t.Errorf("%s: %s; %s", name, row.Change, verdictOf(got))
		}
	}
}

func TestLayoutFitsAnyWidth(t *testing.T) {
	long := strings.Repeat("very-long-name-", 6)
	c := Of(design(lost(long, "/a", lasting, weak.Lost)), design(lost(long, "/b", unnoticed), lost("日本語", "/c", lasting)))

	for width := minWidth; width <= 130; width++ {
		l := Layout{Width: width, Translate: i18n.Text.String, Wrap: cell.Wrap, Measure: cell.Width}
		for _, line := range Sections(l.Names(c), l.Table(c), l.Notes(c), l.Verdict(c)) {
			if cell.Width(line.Text) > width {
				t.Fatalf("%d columns: %q", width, line.Text)
			}
		}
	}
}

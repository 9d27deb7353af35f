package loadrun

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/simulator/capacity"
)

// Lab is the part of a deployment's API that a load test uses.
type Lab interface {
	Status(context.Context) (api.Status, error)
	Usage(context.Context) (api.Usage, error)
}

// Test is a load test of the lab that runs a design.
type Test struct {
	Lab    Lab
	Design *capacity.Design
	Load   Description
	// Development lists the services that run in development mode; see ServicesOf.
	Development []string
	// Progress is called with each step and its result.
	Progress func(i18n.Text)

	timeReference func() time.Duration // see the function of that name
}

// ServicesOf returns the names of the services of some components.
func ServicesOf(all *services.Map, components []string) (names []string) {
	for _, s := range all.Services {
		if slices.Contains(components, s.Component) {
			names = append(names, s.Name)
		}
	}

	return names
}

// Warnings returns what the user should know before the test begins.
func (t Test) Warnings() (warnings []i18n.Text) {
	if warning := t.Load.WriteWarning(); warning != "" {
		warnings = append(warnings, warning)
	}

	if len(t.Development) > 0 {
		warnings = append(warnings, i18n.Textf("the test measures the development build of %s; "+
			"for the production build, end live reload and run roboconf up -d", strings.Join(t.Development, ", ")))
	}

	return warnings
}

// Result is the outcome of a valid load test.
type Result struct {
	Measurement *capacity.Measurement `json:"measurement"`
	// Clients is the number of concurrent clients, or 0 for a fixed rate.
	Clients   int `json:"clients,omitempty"`
	Succeeded int `json:"succeeded"`
	Failed    int `json:"failed"`
	// Median and P95 are latencies in milliseconds. In a saturated lab, they include the wait in queues.
	Median float64 `json:"medianMs"`
	P95    float64 `json:"p95Ms"`
	// Warnings are reasons to think that the test measured something else than the user meant.
	Warnings []i18n.Text `json:"warnings,omitempty"`
}

// ErrInvalid is wrapped by the errors that mean that the application has not passed the test, so that its figures would
// mislead.
var ErrInvalid = i18n.Errorf("the measurement is invalid")

const (
	// idleDuration covers three of the checks that an agent runs every two seconds. They are most of the idle use, and a
	// shorter period would count too many or too few of them.
	idleDuration = 6 * time.Second
	stepDuration = 2 * time.Second
	// stepFactor is the factor by which each step raises the number of clients.
	stepFactor = 4
	// minGain is the factor by which a step must raise the rate for the lab to count as not yet saturated.
	minGain = 1.25
	// minRequests is the number of requests below which an average says too little.
	minRequests = 10
)

// Run sends the load to the lab and returns what it has measured. It stores nothing.
func (t Test) Run(ctx context.Context) (*Result, error) {
	if err := t.Load.Check(); err != nil {
		return nil, err
	}

	st, err := t.Lab.Status(ctx)
	if err != nil {
		return nil, err
	}

	if t.Design, err = runningPart(t.Design, st); err != nil {
		return nil, err
	}

	to, err := findTarget(st, t.Load.Service)
	if err != nil {
		return nil, err
	}

	transport := to.transport()
	defer transport.CloseIdleConnections()

	t.timeReference = timeReference
	result, err := t.run(ctx, generator{to, transport, t.Load.Requests}, st)
	if ctx.Err() != nil { // requests have failed because of that
		return nil, ctx.Err()
	}

	return result, err
}

// run takes the steps of a test. before is the status of the lab at its start.
func (t Test) run(ctx context.Context, g generator, before api.Status) (*Result, error) {
	warnings, err := t.tryRequests(ctx, g)
	if err != nil {
		return nil, err
	}

	t.Progress("measuring the idle services")
	idle, err := t.measureIdle(ctx)
	if err != nil {
		return nil, err
	}

	level := loadLevel{clients: maxClients / 2}
	if t.Load.Rate == 0 {
		if level, err = t.raiseLoad(ctx, g); err != nil {
			return nil, err
		}
	}

	stopMeter := startSpeedMeter(ctx, t.timeReference)
	result, observed, err := t.measureLoad(ctx, g, level)
	speed := stopMeter()
	if err != nil {
		return nil, err
	}

	observed.Idle = idle
	if capacity.NeedsSoloRate(t.Design, observed) {
		if observed.SoloRate, err = t.measureSolo(ctx, g); err != nil {
			return nil, err
		}
	}

	if err := t.checkUnchanged(ctx, before); err != nil {
		return nil, err
	}

	result.Warnings = warnings
	result.Measurement = capacity.Derive(t.Design, observed)
	result.Measurement.Date = time.Now().UTC().Truncate(time.Second)
	result.Measurement.Requests = t.Load.Summary()
	result.Measurement.FailingClients = level.failingClients
	result.Measurement.Speed = speed
	result.Measurement.Development = t.Development

	return result, nil
}

// tryRequests sends each request once. It fails if one of them does, and returns warnings about redirects.
func (t Test) tryRequests(ctx context.Context, g generator) (warnings []i18n.Text, err error) {
	for _, r := range t.Load.Requests {
		t.Progress(i18n.Textf("trying %s at %s", r, g.target.origin))

		answered, err := g.try(ctx, r)
		if err != nil {
			return nil, i18n.Errorf("%w, because %s fails even without load: %s; choose requests that succeed",
				ErrInvalid, r, err)
		}

		if asked, err := url.Parse(r.Path); err == nil && answered != asked.Path {
			warnings = append(warnings, i18n.Textf("%s redirects to %s, so both count as one request", r, answered))
		}
	}

	return warnings, nil
}

func (t Test) measureIdle(ctx context.Context) (capacity.Readings, error) {
	s, err := startSampler(ctx, t.Lab)
	for err == nil && s.elapsed() < idleDuration {
		err = s.sample(ctx)
	}

	if err != nil {
		return nil, err
	}

	return s.readings(), nil
}

// measureSolo returns the rate of a single client.
func (t Test) measureSolo(ctx context.Context, g generator) (float64, error) {
	rate, count := runStep(ctx, g, 1)
	switch {
	case ctx.Err() != nil:
		return 0, ctx.Err()
	case count.hasTooManyFailures():
		return 0, t.failuresError(count)
	}

	t.Progress(i18n.Textf("1 client: %s", capacity.RateWords(&rate)))
	return rate, nil
}

// loadLevel is a number of concurrent clients, together with what is known about a higher number.
type loadLevel struct {
	clients        int
	saturated      bool // more clients would not raise the rate
	failingClients int  // the number at which requests failed, or 0
}

// raiseLoad adds clients until the rate stops rising or requests fail. Each client waits for its response, so the queue
// of a saturated service stays bounded.
func (t Test) raiseLoad(ctx context.Context, g generator) (loadLevel, error) {
	var level loadLevel
	best := 0.0

	for clients := 2; clients <= maxClients; clients *= stepFactor {
		rate, count := runStep(ctx, g, clients)
		switch {
		case ctx.Err() != nil:
			return level, ctx.Err()
		case count.hasTooManyFailures() && level.clients == 0:
			return level, t.failuresError(count)
		case count.hasTooManyFailures():
			t.Progress(i18n.Textf("%d clients: %d requests failed: %s", clients, count.failed, count.firstFailure))
			level.failingClients = clients
			return level, nil
		}

		t.Progress(i18n.Textf("%d clients: %s", clients, capacity.RateWords(&rate)))
		level = loadLevel{clients: clients, saturated: rate < minGain*best}
		best = max(best, rate)

		if level.saturated && t.hasEnoughClients(clients, rate) {
			break
		}
	}

	return level, nil
}

// hasEnoughClients reports whether each replica gets several clients, so that none runs out of requests. It accepts
// fewer if requests would wait too long with the next step.
func (t Test) hasEnoughClients(clients int, rate float64) bool {
	const clientsPerReplica, longestWait = 8, 5 * time.Second

	replicas := 1
	for _, s := range t.Design.Services {
		if s.Sharing == capacity.Shared && !s.Background {
			replicas = max(replicas, len(s.Replicas))
		}
	}

	return clients >= clientsPerReplica*replicas || float64(clients*stepFactor)/rate > longestWait.Seconds()
}

// runStep runs a number of clients for a short time, and returns their rate of successful requests.
func runStep(ctx context.Context, g generator, clients int) (rate float64, count tally) {
	begin := time.Now()
	l := g.start(ctx, clients, 0)
	_ = retry.Sleep(ctx, stepDuration) // the caller checks ctx
	count = l.stop()

	return float64(count.succeeded) / time.Since(begin).Seconds(), count
}

// measureLoad holds a level of load for the duration of the test, and observes the lab meanwhile.
func (t Test) measureLoad(ctx context.Context, g generator, level loadLevel) (*Result, capacity.Observation, error) {
	var observed capacity.Observation
	result := &Result{}

	if t.Load.Rate > 0 {
		t.Progress(i18n.Textf("measuring at %s for %s", capacity.RateWords(&t.Load.Rate), t.Load.Duration))
	} else {
		result.Clients = level.clients
		t.Progress(i18n.Textf("measuring with %d clients for %s", level.clients, t.Load.Duration))
	}

	l := g.start(ctx, level.clients, t.Load.Rate)
	defer l.stop()

	s, succeeded, err := t.sampleLoad(ctx, l)
	count := l.stop()

	switch {
	case err != nil:
		return nil, observed, err
	case count.hasTooManyFailures():
		return nil, observed, t.failuresError(count)
	case succeeded < minRequests:
		return nil, observed, i18n.Errorf("%w, because only %d requests ended; use a longer --duration", ErrInvalid, succeeded)
	}

	result.Succeeded, result.Failed = count.succeeded, count.failed
	result.Median = milliseconds(l.latencies.Quantile(0.5))
	result.P95 = milliseconds(l.latencies.Quantile(0.95))

	observed.Rate = float64(succeeded) / s.elapsed().Seconds()
	observed.Saturated = level.saturated || fellShort(t.Load.Rate, s.elapsed(), succeeded)
	observed.Clients = result.Clients
	observed.Loaded = s.readings()
	observed.HostCores = float64(s.hostCores)
	observed.HostUsed = s.hostUsed.mean()

	return result, observed, nil
}

// fellShort reports whether clearly fewer requests succeeded in a period than a fixed rate has asked for.
func fellShort(rate float64, period time.Duration, succeeded int) bool {
	const inProgress = 2 // the requests at both ends of the period
	return float64(succeeded+inProgress) < 0.9*rate*period.Seconds()
}

// sampleLoad observes the lab for the duration of the test, and returns how many requests succeeded in that period. It
// ends early once the test cannot be valid.
func (t Test) sampleLoad(ctx context.Context, l *load) (s *sampler, succeeded int, err error) {
	const hopelessFailures = 50

	if s, err = startSampler(ctx, t.Lab); err != nil {
		return nil, 0, err
	}

	first := l.count()
	last := first
	for s.elapsed() < t.Load.Duration {
		if err := s.sample(ctx); err != nil {
			return nil, 0, err
		}

		if last = l.count(); last.failed >= hopelessFailures && last.hasTooManyFailures() {
			return nil, 0, t.failuresError(last)
		}
	}

	return s, last.succeeded - first.succeeded, nil
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func (t Test) failuresError(count tally) error {
	advice := i18n.Text("see roboconf logs")
	if t.Load.Rate > 0 {
		advice = i18n.Textf("the lab may not serve %s, so leave out the rate to find its highest one, or see roboconf logs",
			capacity.RateWords(&t.Load.Rate))
	}

	return i18n.Errorf("%w, because %d of %d requests failed, the first with: %s; %s",
		ErrInvalid, count.failed, count.failed+count.succeeded, count.firstFailure, advice)
}

// startedReplicas returns the paths of the started replicas of each service of a lab.
func startedReplicas(st api.Status) map[string][]string {
	replicas := map[string][]string{}
	for _, i := range st.Instances {
		if i.Path == i.Replica && i.Started() {
			replicas[i.ServiceName] = append(replicas[i.ServiceName], i.Path)
		}
	}

	return replicas
}

// runningPart returns a design without the services that the lab does not run. It fails if the lab is not in a state
// that can be measured.
func runningPart(d *capacity.Design, st api.Status) (*capacity.Design, error) {
	switch {
	case st.Environment != "":
		return nil, ErrNotLab
	case !st.Running:
		return nil, i18n.Errorf("the lab is not running; start it with roboconf up -d")
	case st.Recipes != api.Run:
		return nil, i18n.Errorf("the lab only simulates its recipes; run roboconf down, then roboconf up --recipes run")
	case len(st.Faults) > 0:
		return nil, i18n.Errorf("a fault is active in the lab; end it with roboconf fault heal")
	}

	started := startedReplicas(st)
	part := *d
	part.Services = nil

	for _, s := range d.Services {
		running := started[s.Name]
		if len(running) == 0 {
			continue
		}

		isMissing := func(replica services.Copy) bool { return !slices.Contains(running, replica.Path) }
		if len(running) != len(s.Replicas) || slices.ContainsFunc(s.Replicas, isMissing) {
			return nil, i18n.Errorf("the lab runs other replicas of %s than the files declare; "+
				"see roboconf status, and run roboconf up -d", s.Name)
		}

		part.Services = append(part.Services, s)
	}

	return &part, nil
}

// checkUnchanged returns an error if a service has restarted, stopped or been scaled since an earlier status.
func (t Test) checkUnchanged(ctx context.Context, before api.Status) error {
	after, err := t.Lab.Status(ctx)
	if err != nil {
		return err
	}

	for _, s := range t.Design.Services {
		if !maps.Equal(restartsOf(before, s.Name), restartsOf(after, s.Name)) {
			return i18n.Errorf("%w, because %s restarted, stopped or was scaled during the test; see roboconf status",
				ErrInvalid, s.Name)
		}
	}

	return nil
}

// restartsOf returns the number of restarts of each started instance of a service.
func restartsOf(st api.Status, service string) map[string]int {
	restarts := map[string]int{}
	for _, i := range st.Instances {
		if i.ServiceName == service && i.Started() {
			restarts[i.Path] = i.RestartCount()
		}
	}

	return restarts
}

// Lines describes a result.
func (r *Result) Lines() []i18n.Text {
	m := r.Measurement
	lines := []i18n.Text{
		i18n.Textf("Served %s requests a second; %d of %d failed.", capacity.Figure(m.Rate), r.Failed, r.Failed+r.Succeeded),
		i18n.Textf("Latency: median %s ms, 95%% within %s ms.", capacity.Figure(r.Median), capacity.Figure(r.P95)),
	}

	if m.Bottleneck == nil {
		return append(lines, "The lab was not saturated.")
	}

	return append(lines, i18n.Textf("Saturated by: %s.", m.Bottleneck.Words()))
}

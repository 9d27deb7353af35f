package loadrun

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	vegeta "github.com/tsenart/vegeta/v12/lib"

	"github.com/roboconf/workbench/internal/i18n"
)

const (
	requestTimeout = 30 * time.Second
	// maxClients is the highest number of requests that are in progress at the same time.
	maxClients = 512
	// toleratedFailures is the share of the requests that may fail in a valid test.
	toleratedFailures = 0.01
)

// generator sends the requests of a description to a target.
type generator struct {
	target    target
	transport http.RoundTripper
	requests  []Request
}

// cancellable is a transport whose requests end with a context, because vegeta gives them none.
type cancellable struct {
	next http.RoundTripper
	bind func(*http.Request) *http.Request
}

func (c cancellable) RoundTrip(r *http.Request) (*http.Response, error) {
	return c.next.RoundTrip(c.bind(r))
}

// client returns an HTTP client whose requests end with ctx.
func (g generator) client(ctx context.Context) *http.Client {
	bind := func(r *http.Request) *http.Request { return r.WithContext(ctx) }
	return &http.Client{
		Transport:     cancellable{g.transport, bind},
		CheckRedirect: g.target.checkRedirect,
		Timeout:       requestTimeout,
	}
}

func (g generator) vegetaTarget(r Request) vegeta.Target {
	return vegeta.Target{Method: r.Method, URL: g.target.origin + r.Path, Header: r.headers(), Body: []byte(r.Body)}
}

// try sends a request once, and returns the path of the page that answered, after any redirects.
func (g generator) try(ctx context.Context, r Request) (path string, err error) {
	t := g.vegetaTarget(r)
	request, err := t.Request()
	if err != nil {
		return "", err
	}

	response, err := g.client(ctx).Do(request)
	if failure, ok := errors.AsType[*url.Error](err); ok {
		return "", failure.Err // without the URL, whose query may hold a secret
	} else if err != nil {
		return "", err
	}
	defer response.Body.Close()

	if response.StatusCode >= http.StatusBadRequest {
		return "", i18n.Errorf("the response is %s", response.Status)
	}

	_, err = io.Copy(io.Discard, response.Body)
	return response.Request.URL.Path, err
}

// targeter returns the requests in turn, in proportion to their weights. It spreads them evenly, as the weighted round
// robin of nginx does.
func (g generator) targeter() vegeta.Targeter {
	targets := make([]vegeta.Target, len(g.requests))
	total := 0
	for k, r := range g.requests {
		targets[k] = g.vegetaTarget(r)
		total += r.Weight
	}

	var mu sync.Mutex
	credits := make([]int, len(g.requests))

	return func(t *vegeta.Target) error {
		mu.Lock()
		defer mu.Unlock()

		next := 0
		for k, r := range g.requests {
			credits[k] += r.Weight
			if credits[k] > credits[next] {
				next = k
			}
		}

		credits[next] -= total
		*t = targets[next]

		return nil
	}
}

// load is a stream of requests in the background.
type load struct {
	attacker *vegeta.Attacker
	done     chan struct{}

	mu        sync.Mutex
	tally     tally
	latencies vegeta.LatencyMetrics
}

// tally counts the requests that have ended.
type tally struct {
	succeeded, failed int
	firstFailure      i18n.Text
}

// hasTooManyFailures reports whether the failures make a test invalid.
func (t tally) hasTooManyFailures() bool {
	return float64(t.failed) > toleratedFailures*float64(t.succeeded+t.failed)
}

// start begins to send requests, with at most the given number in progress. If rate is 0, each client sends its next
// request as soon as it has a response. The caller must call stop.
func (g generator) start(ctx context.Context, clients int, rate float64) *load {
	const precision = 1000 // vegeta counts whole requests per period

	attacker := vegeta.NewAttacker(
		vegeta.Client(g.client(ctx)), vegeta.Workers(1), vegeta.MaxWorkers(uint64(clients)), vegeta.MaxBody(0))
	pacer := vegeta.ConstantPacer{Freq: int(rate * precision), Per: precision * time.Second}
	results := attacker.Attack(g.targeter(), pacer, 0, "")

	l := &load{attacker: attacker, done: make(chan struct{})}
	stopWatching := context.AfterFunc(ctx, func() { attacker.Stop() })

	go func() {
		defer close(l.done)
		defer stopWatching()

		for result := range results {
			l.record(result)
		}
	}()

	return l
}

func (l *load) record(result *vegeta.Result) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if result.Error == "" {
		l.tally.succeeded++
		l.latencies.Add(result.Latency)
		return
	}

	l.tally.failed++
	if l.tally.firstFailure == "" {
		l.tally.firstFailure = describeFailure(result)
	}
}

// describeFailure says why a request has failed, and names it without its query, which may hold a secret.
func describeFailure(result *vegeta.Result) i18n.Text {
	reason := i18n.Raw(strings.TrimPrefix(result.Error[strings.LastIndex(result.Error, `": `)+1:], ": ")) // without the URL
	if result.Latency >= requestTimeout {
		reason = i18n.Textf("no response within %s", requestTimeout)
	}

	u, err := url.Parse(result.URL)
	if err != nil {
		return reason
	}

	return i18n.Textf("%s (%s)", reason, result.Method+" "+u.Path)
}

// count returns the requests that have ended so far.
func (l *load) count() tally {
	l.mu.Lock()
	defer l.mu.Unlock()

	return l.tally
}

// stop sends no more requests, waits for those in progress, and returns the final count. It may be called again.
func (l *load) stop() tally {
	l.attacker.Stop()
	<-l.done

	return l.count()
}

//go:build e2e

package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// clients is how many requests are open at any time.
const clients = 20

// version is what a worker runs: the number in its recipe, and a value.
type version struct{ recipe, port int }

// worker is what a page says about its origin.
type worker struct {
	machine string
	version version
}

var servedBy = regexp.MustCompile(`Served by (/[\w-]+)\S* v(\d+) on (\d+)(?: \((.*)\))?`)

// response is the result of one request.
type response struct {
	began  time.Time
	url    string
	calls  string // the servers that the worker has called, if its page names them
	worker worker
	err    error
}

// request posts to a page over a new connection, because net/http repeats a request that fails on a reused one.
func request(ctx context.Context, url string) response {
	r := response{began: time.Now(), url: url}
	ctx, cancel := context.WithTimeout(ctx, wait.Limit/2)
	defer cancel()

	post, err := http.NewRequestWithContext(ctx, http.MethodPost, url, nil)
	if err != nil {
		return response{began: r.began, err: err}
	}

	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(post)
	if err != nil {
		return response{began: r.began, err: err}
	}
	defer answer.Body.Close()

	page, err := io.ReadAll(answer.Body)
	switch by := servedBy.FindSubmatch(page); {
	case err != nil:
		r.err = err
	case answer.StatusCode != http.StatusOK || by == nil:
		r.err = fmt.Errorf("%s: %.100q", answer.Status, page)
	default:
		recipe, _ := strconv.Atoi(string(by[2])) // they are digits
		port, _ := strconv.Atoi(string(by[3]))
		r.worker = worker{string(by[1]), version{recipe, port}}
		r.calls = string(by[4])
	}

	return r
}

// traffic is the responses to clients that request a page without a pause.
type traffic struct {
	wait.Log[response]
	stop func() // waits for the open requests
}

// startTraffic starts the clients of each address.
func startTraffic(t *testing.T, urls ...string) *traffic {
	testenv.NoRetry(t)

	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	tr := &traffic{stop: func() {
		cancel()
		all.Wait()
	}}

	for _, url := range slices.Repeat(urls, clients) {
		all.Go(func() {
			for ctx.Err() == nil {
				tr.Add(request(t.Context(), url))
			}
		})
	}

	t.Cleanup(tr.stop)

	return tr
}

// failures describes the failed requests.
func (tr *traffic) failures() (list []string) {
	for _, r := range tr.Since(0) {
		if r.err != nil {
			list = append(list, fmt.Sprintf("%s %v", r.began.Format("15:04:05.000"), r.err))
		}
	}
	return list
}

// noneFailed ends the test if a request has failed.
func (tr *traffic) noneFailed(t *testing.T, when string) {
	t.Helper()
	if failed := tr.failures(); failed != nil {
		t.Fatalf("%s: %d requests failed, first %q", when, len(failed), failed[:min(len(failed), 5)])
	}
}

// serves waits for more responses. Each of the machines must serve a version, nothing else may be served, and no
// request may have failed.
func (tr *traffic) serves(t *testing.T, when string, v version, machines ...string) {
	t.Helper()

	from := tr.Revision()
	now := time.Now()
	served := map[string]bool{}
	n := 0
	tr.For(t, from, fmt.Sprintf("responses of %s (%s)", machines, when), func(r response) bool {
		if r.err == nil && r.began.After(now) {
			if r.worker.version != v || !slices.Contains(machines, r.worker.machine) {
				t.Fatalf("%s: %+v has answered, want %+v of %s", when, r.worker, v, machines)
			}
			served[r.worker.machine] = true
			n++
		}

		return r.err != nil || (n >= clients && len(served) == len(machines))
	})

	tr.noneFailed(t, when)
}

// onlyServed checks that one version has answered all requests since a time.
func (tr *traffic) onlyServed(t *testing.T, since time.Time, v version) {
	t.Helper()
	for _, r := range tr.Since(0) {
		if r.began.After(since) && r.worker.version != v {
			t.Fatalf("a response is %+v, want only %+v", r, v)
		}
	}
}

// sharesATenth checks that a version gets 7% to 13% of the first 2,000 requests to an address after a time.
func (tr *traffic) sharesATenth(t *testing.T, balancer, url string, since time.Time, v version) {
	t.Helper()

	const requests = 2000
	all := 0
	met := 0
	tr.For(t, 0, "2,000 responses of "+balancer, func(r response) bool {
		if r.url == url && r.began.After(since) {
			all++
			if r.worker.version == v {
				met++
			}
		}
		return r.err != nil || all == requests
	})

	tr.noneFailed(t, "a canary behind "+balancer)
	t.Logf("%s: the canary got %d of %d requests", balancer, met, all)
	if met < requests*7/100 || met > requests*13/100 {
		t.Errorf("%s: the canary did not get 7%% to 13%%", balancer)
	}
}

// survives makes a change during which no request may fail. As soon as it returns, the machines must serve a version.
func (tr *traffic) survives(t *testing.T, what string, change func(), v version, machines ...string) {
	t.Helper()
	from := tr.Revision()
	began := time.Now()
	change()
	tr.serves(t, what, v, machines...)
	t.Logf("%s: 0 of %d requests failed in %s", what, len(tr.Since(from)), time.Since(began).Round(time.Second/10))
}

// loses makes a change during which requests must fail. It ends the traffic.
func (tr *traffic) loses(t *testing.T, what string, change func()) {
	t.Helper()

	tr.noneFailed(t, "before "+what)
	before := tr.Revision()
	change()
	tr.stop()

	failed := tr.failures()
	if failed == nil {
		t.Fatalf("%s: no request failed, so this test does not show that draining is needed", what)
	}

	t.Logf("0 of %d requests failed; %s: %d of %d, first %s",
		before, what, len(failed), len(tr.Since(before)), failed[0])
}

//go:build e2e

package cli

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/wait"
)

// clients is how many requests are open at any time.
const clients = 20

// servedBy finds the machine of a worker in its page, and its version: that of its recipe, and its port.
var servedBy = regexp.MustCompile(`Served by (/\w+)\S* (v\d+ on \d+)`)

// response is the result of one request.
type response struct {
	began            time.Time
	machine, version string
	err              error
}

// request gets a page over a new connection, because net/http repeats a request that fails on a reused one.
func request(ctx context.Context, url string) response {
	r := response{began: time.Now()}
	ctx, cancel := context.WithTimeout(ctx, wait.Limit/2)
	defer cancel()
	get, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return response{began: r.began, err: err}
	}
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(get)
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
		r.machine, r.version = string(by[1]), string(by[2])
	}
	return r
}

// traffic is the responses to clients that request a page without a pause.
type traffic struct {
	wait.Log[response]
	stop func() // waits for the open requests
}

func startTraffic(t *testing.T, url string) *traffic {
	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	tr := &traffic{stop: func() { cancel(); all.Wait() }}
	for range clients {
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

// next returns how many of the next requests each worker answers, by machine and version.
func (tr *traffic) next(t *testing.T) map[string]int {
	t.Helper()
	from, now := tr.Revision(), time.Now()
	served, n := map[string]int{}, 0
	tr.For(t, from, "more responses", func(r response) bool {
		if r.began.After(now) {
			served[r.machine+" "+r.version]++
			n++
		}
		return n == 3*clients
	})
	return served
}

// survives makes a change, during which requests must be answered and none may fail. As soon as it returns, each of the
// machines must serve a version, and nothing else may be served.
func (tr *traffic) survives(t *testing.T, what string, change func(), version string, machines ...string) {
	t.Helper()
	from := tr.Revision()
	change()
	meanwhile := len(tr.Since(from))
	served := tr.next(t)
	tr.noneFailed(t, what)
	var want []string
	for _, machine := range machines {
		want = append(want, machine+" "+version)
	}
	if !slices.Equal(slices.Sorted(maps.Keys(served)), want) || meanwhile < clients {
		t.Fatalf("%s: %d responses meanwhile, then %v; want %q", what, meanwhile, served, want)
	}
	t.Logf("%s: %d responses meanwhile, then %v", what, meanwhile, served)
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
	t.Logf("0 of %d requests failed; %s: %d of %d, first %s", before, what, len(failed), len(tr.Since(before)), failed[0])
}

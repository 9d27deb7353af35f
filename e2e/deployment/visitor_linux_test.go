//go:build e2e

package deployment_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
)

const (
	// connections is how many requests a visitor has open at a time.
	connections = 2

	// The balancer of the lamp gives up a connection attempt after 2 s, and a silent Tomcat after 30 s. Then it asks
	// another Tomcat. A request may meet a silent Tomcat once, but only if it began before that Tomcat died.
	patient   = time.Minute
	impatient = 20 * time.Second
)

var (
	servedBy      = regexp.MustCompile(`Served by (/\w+)`)
	errBadGateway = errors.New("502 Bad Gateway")
)

// visitor requests the page of the lamp again and again. Its waits end at the first failed request.
type visitor struct {
	events *deploymenttest.Observer
	stop   func() // waits for the open requests

	mu       sync.Mutex
	served   map[string]int // pages by machine
	failures []failure
	kill     outage
}

// failure is a request without a whole page.
type failure struct {
	began, ended time.Time
	page         string
	err          error
}

func (f failure) String() string {
	const clock = "15:04:05.000"
	return fmt.Sprintf("%s to %s: %v %.200q", f.began.Format(clock), f.ended.Format(clock), f.err, f.page)
}

// outage is the death of a machine at some moment between two times.
type outage struct {
	machine  string
	from, to time.Time
}

// explains reports whether a request was open when the machine died, and got a part of its answer. The balancer cannot
// repeat such a request: it answers 502 to a part of a header, and closes the connection after a part of a page.
func (o outage) explains(f failure) bool {
	open := f.began.Before(o.to) && f.ended.After(o.from)
	cut := errors.Is(f.err, io.ErrUnexpectedEOF) ||
		errors.Is(f.err, syscall.ECONNRESET) || errors.Is(f.err, errBadGateway)
	by := servedBy.FindStringSubmatch(f.page)
	return open && cut && (by == nil || by[1] == o.machine)
}

// visit starts a visitor whose requests fail after a timeout.
func (s *story) visit(t *testing.T, timeout time.Duration) *visitor {
	testenv.NoRetry(t)

	url := s.url(t, "/front")
	v := &visitor{events: s.events, served: map[string]int{}}
	visiting, cancel := context.WithCancel(t.Context())
	var work sync.WaitGroup
	for range connections {
		work.Go(func() {
			for visiting.Err() == nil {
				v.request(t.Context(), url, timeout)
			}
		})
	}

	v.stop = func() {
		cancel()
		work.Wait()
	}

	t.Cleanup(v.stop)

	return v
}

func (v *visitor) request(ctx context.Context, url string, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	began := time.Now()
	page, err := read(ctx, url)
	ended := time.Now()

	v.mu.Lock()
	defer v.mu.Unlock()

	if by := servedBy.FindStringSubmatch(page); by != nil && err == nil {
		v.served[by[1]]++
	} else {
		v.failures = append(v.failures, failure{began, ended, page, err})
	}
}

// read gets a page over a new connection.
func read(ctx context.Context, url string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}

	request.Close = true

	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()

	page, err := io.ReadAll(answer.Body)
	switch answer.StatusCode {
	case http.StatusOK:
		return string(page), err
	case http.StatusBadGateway:
		return string(page), errBadGateway
	}

	return string(page), errors.New(answer.Status)
}

// forgive calls kill, which returns when a machine is dead. It allows the failures that this explains.
func (v *visitor) forgive(machine string, kill func()) {
	from := time.Now()
	kill()
	v.mu.Lock()
	defer v.mu.Unlock()
	v.kill = outage{machine, from, time.Now()}
}

// failed returns an error for failed requests that are not forgiven. The caller holds the lock.
func (v *visitor) failed() error {
	left := slices.DeleteFunc(slices.Clone(v.failures), v.kill.explains)
	if len(v.failures)-len(left) > connections { // each connection has one request when the machine dies
		left = v.failures
	}

	if len(left) == 0 {
		return nil
	}

	return fmt.Errorf("%d requests failed, first %v", len(left), left[:min(len(left), 5)])
}

// await waits until the numbers of served pages satisfy a condition.
func (v *visitor) await(t *testing.T, what string, holds func(served map[string]int) bool) {
	t.Helper()

	v.events.Until(t, 0, what, func() error {
		v.mu.Lock()
		defer v.mu.Unlock()

		if err := v.failed(); err != nil {
			return wait.Stop(err)
		}

		if !holds(v.served) {
			return fmt.Errorf("served: %v", v.served)
		}

		return nil
	})
}

// meets waits until a machine serves one more page.
func (v *visitor) meets(t *testing.T, machine string) {
	t.Helper()
	v.mu.Lock()
	before := v.served[machine]
	v.mu.Unlock()
	v.await(t, "a page from "+machine, func(served map[string]int) bool { return served[machine] > before })
}

// misses waits until other machines serve 50 pages in a row.
func (v *visitor) misses(t *testing.T, machine string) {
	t.Helper()

	its := -1
	since := 0
	v.await(t, "pages without "+machine, func(served map[string]int) bool {
		all := 0
		for _, n := range served {
			all += n
		}

		if served[machine] != its {
			its = served[machine]
			since = all
		}

		return all >= since+50
	})
}

// leave ends the visit, and checks that no request has failed.
func (v *visitor) leave(t *testing.T) {
	t.Helper()

	v.stop()

	v.mu.Lock()
	defer v.mu.Unlock()

	t.Logf("served: %v, failed: %d", v.served, len(v.failures))
	if err := v.failed(); err != nil {
		t.Error(err)
	}
}

func TestOnlyRequestsOnTheKilledMachineAreForgiven(t *testing.T) {
	t.Parallel()

	at := func(second int64) time.Time { return time.Unix(second, 0) }
	cut := failure{at(9), at(12), "<html>", io.ErrUnexpectedEOF}
	for name, tt := range map[string]struct {
		failures []failure
		forgiven bool
	}{
		"half a page":           {[]failure{cut}, true},
		"half a header":         {[]failure{{at(9), at(12), "", errBadGateway}}, true},
		"before the kill":       {[]failure{{at(8), at(9), "", cut.err}}, false},
		"after the kill":        {[]failure{{at(12), at(13), "", cut.err}}, false},
		"of another machine":    {[]failure{{at(9), at(12), "Served by /app2", cut.err}}, false},
		"no Tomcat":             {[]failure{{at(9), at(12), "", errors.New("503 Service Unavailable")}}, false},
		"no answer":             {[]failure{{at(9), at(70), "", context.DeadlineExceeded}}, false},
		"more than connections": {slices.Repeat([]failure{cut}, connections+1), false},
	} {
		v := &visitor{failures: tt.failures, kill: outage{"/app1", at(10), at(11)}}
		if err := v.failed(); (err == nil) != tt.forgiven {
			t.Errorf("%s: %v", name, err)
		}
	}
}

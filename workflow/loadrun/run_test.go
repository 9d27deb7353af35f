package loadrun

import (
	"context"
	"errors"
	"math"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/capacity"
)

const (
	serviceTime = 50 * time.Millisecond
	cpuTime     = 2 * time.Millisecond
)

// fakeLab has one service with some workers. A request holds a worker for serviceTime, and costs cpuTime.
type fakeLab struct {
	workers chan struct{}
	// lock is held by each request that has a worker, unless it is nil.
	lock chan struct{}
	// fails reports whether a request gets an error, from its number and the number of requests in progress.
	fails func(number, inProgress int) bool

	mu                   sync.Mutex
	requests, inProgress int
	paths                map[string]int
	used                 time.Duration // since lastQuery
	lastQuery            time.Time
	restarts             int
}

func newFakeLab(workers int) *fakeLab {
	return &fakeLab{
		workers:   make(chan struct{}, workers),
		fails:     func(int, int) bool { return false },
		paths:     map[string]int{},
		lastQuery: time.Now(),
	}
}

func (l *fakeLab) RoundTrip(r *http.Request) (*http.Response, error) {
	l.mu.Lock()
	l.requests++
	l.inProgress++
	l.paths[r.URL.Path]++
	fails := l.fails(l.requests, l.inProgress)
	l.mu.Unlock()

	l.workers <- struct{}{}
	err := l.work(r.Context())
	<-l.workers

	l.mu.Lock()
	defer l.mu.Unlock()
	l.inProgress--
	l.used += cpuTime

	switch {
	case err != nil:
		return nil, err
	case fails:
		return &http.Response{StatusCode: 503, Status: "503 Service Unavailable", Body: http.NoBody, Request: r}, nil
	}

	return &http.Response{StatusCode: 200, Body: http.NoBody, Request: r}, nil
}

func (l *fakeLab) work(ctx context.Context) error {
	if l.lock != nil {
		l.lock <- struct{}{}
		defer func() { <-l.lock }()
	}

	return retry.Sleep(ctx, serviceTime)
}

func (l *fakeLab) Usage(context.Context) (api.Usage, error) {
	const idleMilliCPU = 5

	synctest.Wait() // the clients whose requests end at this moment send their next ones first

	l.mu.Lock()
	defer l.mu.Unlock()

	load := &api.Load{MilliCPU: idleMilliCPU + int64(1000*l.used/time.Since(l.lastQuery))}
	l.used, l.lastQuery = 0, time.Now()
	pressure := &api.Pressure{Queued: max(l.inProgress-cap(l.workers), 0), HostCores: 4, HostMilliCPU: 500}

	return api.Usage{"/web": {Load: load, Pressure: pressure}}, nil
}

func (l *fakeLab) Status(context.Context) (api.Status, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	web := api.Instance{
		Path: "/web/web", Replica: "/web/web", ServiceName: "web", State: lifecycle.DeployedStarted, Restarts: l.restarts,
	}

	return api.Status{Running: true, Recipes: api.Run, Instances: []api.Instance{web}}, nil
}

func webDesign() *capacity.Design {
	web := capacity.Service{Name: "web", Sharing: capacity.Shared, Replicas: []services.Copy{{Path: "/web/web", Machine: "/web"}}}
	return &capacity.Design{Services: []capacity.Service{web}, SharedHost: true}
}

// test runs a load test whose requests go straight to the fake.
func (l *fakeLab) test(ctx context.Context, load Description) (*Result, error) {
	st, _ := l.Status(ctx)
	test := Test{Lab: l, Design: webDesign(), Load: load, Progress: func(i18n.Text) {}}
	test.timeReference = func() time.Duration { return time.Millisecond }

	return test.run(ctx, generator{target{origin: "http://lab"}, l, load.Requests}, st)
}

func isNear(got, want float64) bool { return math.Abs(got-want) <= 0.05*want }

func TestRisingLoadFindsTheLimitOfTheWorkers(t *testing.T) {
	for _, workers := range []int{1, 20} {
		synctest.Test(t, func(t *testing.T) {
			result, err := newFakeLab(workers).test(t.Context(), Default())
			if err != nil {
				t.Fatal(err)
			}

			m := result.Measurement
			web := m.Services["web"]
			if !isNear(web.Ceiling, float64(20*workers)) || !isNear(web.CPU, 2) || web.Idle != 0.005 {
				t.Errorf("%d workers: got %+v", workers, web)
			}

			if m.Speed != (capacity.Speed{Mean: 1000}) {
				t.Errorf("%d workers: the speed is %+v", workers, m.Speed)
			}

			if want := (capacity.Bottleneck{Service: "web", Cause: capacity.Workers}); *m.Bottleneck != want {
				t.Errorf("%d workers: the bottleneck is %+v", workers, m.Bottleneck)
			}
		})
	}
}

func TestLockIsNotTakenForTooFewWorkers(t *testing.T) {
	for _, workers := range []int{2, 5} {
		synctest.Test(t, func(t *testing.T) {
			lab := newFakeLab(workers)
			lab.lock = make(chan struct{}, 1)

			result, err := lab.test(t.Context(), Default())
			if err != nil {
				t.Fatal(err)
			}

			if m := result.Measurement; m.Bottleneck.Cause != capacity.Contention || !isNear(m.Rate, 20) {
				t.Errorf("%d workers: rate %v, %+v", workers, m.Rate, m.Bottleneck)
			}
		})
	}
}

func TestFixedRateOnlyFindsALimitThatItReaches(t *testing.T) {
	for rate, want := range map[float64]struct{ rate, ceiling float64 }{30: {30, 0}, 60: {40, 40}} {
		synctest.Test(t, func(t *testing.T) {
			load := Default()
			load.Rate = rate

			result, err := newFakeLab(2).test(t.Context(), load)
			if err != nil {
				t.Fatal(err)
			}

			m := result.Measurement
			if web := m.Services["web"]; !isNear(m.Rate, want.rate) || !isNear(web.Ceiling, want.ceiling) || !isNear(web.CPU, 2) {
				t.Errorf("at %v: rate %v, %+v", rate, m.Rate, web)
			}
		})
	}
}

func TestRequestsAreMixedByWeight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		load, err := Parse("load", "request.a = /a\nrequest.a.weight = 3\nrequest.b = /b\nrate = 40")
		if err != nil {
			t.Fatal(err)
		}

		lab := newFakeLab(4)
		if _, err := lab.test(t.Context(), load); err != nil || !isNear(float64(lab.paths["/a"]), 3*float64(lab.paths["/b"])) {
			t.Errorf("got %v, %v", lab.paths, err)
		}
	})
}

func TestFailuresMakeATestInvalid(t *testing.T) {
	for want, fails := range map[string]func(number, inProgress int) bool{
		"GET / fails even without load: the response is 503": func(int, int) bool { return true },
		"because 4 of": func(number, _ int) bool { return number%10 == 0 },
		"with: 503 Service Unavailable (GET /); see": func(number, _ int) bool { return number > 200 },
	} {
		synctest.Test(t, func(t *testing.T) {
			lab := newFakeLab(1)
			lab.fails = fails

			if _, err := lab.test(t.Context(), Default()); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		})
	}
}

func TestLoadStaysBelowTheLevelAtWhichRequestsFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lab := newFakeLab(100)
		lab.fails = func(_, inProgress int) bool { return inProgress > 10 }

		result, err := lab.test(t.Context(), Default())
		if err != nil {
			t.Fatal(err)
		}

		if m := result.Measurement; result.Clients != 8 || result.Failed > 0 || m.FailingClients != 32 || m.Bottleneck != nil {
			t.Errorf("got %+v, %+v", result, m)
		}
	})
}

func TestRestartMakesATestInvalid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lab := newFakeLab(1)
		lab.fails = func(int, int) bool {
			lab.restarts = 1
			return false
		}

		if _, err := lab.test(t.Context(), Default()); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "web restarted") {
			t.Errorf("got %v", err)
		}
	})
}

func TestCancellationEndsTheLoadAtOnce(t *testing.T) {
	for _, after := range []time.Duration{time.Second, 5 * time.Second, 15 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), after)
			defer cancel()

			begin := time.Now()
			lab := newFakeLab(1)
			_, err := lab.test(ctx, Default())

			if !errors.Is(err, context.DeadlineExceeded) || time.Since(begin) != after || lab.inProgress > 0 {
				t.Errorf("got %v after %s, with %d requests in progress", err, time.Since(begin), lab.inProgress)
			}
		})
	}
}

func TestOnlyALabThatRunsTheDesignIsMeasured(t *testing.T) {
	for want, change := range map[string]func(*api.Status){
		"never to an environment": func(st *api.Status) { st.Environment = "prod" },
		"is not running":          func(st *api.Status) { st.Running = false },
		"only simulates":          func(st *api.Status) { st.Recipes = api.Simulated },
		"a fault is active":       func(st *api.Status) { st.Faults = []api.Fault{{Fault: "slow /web"}} },
		"other replicas of web": func(st *api.Status) {
			added := st.Instances[0]
			added.Path, added.Replica = "/web2/web", "/web2/web"
			st.Instances = append(st.Instances, added)
		},
	} {
		st, _ := newFakeLab(1).Status(t.Context())
		change(&st)

		if _, err := runningPart(webDesign(), st); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestStoppedServiceIsNotMeasured(t *testing.T) {
	st, _ := newFakeLab(1).Status(t.Context())
	st.Instances[0].State = lifecycle.DeployedStopped

	if part, err := runningPart(webDesign(), st); err != nil || len(part.Services) > 0 {
		t.Errorf("got %+v, %v", part, err)
	}
}

func TestRateThatIsFarTooHighIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		load, err := Parse("load", "request.a = /a?token=secret\nrate = 500")
		if err != nil {
			t.Fatal(err)
		}

		lab := newFakeLab(1)
		lab.lock = make(chan struct{}, 1)
		lab.fails = func(number, _ int) bool { return number > 1 }     // the fake ignores the timeout of the client
		time.AfterFunc(time.Second, func() { lab.lock <- struct{}{} }) // after the first request
		time.AfterFunc(idleDuration+requestTimeout+5*time.Second, func() { <-lab.lock })

		const want = "the first with: no response within 30s (GET /a); the lab may not serve 500/s"
		if _, err := lab.test(t.Context(), load); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v", err)
		}
	})
}

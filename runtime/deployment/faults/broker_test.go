package faults

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/fault"
)

// host has a broker that only notes when it runs.
type host struct {
	began   time.Time
	runs    bool
	refuses error // to start
	moves   []string
}

func (h *host) saboteur() *Injector {
	turn := func(runs bool, word string) func(context.Context) error {
		return func(context.Context) error {
			if runs && h.refuses != nil {
				return h.refuses
			}

			h.runs = runs
			h.moves = append(h.moves, word+" "+time.Since(h.began).String())
			return nil
		}
	}

	h.began = time.Now()
	h.runs = true

	s, _ := Open(Options{
		StopBroker: turn(false, "stop"), StartBroker: turn(true, "start"), OnEvent: func(feed.Event) {},
		Machines: func() ([]Machine, error) { return nil, nil },
	})

	return s
}

// What holds, for how long, and what ends it.
func TestTheBrokerGoesAndComes(t *testing.T) {
	const away = 10 * time.Second
	for name, c := range map[string]struct {
		faults []fault.Fault // one each second
		want   string
	}{
		"at once": {[]fault.Fault{fault.RestartBroker{}}, "stop 0s, start 0s"},
		"later":   {[]fault.Fault{fault.RestartBroker{Away: away}}, "stop 0s, start 10s"},
		"earlier than said": {
			[]fault.Fault{fault.RestartBroker{Away: away}, fault.StartBroker{}}, "stop 0s, start 1s",
		},
		"for good": {[]fault.Fault{fault.StopBroker{}}, "stop 0s"},
		"healed":   {[]fault.Fault{fault.StopBroker{}, fault.Heal{}}, "stop 0s, start 1s"},
		"stopped once more": {
			[]fault.Fault{
				fault.RestartBroker{Away: away}, fault.Heal{}, fault.StopBroker{},
			}, "stop 0s, start 1s, stop 2s",
		},
		"a second for later": {
			[]fault.Fault{
				fault.RestartBroker{Away: away}, fault.StartBroker{}, fault.RestartBroker{Away: away},
			}, "stop 0s, start 1s, stop 2s, start 12s",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := &host{}
				s := h.saboteur()
				for _, f := range c.faults {
					if err := s.Do(t.Context(), app, f); err != nil {
						t.Error(err)
					}
					time.Sleep(time.Second)
				}

				time.Sleep(time.Minute)
				synctest.Wait()
				if got := strings.Join(h.moves, ", "); got != c.want {
					t.Errorf("%s, want %s", got, c.want)
				}

				held := s.List(app)
				if len(held) != 0 == h.runs {
					t.Errorf("it runs: %v, and there holds %+v", h.runs, held)
				}
				if !h.runs && (held[0].Fault != "broker stop" || held[0].Ends != "broker start" || !s.BrokerStopped()) {
					t.Errorf("there holds %+v", held)
				}

				if err := s.EndAll(t.Context()); err != nil || !h.runs || len(s.List(app)) != 0 {
					t.Errorf("mended, it runs: %v, %v", h.runs, err)
				}

				s.Close()
			})
		})
	}
}

// A broker that does not come back is a fault that holds, and can be ended later.
func TestABrokerThatDoesNotComeBack(t *testing.T) {
	h := &host{}
	s := h.saboteur()
	h.refuses = errors.New("its port is taken")
	if err := s.Do(t.Context(), app, fault.RestartBroker{}); !errors.Is(err, h.refuses) ||
		!strings.Contains(err.Error(), "broker start tries again") {
		t.Errorf("restart: %v", err)
	}

	for _, f := range []fault.Fault{fault.StopBroker{}, fault.RestartBroker{}} {
		if err := s.Do(t.Context(), app, f); err == nil || !strings.Contains(err.Error(), "stopped already") {
			t.Errorf("%s: %v", f.Fault(), err)
		}
	}

	if len(s.List(app)) != 1 {
		t.Errorf("there holds %+v", s.List(app))
	}

	h.refuses = nil

	if err := s.Do(t.Context(), app, fault.StartBroker{}); err != nil || len(s.List(app)) != 0 || !h.runs {
		t.Errorf("start: %v, there holds %+v", err, s.List(app))
	}

	if err := s.Do(t.Context(), app, fault.StartBroker{}); err == nil ||
		!strings.Contains(err.Error(), "runs already") {
		t.Errorf("a second start: %v", err)
	}
}

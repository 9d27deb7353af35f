package service

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

const never = 24 * time.Hour

// behaviour says when a program does what.
type behaviour struct {
	listens, healthy, idle, silent time.Duration
	elsewhere                      []string
	printsException, exportsPort   bool
	isBehindWebsite                bool
}

// firstState follows a program in steps of 100 ms, and returns its first state with the time and the reason.
func firstState(p program.Program, b behaviour) string {
	r := readiness{program: p, timeout: startTimeout}
	for age := time.Duration(0); age < time.Hour; age += 100 * time.Millisecond {
		o := observation{age: age, silence: max(0, age-b.silent), idle: max(0, age-b.idle), reachable: age >= b.listens}
		o.printedException = b.printsException
		o.lacksExportedPort = b.exportsPort && !o.reachable
		o.lacksListener = b.isBehindWebsite && !o.reachable
		if !o.reachable {
			o.otherAddresses = b.elsewhere
		}

		if due, counts := r.scheduleCheck(o); due && age >= b.healthy {
			r.recordCheck(age, nil, counts)
		} else if due {
			r.recordCheck(age, errors.New("exit 1"), counts)
		}

		if state, err := r.evaluate(o); state == agent.ServiceReady {
			return fmt.Sprint("ready after ", age)
		} else if state == agent.ServiceUnready {
			return fmt.Sprint("after ", age, ": ", err)
		}
	}

	return "starting"
}

func TestAProgramWithVisitorsIsNotAdvisedToSkipItsCheck(t *testing.T) {
	r := readiness{program: program.Program{Ports: []uint16{8000}}, hasPage: true}

	const want = "nothing listens on port 8000"
	if got := r.portError(observation{}).Error(); got != want {
		t.Errorf("the error is %q, want %q", got, want)
	}
}

func TestReadinessOfAnImage(t *testing.T) {
	const s = time.Second
	ports := []uint16{5432}
	health := &program.Health{Args: []string{"sh", "-c", "ping"}, Interval: 10 * s, Retries: 3, StartInterval: s}
	patient := &program.Health{Interval: 30 * s, Retries: 1, StartPeriod: 10 * s, StartInterval: s}
	for name, c := range map[string]struct {
		program   program.Program
		behaviour behaviour
		want      string
	}{
		"a worker":               {program.Program{}, behaviour{listens: never}, "ready after 500ms"},
		"a worker that loads":    {program.Program{}, behaviour{listens: never, idle: 2 * s}, "ready after 2.2s"},
		"a worker that computes": {program.Program{}, behaviour{listens: never, idle: never}, "ready after 30s"},
		"a worker that is slow":  {program.Program{}, behaviour{listens: never, idle: 12 * s}, "ready after 12.2s"},
		"a worker that may be exiting": {
			program.Program{}, behaviour{listens: never, idle: s, silent: s, printsException: true}, "ready after 6s",
		},
		"a worker that keeps printing exceptions": {
			program.Program{}, behaviour{listens: never, silent: never, printsException: true}, "ready after 30s",
		},
		"a server that only exposes its port": {
			program.Program{}, behaviour{listens: 14 * s, exportsPort: true}, "ready after 14s",
		},
		"a worker that exposes a port": {
			program.Program{}, behaviour{listens: never, exportsPort: true}, "ready after 30s",
		},
		"a slow server behind nginx": {
			program.Program{}, behaviour{listens: 90 * s, isBehindWebsite: true}, "ready after 1m30s",
		},
		"a worker behind nginx": {
			program.Program{}, behaviour{listens: never, isBehindWebsite: true}, "ready after 2m0s",
		},
		"an exposed server behind nginx that hangs": {
			program.Program{},
			behaviour{listens: never, exportsPort: true, isBehindWebsite: true},
			"after 2m0s: it listens on no port; if that is right, write ready = none into its recipe",
		},
		"a server": {program.Program{Ports: ports}, behaviour{listens: 3 * s}, "ready after 3.9s"},
		"a server that installs": {
			program.Program{Ports: ports}, behaviour{listens: 600 * s, silent: 590 * s}, "ready after 10m0.9s",
		},
		"healthy with an open port": {
			program.Program{Ports: ports, Health: health}, behaviour{listens: 2 * s}, "ready after 2s",
		},
		"healthy without ports": {program.Program{Health: health}, behaviour{listens: never}, "ready after 10s"},
		"a temporary server": {
			program.Program{Ports: ports, Health: health}, behaviour{listens: 14 * s}, "ready after 14s",
		},
		"healthy, a closed port": {
			program.Program{Ports: ports, Health: health}, behaviour{listens: never}, "ready after 25s",
		},
		"a start period": {
			program.Program{Health: patient}, behaviour{listens: never, healthy: 4 * s}, "ready after 4s",
		},
		"unhealthy": {
			program.Program{Ports: ports, Health: health},
			behaviour{healthy: never},
			"after 30s: its health check fails: exit 1; the check is: ping",
		},
		"no port": {
			program.Program{Ports: ports},
			behaviour{listens: never},
			"after 2m0s: nothing listens on port 5432; if that is right, write ready = none into its recipe",
		},
		"loopback": {
			program.Program{Ports: ports},
			behaviour{listens: never, elsewhere: []string{"127.0.0.1:5432"}},
			"after 20s: it listens on 127.0.0.1:5432, but is expected at 0.0.0.0, port 5432",
		},
	} {
		if got := firstState(c.program, c.behaviour); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestReadyImageIsUnhealthyAfterItsRetries(t *testing.T) {
	r := readiness{program: program.Program{Health: &program.Health{Retries: 2}}, wasReady: true, healthy: true}
	failed := errors.New("exit 1")
	for n, step := range []struct {
		result error
		want   agent.ServiceState
	}{
		{failed, agent.ServiceReady},
		{nil, agent.ServiceReady},
		{failed, agent.ServiceReady},
		{failed, agent.ServiceUnready},
		{nil, agent.ServiceReady},
	} {
		r.recordCheck(time.Minute, step.result, true)
		if got, _ := r.evaluate(observation{age: time.Minute}); got != step.want {
			t.Fatalf("after check %d the state is %d, not %d", n+1, got, step.want)
		}
	}
}

func TestShortGapIsNoFailureInALab(t *testing.T) {
	for inLab, atFirst := range map[bool]agent.ServiceState{true: 0, false: agent.ServiceUnready} {
		r := readiness{program: program.Program{Ports: []uint16{80}}, wasReady: true, gap: portGap{inLab: inLab}}
		for _, age := range []time.Duration{time.Minute, time.Hour} {
			_, _ = r.evaluate(observation{age: age - time.Second, reachable: true, outputSize: 7})

			if got, _ := r.evaluate(observation{age: age, outputSize: 8}); got != atFirst {
				t.Errorf("lab %v: the state is %d at first", inLab, got)
			}

			got, err := r.evaluate(observation{age: age + labReloadTime, outputSize: 9})
			a, _ := errors.AsType[adviceError](err)
			if got != agent.ServiceUnready || a.outputOffset != 7 || a.Error() != "it no longer listens on port 80" {
				t.Errorf("lab %v: state %d, output from %d: %v", inLab, got, a.outputOffset, err)
			}
		}
	}
}

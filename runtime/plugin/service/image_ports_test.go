package service

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

func TestAPortThatStaysClosed(t *testing.T) {
	const s = time.Second
	quiet := observation{age: 20 * s, silence: 20 * s, idle: 20 * s}
	crashed := quiet
	crashed.printedException = true
	elsewhere := quiet
	elsewhere.otherAddresses = []string{"127.0.0.1:7000"}

	for name, c := range map[string]struct {
		optional bool
		observed observation
		want     agent.ServiceState
	}{
		"a quiet worker":             {true, quiet, agent.ServiceReady},
		"a worker that prints":       {true, observation{age: 45 * s, idle: s}, agent.ServiceReady},
		"a server that loads":        {true, observation{age: 50 * s, silence: 50 * s}, 0},
		"a server that has paused":   {true, observation{age: 10 * s, silence: 10 * s, idle: 10 * s}, 0},
		"a server that is awaited":   {false, quiet, 0},
		"a server on loopback":       {true, elsewhere, agent.ServiceUnready},
		"an exception":               {true, crashed, agent.ServiceUnready},
		"an exception, when awaited": {false, crashed, agent.ServiceUnready},
		"an exception, then retries": {true, observation{age: 50 * s, idle: 2 * s, printedException: true}, 0},
	} {
		r := readiness{program: program.Program{Ports: []uint16{7000}}, timeout: startTimeout, portsOptional: c.optional}
		if got, err := r.evaluate(c.observed); got != c.want {
			t.Errorf("%s: the state is %d (%v), want %d", name, got, err, c.want)
		}
	}
}

func TestThePortOfAWebServerIsNeverOptional(t *testing.T) {
	r := readiness{program: program.Program{Ports: []uint16{8080}}, timeout: startTimeout, portsOptional: true}
	got, _ := r.evaluate(observation{age: startTimeout, silence: startTimeout, idle: startTimeout})
	if got != agent.ServiceUnready {
		t.Errorf("the state is %d", got)
	}
}

func TestAnOptionalPortMustStayOpenOnceItWasOpen(t *testing.T) {
	r := readiness{program: program.Program{Ports: []uint16{7000}}, timeout: startTimeout, portsOptional: true}
	if got, _ := r.evaluate(observation{age: time.Minute, reachable: true}); got != agent.ServiceReady {
		t.Fatalf("with an open port, the state is %d", got)
	}

	_, _ = r.evaluate(observation{age: 2 * time.Minute, idle: time.Minute, silence: time.Minute})
	if got, _ := r.evaluate(observation{age: time.Hour, idle: time.Minute}); got != agent.ServiceUnready {
		t.Errorf("with a closed port, the state is %d", got)
	}
}

func TestPortsOfDebuggersAreNotAwaited(t *testing.T) {
	if got := requiredPorts(program.Program{Ports: []uint16{5678, 9229}}); got != nil {
		t.Errorf("a worker must open %v", got)
	}
	if got := requiredPorts(program.Program{Ports: []uint16{5678, 8000}}); len(got) == 0 {
		t.Error("a server need not listen")
	}
}

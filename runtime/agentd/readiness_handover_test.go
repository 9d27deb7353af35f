package agentd

import (
	"errors"
	"net"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
)

func TestTheReadinessPortStaysOpenThroughAHandover(t *testing.T) {
	replica := readiness{address: "127.0.0.1:0"}
	if err := replica.set(true); err != nil {
		t.Fatal(err)
	}

	listener := replica.detach()
	original := readiness{address: "127.0.0.1:0"}
	original.adopt(listener)

	// The new agent knows no instance at first.
	for n, step := range []struct{ isServing, wantOpen bool }{{false, true}, {true, true}, {false, false}} {
		if err := original.set(step.isServing); err != nil {
			t.Fatal(err)
		}

		if isOpen := original.listener == listener; isOpen != step.wantOpen {
			t.Errorf("after step %d, the port is open: %t", n, isOpen)
		}
	}

	if _, err := listener.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("the port is not closed: %v", err)
	}
}

func TestAStartOpensTheReadinessPortBeforeItIsReported(t *testing.T) {
	r := readiness{address: "127.0.0.1:0", stopDelay: time.Second}

	waited := make(chan error)
	go func() { waited <- r.awaitProbe(t.Context()) }()
	wait.True(t, "the port to be open", r.serves)

	listener := r.detach()
	defer listener.Close()

	probe, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer probe.Close()

	wait.True(t, "the probe to be noticed", r.isProbed.Load)
	if err := <-waited; err != nil {
		t.Error(err)
	}
}

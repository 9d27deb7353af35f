package agentd

import (
	"errors"
	"net"
	"testing"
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

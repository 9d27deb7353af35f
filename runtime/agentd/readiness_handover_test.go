package agentd

import (
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/agentd/repoint"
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

func TestAProgramKeepsRunningUntilItsCallersHaveDroppedIt(t *testing.T) {
	for _, tt := range []struct {
		hasCallers, isDrained bool
		want                  time.Duration
	}{
		{hasCallers: true, isDrained: true, want: repoint.Delay},
		{hasCallers: true},
		{isDrained: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := readiness{closedAt: time.Now()}
			r.hasCallers.Store(tt.hasCallers)
			r.awaitWithdrawal(t.Context(), tt.isDrained)

			if waited := time.Since(r.closedAt); waited != tt.want {
				t.Errorf("%+v: it waits for %v", tt, waited)
			}
		})
	}
}

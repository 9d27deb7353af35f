package agentd_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/agentd/agentdtest"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// The end of the machine and a replacement run the stop recipe once each, and no undeploy recipe.
func TestEndAndReplacement(t *testing.T) {
	b, c := site(t)
	c.EndsWithMachine = true
	r := started(t, b, c)
	log := filepath.Join(t.TempDir(), "log")
	request := &message.InstanceRequest{Path: "/vm/server", Status: lifecycle.DeployedStarted}
	for _, op := range []string{"start", "stop", "undeploy"} {
		request.Files = append(request.Files, b.File("scripts/"+op+".sh", sh("echo %s >>%s", op, log)))
	}
	b.Result(b.Send("/vm", request))
	first := b.Received()[0].From.Epoch
	r.End()
	agentdtest.Message(b, "the goodbye", func(_ *message.Envelope, g *message.AgentGoodbye) bool {
		return g.Reason == message.Ended
	})
	b.Forget()

	done := make(chan error, 1)
	go func() { done <- agentd.Run(t.Context(), c) }()
	b.State("/vm/server", lifecycle.DeployedStarted)
	all := b.Received()
	second := all[len(all)-1].From.Epoch
	if second == first || message.DiskOf(second) != message.DiskOf(first) {
		t.Errorf("the epochs are %s and %s", first, second)
	}
	b.Send("/vm", &message.AgentReset{Epoch: second, Replaced: true})
	if err := <-done; !errors.Is(err, agentd.ErrReplaced) {
		t.Fatal(err)
	}
	c.Bus = func(bus.Identity, bus.Listener) (bus.Bus, error) { return nil, errors.New("it connects again") }
	if err := agentd.Run(t.Context(), c); !errors.Is(err, agentd.ErrReplaced) {
		t.Fatal(err)
	}
	if got, _ := os.ReadFile(log); string(got) != "start\nstop\nstart\nstop\n" {
		t.Errorf("the recipes were %q", got)
	}
}

// Of two agents with one queue, a new one waits for its turn. One that has had the machine gives up.
func TestSecondConsumer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, c := site(t)
		c.EndsWithMachine = true

		first := started(t, b, c)
		next := c
		next.Dir = t.TempDir()

		successor := agentdtest.Run(t, next)
		time.Sleep(time.Minute)
		b.Forget()
		first.End()
		b.Beat("/vm")
		if err := agentd.Run(t.Context(), c); !errors.Is(err, agentd.ErrReplaced) {
			t.Error(err)
		}

		successor.End()
	})
}

//go:build e2e && soak

package cli

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
)

func TestFortyChanges(t *testing.T) {
	parallel(t, busy)
	changeInLab(t, 40)
}

func TestPushesAndReturns(t *testing.T) {
	parallel(t, busy)
	pushAndReturn(t, 5)
}

// Today's manager continues a rollout that the last release has paused, with the agents of that release.
func TestPausedRolloutOfTheLastRelease(t *testing.T) {
	parallel(t, busy)
	today := newUser(t)
	old := *today
	old.program = e2e.Program(t, filepath.Join(e2e.LastReleased, "roboconf"))
	s := newTiers(t, &old)
	allowed := filepath.Join(t.TempDir(), "allowed")
	clitest.Write(t, filepath.Join(s.dir, "graph", "Api", "recipe.properties"),
		"run = python3 -S serve.py\nreload = HUP\n")
	s.roboconf(t, "started", "up", "--machines", "processes", "--recipes", "run", "--until", "started", s.dir)
	s.findFront(t, s.dir)
	agents := today.agentPids(t)

	s.files["Backend"] = tier{2, 2}
	s.write(t)
	clitest.Write(t, filepath.Join(s.dir, "graph", "Backend", "scripts", "deploy.sh"),
		"#!/bin/sh\ntest -e "+allowed+"\n")
	if said, err := s.try(t, "up", "--until", "started", s.dir); err == nil || !strings.Contains(said, "is paused") {
		t.Fatalf("%v\n%s", err, said)
	}
	clitest.Write(t, allowed, "")
	s.user = today
	s.servesAtOnce(t, s.roboconf(t, "this continues rollout 2", "up", "--until", "started", s.dir))

	s.files["Backend"] = tier{2, 3}
	s.files["Api"] = tier{2, 2}
	s.write(t)
	s.apply(t, "up", "--until", "started", s.dir)
	if now := today.agentPids(t); !slices.Equal(now, agents) {
		t.Errorf("the agents were %q, and are %q", agents, now)
	}
}

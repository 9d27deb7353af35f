//go:build e2e

package cli

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

// Whatever is killed while an instance is stopped and started again, a terminal or the manager: each recipe runs once.
func TestClientsAndManagersAreKilled(t *testing.T) {
	parallel(t, busy)

	chance := seed.Rand(t)
	u := newUser(t)
	dir, told := recorded(t)
	up := u.startUp(t, dir)

	const (
		rounds                  = 6
		client, manager, nobody = 0, 1, 2
	)

	want := "start\n"
	for round := range 2 * rounds {
		request := "stop"
		state := "stopped"
		if round%2 == 1 {
			request = "start"
			state = "started"
		}

		want += request + "\n"
		pause := time.Duration(chance.IntN(40)) * time.Millisecond

		victim := chance.IntN(3)
		if up == nil {
			victim = nobody
		}

		killed := make(chan struct{})
		time.AfterFunc(pause, func() {
			defer close(killed)

			switch victim {
			case client:
				up.kill()
			case manager:
				if _, st, err := clitest.Host(u.root).FindManager(t.Context(), "", dir); err == nil {
					_ = syscall.Kill(st.Pid, syscall.SIGKILL)
				}
			}
		})

		wait.Until(t, "the request "+request, func() error { // a killed manager may not have received it
			if said, err := u.try(t, "do", "--site", dir, request, "/vm/server"); err != nil {
				return errors.New(said)
			}
			return nil
		})

		<-killed

		wait.Until(t, "a manager whose server is "+state, func() error { // its events end when it is killed
			said, _ := u.try(t, "status", dir) // a manager may be starting
			if !strings.Contains(said, "/vm/server  Server     "+state+" ") || !strings.Contains(said, "managed by") {
				return errors.New(said)
			}
			return nil
		})

		if victim == client {
			_, _ = up.result(t)
			up = nil
		}

		if up == nil && state == "started" { // up starts what is stopped
			up = u.startUp(t, dir)
		}
	}

	text, err := os.ReadFile(told)
	if err != nil || string(text) != want {
		t.Errorf("the recipes ran as\n%s, %v; want\n%s", text, err, want)
	}

	u.roboconf(t, "", "down", dir)
	_, _ = up.result(t) // the last round started the instance
}

// recorded returns an application whose recipes append their action to a file.
func recorded(t *testing.T) (dir, told string) {
	t.Helper()

	dir = fixture.App(t, "trial", nil)
	told = filepath.Join(t.TempDir(), "told")
	for _, action := range []string{"deploy", "start", "stop", "undeploy", "update"} {
		text := "#!/bin/sh\n"
		if action == "start" || action == "stop" {
			text += "echo " + action + " >>'" + told + "'\n"
		}
		fixture.Write(t, dir, fixture.Files{"graph/Server/scripts/" + action + ".sh": text})
	}

	return dir, told
}

// startUp returns when everything is started.
func (u *user) startUp(t *testing.T, dir string) *process {
	t.Helper()
	up := u.start(t, "up", "--machines", "processes", "--recipes", "run", dir)
	up.Containing(t, 0, "2 of 2 started")
	return up
}

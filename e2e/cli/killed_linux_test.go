//go:build e2e

package cli

import (
	"errors"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/runtime/deployment"
)

// An up is killed, whatever it is at. A down from another folder takes all of it away, a second one finds nothing.
func TestDownAfterAKilledUp(t *testing.T) {
	t.Parallel()

	e2e.Docker.Require(t)

	for name, when := range map[string]string{
		"before the network":      "",
		"while machines are made": "/app1 not deployed -> deploying",
		"while recipes run":       "/back/mysql not deployed -> deploying",
	} {
		t.Run(name, func(t *testing.T) {
			parallel(t, busy)

			dir := lampOnAnyPort(t)
			u := newUser(t)
			f := u.killUp(t, dir, when)
			for _, want := range []string{"Stopped and removed", "There is nothing to stop"} {
				t.Log(u.roboconfIn(t, t.TempDir(), want, "down", "Lamp"))
			}

			u.nothingLeft(t, f.Domain)
		})
	}
}

// killUp starts an application, and kills that when it prints something: "" as soon as its folder is there.
func (u *user) killUp(t *testing.T, dir, when string) deployment.Handle {
	t.Helper()

	up := u.start(t, "up", "--machines", "containers", dir)
	var list []deployment.Record
	up.Until(t, 0, "the folder of the deployment", func() error {
		list, _ = clitest.Host(u.root).List()
		if len(list) == 0 { // it may be half written
			return errors.New("there is none")
		}
		return nil
	})

	if when != "" {
		up.Containing(t, 0, when)
	}

	up.kill()
	_, _ = up.result(t) // it says that it was killed
	return clitest.Host(u.root).Handle(list[0])
}

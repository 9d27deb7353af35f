package docker

import (
	"errors"
	"fmt"
	"testing"

	"github.com/containerd/errdefs"

	"github.com/roboconf/workbench/runtime/target"
)

// Engines report a port that is in use in a long text. Users need the number of the port and what to do.
func TestFailuresAreShort(t *testing.T) {
	const taken = "create the machine /front: port 8081 of this host is in use; " + portAdvice
	spec := target.Spec{Key: target.Key{Scope: "/front"}}
	for said, want := range map[string]string{
		"Error response from daemon: driver failed programming external connectivity on endpoint lamp-front " +
			"(1696765d): Bind for 0.0.0.0:8081 failed: port is already allocated": taken,
		"Error response from daemon: driver failed programming external connectivity on endpoint lamp-front " +
			"(1696765d): Error starting userland proxy: listen tcp4 127.0.0.1:8081: bind: address already in use": taken,
		"Error response from daemon: no such thing": "create the machine /front: no such thing",
	} {
		cause := fmt.Errorf("%s%w", said, silent{errdefs.ErrInternal})
		got := toTargetError("create the machine", spec, cause)
		if got.Error() != want {
			t.Errorf("%s\n got %s\nwant %s", said, got, want)
		}
		if !errors.Is(got, cause) || !errdefs.IsInternal(got) {
			t.Errorf("%s: the cause is lost", said)
		}
	}
}

// silent is an error type that adds no text.
type silent struct{ error }

func (silent) Error() string   { return "" }
func (s silent) Unwrap() error { return s.error }

func TestANameThatIsTaken(t *testing.T) {
	podman := errors.New(`container create: creating container storage: the container name "x" is already in use by ` +
		`26ae. You have to remove that container: that name is already in use`)
	if !isConflict(podman) || !isConflict(errdefs.ErrConflict) ||
		isConflict(errors.New("no such image")) || isConflict(nil) {
		t.Error("it is not seen")
	}
}

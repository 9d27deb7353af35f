package sequence_test

import (
	"errors"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/sequence"
)

func TestAServiceThatAlreadyFailsDoesNotBlockTheOthers(t *testing.T) {
	for _, broken := range []string{sequence.Web, sequence.Worker} {
		t.Run(broken, func(t *testing.T) {
			runInLab(t, func(l *lab) {
				l.broken.Store("/"+broken, true)
				if err := l.upOnly(); !errors.Is(err, api.ErrStuck) {
					l.t.Fatalf("the first up: %v", err)
				}

				l.setShared("1")
				if err := l.upOnly(); !errors.Is(err, api.ErrStuck) {
					l.t.Fatalf("the second up hides the failure: %v", err)
				}

				l.wantValues("1-0", "1")
				if rollout := l.Running.Status().Rollout; rollout.Open() {
					l.t.Fatalf("the rollout is not finished: %s", rollout.Reason)
				}

				l.broken.Clear()
				l.Must(l.upOnly())
			})
		})
	}
}

func TestAServiceThatBeginsToFailStillRollsBack(t *testing.T) {
	runInLab(t, func(l *lab) {
		l.Must(l.upOnly())

		l.broken.Store("/"+sequence.Web, true)
		l.setShared("1")
		if err := l.upOnly(); !errors.Is(err, api.ErrStuck) {
			l.t.Fatalf("up: %v", err)
		}

		if got := l.Values(sequence.Worker); got != "0" {
			l.t.Fatalf("the worker has %q after the rollback", got)
		}
	})
}

package server

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/platform"
)

// labelled is a provider that finds one application by the labels of its machines, as that of containers does.
type labelled struct {
	platform.Provider
	application platform.LabelledApplication
}

func (p labelled) Applications(ctx context.Context) ([]platform.LabelledApplication, error) {
	machines, err := p.Handler().List(ctx, p.Targets()[0], p.application.Domain)
	if len(machines) == 0 {
		return nil, err
	}

	return []platform.LabelledApplication{p.application}, nil
}

// withoutState returns a deployment whose machines run, after its state was deleted and its manager has ended.
func withoutState(t *testing.T, place string) *served {
	d := prepare(t, place)
	d.Up()
	f := d.Current()

	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = d.Release().Manage(t.Context()) // it cannot store its last state
	}()

	d.Must(os.RemoveAll(d.Options.Root))
	limit, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()

	select {
	case <-ended:
	case <-limit.Done():
		t.Fatal("the manager goes on without its folder")
	}

	return d.withLabels(platform.LabelledApplication{
		Domain:      f.Domain,
		Name:        f.Name,
		Source:      f.Source,
		Environment: place,
	})
}

func (d *served) withLabels(application platform.LabelledApplication) *served {
	open := d.Options.Platforms[0].Open
	d.Options.Platforms[0].Open = func(p platform.Deployment) platform.Provider {
		return labelled{open(p), application}
	}

	return d
}

func TestDeletedStateIsReported(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := withoutState(t, onThisHost)
		machines := len(d.Infra.Left())

		_, ofStatus := d.client().Status(t.Context())
		_, ofUp := deployment.Open(t.Context(), d.Options)
		for _, err := range []error{ofStatus, ofUp} {
			if err == nil || errors.Is(err, api.ErrNoDeployment) || !strings.Contains(err.Error(), "roboconf down") {
				t.Errorf("the error is %v", err)
			}
		}

		if left := d.Infra.Left(); machines == 0 || len(left) != machines {
			t.Fatalf("of %d machines, %q are left", machines, left)
		}

		_, err := d.client().Remove(t.Context(), api.RemovalRequest{}, func(i18n.Text) {})
		if left := d.Infra.Left(); err != nil || len(left) > 0 {
			t.Fatalf("down: %v; %q are left", err, left)
		}

		if _, err := d.client().Status(t.Context()); !errors.Is(err, api.ErrNoDeployment) {
			t.Errorf("after down: %v", err)
		}

		d.Up()
	})
}

func TestDeletedStateKeepsTheProtection(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := withoutState(t, protected)

		_, err := d.client().Remove(t.Context(), api.RemovalRequest{}, func(i18n.Text) {})

		if !errors.Is(err, api.ErrConfirm) || len(d.Infra.Left()) == 0 {
			t.Errorf("%v; %q are left", err, d.Infra.Left())
		}
	})
}

// Even where labels do not tell that a state is lost, a manager that cannot start removes no machine.
func TestFailedFirstStartRemovesNothing(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := prepare(t, onThisHost)
		d.Up()
		d.Close()
		d.Must(os.RemoveAll(d.Options.Root))

		refused := errors.New("another program listens there")
		d.Options.Listen = func(*deployment.Running) (deployment.Listener, error) { return nil, refused }

		_, err := deployment.Open(t.Context(), d.Options)

		if !errors.Is(err, refused) || len(d.Infra.Left()) == 0 {
			t.Errorf("%v; %q are left", err, d.Infra.Left())
		}
	})
}

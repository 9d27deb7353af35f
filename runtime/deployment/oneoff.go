package deployment

import (
	"cmp"
	"context"
	"errors"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// errNoOneOffs is the error of a platform that cannot copy a container.
var errNoOneOffs = i18n.Errorf("one-off containers only work with a container engine, locally or on one server")

// RunOneOff runs a command in a temporary copy of the container of an instance. The streams of t carry the protocol of
// package execwire. It needs no manager, so the command outlasts a deployment that replaces the manager. If the
// instance cannot have such a container, the error has the argument api.ArgUseExec.
func RunOneOff(ctx context.Context, f Handle, t platform.Terminal, request api.ShellRequest) error {
	if request.Test && f.Environment != "" {
		return api.ErrRefused.Errorf("the tests of a project only run in its lab")
	}

	err := runOneOff(ctx, f, t, request)
	for _, reason := range []error{errNoOneOffs, target.ErrNoImage, target.ErrSecondServer, target.ErrOlderContainer} {
		if errors.Is(err, reason) {
			return api.ErrRefused.Errorf("%s", i18n.FromError(reason)).With(api.ArgUseExec, "true")
		}
	}

	return err
}

func runOneOff(ctx context.Context, f Handle, t platform.Terminal, request api.ShellRequest) error {
	provider := f.openProvider(nil)
	defer provider.Close()

	runner := platform.CapabilitiesOf(provider).OneOffRunner
	if runner == nil || f.Recipes != Run {
		return errNoOneOffs
	}

	q, err := f.describeOneOff(ctx, request.Path)
	if err != nil {
		return err
	}

	m, err := nearestMachine(ctx, f, provider, request.Path)
	if err != nil {
		return err
	}

	q.Command = request.Command
	if request.Test {
		q.IsTest = true
		q.Image = request.Image
	}

	return runner.RunOneOff(ctx, m, t, q)
}

// beginForOneOff begins the rollout that adds a service for a one-off command. It belongs to no release, because it
// changes no existing service, and a rollback should not have to step over it.
func (s *Running) beginForOneOff(ctx context.Context, c Plan) error {
	return s.Audit(ctx, "prepare a one-off command", func() error {
		_, err := s.beginRollout(ctx, c, 0, false)
		return err
	})
}

// describeOneOff reads what a one-off container must know about an instance from the release that the instance runs.
func (h Handle) describeOneOff(ctx context.Context, path string) (q target.OneOff, err error) {
	app, err := h.App(ctx)
	if err != nil {
		return q, err
	}

	st, exists := app.Status(path)
	if !exists || st.Machine {
		return q, api.ErrBadRequest.Errorf("%s is not the path of a service", path)
	}

	store := h.ReleaseStore()
	releases, err := store.List(app)
	if err != nil {
		return q, err
	}

	t, err := ReadTemplate(cmp.Or(store.Dir(releases.RunBy(st)), store.Dir(releases.Current()), h.Source), h.Environment)
	if err != nil {
		return q, err
	}

	spec := t.Images[st.Component]
	if spec == nil {
		return q, target.ErrNoImage
	}

	q.Path = path
	q.EntrypointLength, q.HasEntrypoint = spec.EntrypointLength()
	q.IsServer = !st.Job && services.KindOf(st.Component, t.App.Traits[st.Component].Image) != ""

	return q, nil
}

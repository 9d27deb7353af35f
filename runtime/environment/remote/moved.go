package remote

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/environment"
)

// followMove wraps a transport for the two environments of a move: the one for the new place, and the one for the old
// place, which its manager still knows by the original name.
func (r *Application) followMove(next client.Transport) client.Transport {
	e := r.env
	if e.Move.From == "" && e.Move.DeployedAs == "" {
		return next
	}

	return func(ctx context.Context, request client.Request, take client.Take) error {
		if err := r.checkNoOpenMove(e, request); err != nil {
			return err
		}

		if e.Move.DeployedAs == "" {
			return r.explainAbsence(e, next(ctx, request, take))
		}

		take = withOwnName(e, request, take)
		return sendAsDeployed(ctx, e, func(ctx context.Context) error { return next(ctx, request, take) })
	}
}

// explainAbsence replaces the advice to deploy an environment that has not arrived at its new place yet.
func (r *Application) explainAbsence(e environment.Environment, err error) error {
	if r.Moves || !errors.Is(err, api.ErrNoDeployment) {
		return err
	}

	return api.ErrNoDeployment.Errorf("the move of %s is not finished, and nothing runs at its new place yet; "+
		"continue it with roboconf env move %[1]s, or see the old place with roboconf status -e %s", e.Name, e.Move.From)
}

// mayAwaitMove reports whether the host may have the data or the state of an unfinished move, although nothing is
// deployed there. The caller must hold the lock, with an open tunnel.
func (r *Application) mayAwaitMove(ctx context.Context) bool {
	if r.env.Move.From == "" {
		return false
	}

	place, err := client.Get(ctx, r.tunnel.Client, api.GetMove, api.None{})
	return err != nil || place.Phase != ""
}

// checkNoOpenMove refuses the requests that would deploy or remove an environment in the middle of its move. The new
// place cannot do that itself before the move has reached it.
func (r *Application) checkNoOpenMove(e environment.Environment, request client.Request) error {
	switch request.Parameters.(type) {
	case *api.PlanQuery, *api.ApplyRequest, *api.ManagerRequest, *api.DataRestoreRequest, *api.RemovalRequest,
		*api.VolumeRemovalRequest, *api.CleanRequest:
	default:
		return nil
	}

	moving, err := environment.Open(r.Dir, e.DeployedName())
	isPartOfMove := moving.Move.From != "" && (moving.Name == e.Name || moving.Move.From == e.Name)
	if r.Moves || err != nil || !isPartOfMove {
		return nil
	}

	return api.ErrRefused.Errorf("the move of %s is not finished; continue it with roboconf env move %s, or go back "+
		"with roboconf env move %s --undo", moving.Name, moving.Name, moving.Name)
}

// withOwnName wraps take so that responses name the environment for the old place. Commands that are advised for it
// would otherwise act on the new place.
func withOwnName(e environment.Environment, request client.Request, take client.Take) client.Take {
	_, isRemoval := request.Parameters.(*api.RemovalRequest)

	switch {
	case request.Path == api.GetStatus.Path:
		return withChange(take, func(st *api.Status) error {
			st.Environment = e.Name
			return nil
		})

	case isRemoval:
		return withChange(take, func(part *api.RemovalPart) error {
			if part.Removed != nil {
				part.Removed.Environment = e.Name
			}
			return nil
		})
	}

	return take
}

// sendAsDeployed calls send so that users confirm with the name of the environment for the old place. They must not get
// used to typing the name of the one that serves.
func sendAsDeployed(ctx context.Context, e environment.Environment, send func(context.Context) error) error {
	if answer := api.CallerOf(ctx).Confirmed; answer != "" {
		if err := api.CheckName(answer, e.Name); err != nil {
			return err
		}

		ctx = api.WithConfirmation(ctx, e.DeployedName())
	}

	err := send(ctx)

	question, isCoded := errors.AsType[*api.Error](err)
	if !isCoded || !question.Is(api.ErrConfirm) {
		return err
	}

	ownName := func(word string) string {
		if word == e.DeployedName() {
			return e.Name
		}
		return word
	}

	renamed := api.ErrConfirm.With("environment", e.Name)
	for name, value := range question.Args {
		renamed = renamed.WithText(name, value.MapRaw(ownName))
	}

	return renamed.Errorf("this would %s in %s: nothing was changed", question.Args["action"], e.Name)
}

package server

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log/slog"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
)

// addMoveRoutes adds the manager's routes for moves. Tokens cannot use them, because a move also needs the gateways.
func (m managerServer) addMoveRoutes(r router, d managedApp) {
	addStream(r, api.PostMove, func(ctx context.Context, q api.MoveRequest, send func(api.Report) error) error {
		if _, hasToken := api.GrantOf(ctx); hasToken {
			return api.ErrNeedsHost
		}

		addTokens := func(tokens []byte) error {
			site, err := m.site.getOrOpen()
			if err != nil {
				return err
			}

			return site.Tokens.Import(tokens)
		}

		progress := func(text i18n.Text) { _ = send(api.Report{Text: text}) } // If sending fails, ctx is canceled too.
		return d.Audit(
			ctx, "move: "+string(q.Step), func() error { return d.TakeMoveStep(ctx, q, addTokens, progress) })
	})

	addReply(r, api.GetMoveSettings, func(ctx context.Context, _ api.None) (settings api.MoveSettings, err error) {
		if _, hasToken := api.GrantOf(ctx); hasToken {
			return settings, api.ErrNeedsHost
		}

		site, err := m.site.getOrOpen()
		if err != nil {
			return settings, err
		}

		if settings.Tokens, err = site.Tokens.Export(); err != nil {
			return settings, err
		}

		settings.Content, err = d.MoveSettings(ctx)
		return settings, err
	})
}

// addMoveRoutes adds the gateway's routes for moves.
func (g *Gateway) addMoveRoutes(r router) {
	addStream(r, api.PostMove, g.handleMoveStep)
	addForward(r, g, api.GetMoveSettings, nil)

	addReply(r, api.GetMove, func(ctx context.Context, _ api.None) (api.MovePlace, error) {
		f, err := g.findOrPlanDeployment(ctx)
		if errors.Is(err, environment.ErrNone) { // The host has the program for another application, but not our files.
			return api.MovePlace{}, nil
		} else if err != nil {
			return api.MovePlace{}, err
		}

		return f.MovePlace(ctx)
	})

	addStream(r, api.PostMoveExport, func(ctx context.Context, q api.MoveExport, send func(api.Bytes) error) error {
		f, err := g.findDeployment()
		if err != nil {
			return err
		}

		return sendDocument(send, func(w io.Writer) error { return f.ExportForMove(ctx, q, w) })
	})

	addStream(r, api.PostMoveInventory, func(ctx context.Context, q api.MoveID, send func(api.Bytes) error) error {
		a, err := g.findArrival(ctx, nil)
		if err != nil {
			return err
		}

		return sendDocument(send, func(w io.Writer) error { return a.WriteInventory(ctx, q.ID, w) })
	})

	addReply(r, api.PostMoveImport, func(ctx context.Context, q api.MoveImport) (api.MoveCopy, error) {
		a, err := g.findArrival(ctx, nil)
		if err != nil {
			return api.MoveCopy{}, err
		}

		return a.Import(ctx, q)
	})
}

// sendDocument sends what write writes, in large parts.
func sendDocument(send func(api.Bytes) error, write func(io.Writer) error) error {
	out := bufio.NewWriterSize(documentWriter(send), 256<<10)
	if err := write(out); err != nil {
		return err
	}

	return out.Flush()
}

// handleMoveStep answers api.PostMove. The gateway takes the steps of a new place that has no manager yet.
func (g *Gateway) handleMoveStep(ctx context.Context, q api.MoveRequest, send func(api.Report) error) error {
	progress := func(text i18n.Text) { _ = send(api.Report{Text: text}) } // If sending fails, ctx is canceled too.

	switch q.Step {
	case api.MoveArrive, api.MoveTry, api.MoveWithdraw, api.MoveTakeOver, api.MoveErase:
		a, err := g.findArrival(ctx, progress)
		if err != nil {
			return err
		}

		return a.TakeStep(ctx, q)
	}

	f, err := g.findDeployment()
	if err != nil {
		return err
	}

	if q.Step == api.MoveLeave {
		if err := requireConfirmation(ctx, f.Record, "move the application to another place"); err != nil {
			return err
		}
	}

	return f.AskOrRead(ctx, func(c *client.Client) error { return client.Stream(ctx, c, api.PostMove, q, send) }, nil)
}

// findArrival returns this host as the new place of a move. progress is only needed for steps.
func (g *Gateway) findArrival(ctx context.Context, progress func(i18n.Text)) (deployment.Arrival, error) {
	f, err := g.findOrPlanDeployment(ctx)

	undeploy := func(ctx context.Context) error {
		deployed, err := g.findDeployment()
		if errors.Is(err, api.ErrNoDeployment) {
			return nil
		} else if err != nil {
			return err
		}

		// The move has been confirmed, and its own messages say what happens.
		return g.undeployForRestore(api.WithConfirmation(ctx, f.Environment), deployed, func(i18n.Text) {})
	}

	remove := func(ctx context.Context) error {
		g.replaceHold(nil)

		report := func(r api.Report) { progress(r.Text) }
		confirmed := api.WithConfirmation(ctx, f.Environment)

		_, err := g.Options.Host().Down(confirmed, g.Reference, slog.New(slog.DiscardHandler), report)
		if errors.Is(err, api.ErrNoDeployment) {
			return nil
		}

		return err
	}

	return deployment.Arrival{Handle: f, Receiver: &g.moveReceiver, Undeploy: undeploy, Remove: remove}, err
}

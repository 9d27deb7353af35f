package server

import (
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
)

var errLogRemoved = i18n.Errorf("the deployment was removed before the rest of its log was read")

// reconnectInterval is how often a request that follows the logs looks for a new manager.
const reconnectInterval = 500 * time.Millisecond

// handleLogs answers api.GetLogs with the lines from the manager. If no manager is running or the manager exits, it
// sends the remaining lines from the stored files.
func (g *Gateway) handleLogs(ctx context.Context, q api.LogQuery, send func(api.LogLine) error) error {
	f, err := g.findDeployment()
	if err != nil {
		return err
	}

	if q.Follow {
		ctx = api.WithTimeout(ctx, api.Never)
	}

	if q.Stay && q.Follow {
		q.Stay = false
		return followLogs(api.WithTimeout(ctx, 0), f, q, send)
	}

	switch err := streamManagerLogs(ctx, f, &q, send); {
	case !errors.Is(err, api.ErrNoManager) && !errors.Is(err, api.ErrEnded):
		return err
	case errors.Is(err, api.ErrEnded) && f.IsRemoved():
		return errLogRemoved
	}

	return f.StoredLogs(&q, send)
}

// followLogs streams log lines across restarts of the manager. It returns when ctx is canceled or the deployment is
// removed.
func followLogs(ctx context.Context, f deployment.Handle, q api.LogQuery, send func(api.LogLine) error) error {
	for noted := false; ; {
		err := streamManagerLogs(ctx, f, &q, func(l api.LogLine) error {
			noted = false
			return send(l)
		})

		absent := errors.Is(err, api.ErrNoManager)
		if absent {
			err = f.NotRunning()
		}

		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, api.ErrEnded) && f.IsRemoved():
			return errLogRemoved
		case f.IsRemoved():
			return nil
		case err == nil, errors.Is(err, api.ErrEnded): // the manager has exited
			noted = false
		case !absent && !errors.Is(err, api.ErrUnresponsive):
			return err
		case !noted && !(absent && f.IsBusy()):
			if err := f.StoredLogs(&q, send); err != nil {
				return err
			}

			note := api.LogLine{Note: i18n.Textf("waiting for more output: %s", err)}
			if err := send(note); err != nil {
				return err
			}
			noted = true
		}

		if err := retry.Sleep(ctx, reconnectInterval); err != nil {
			return err
		}
	}
}

// streamManagerLogs sends the log lines that the manager returns. It updates q so that the next request continues after
// these lines.
func streamManagerLogs(ctx context.Context, f deployment.Handle, q *api.LogQuery, send func(api.LogLine) error) error {
	return client.Stream(ctx, f.Manager(), api.GetLogs, *q, func(l api.LogLine) error {
		q.After = l.Seq
		q.New = false
		q.Tail = 0
		return send(l)
	})
}

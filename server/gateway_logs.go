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

// reconnectEvery is how often a reader that stays looks for a manager.
const reconnectEvery = 500 * time.Millisecond

// logs sends the lines from the manager, and those from the files if it does not run or ends.
func (g *Gateway) logs(ctx context.Context, q api.LogQuery, send func(api.LogLine) error) error {
	f, err := g.find()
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

	switch err := askLogs(ctx, f, &q, send); {
	case !errors.Is(err, api.ErrNoManager) && !errors.Is(err, api.ErrEnded):
		return err
	case errors.Is(err, api.ErrEnded) && f.IsRemoved():
		return errLogRemoved
	}

	return f.StoredLogs(&q, send)
}

// followLogs outlasts managers. It ends with ctx or with the deployment.
func followLogs(ctx context.Context, f deployment.Handle, q api.LogQuery, send func(api.LogLine) error) error {
	for noted := false; ; {
		err := askLogs(ctx, f, &q, func(l api.LogLine) error {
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
		case err == nil, errors.Is(err, api.ErrEnded): // the manager has ended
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

		if err := retry.Sleep(ctx, reconnectEvery); err != nil {
			return err
		}
	}
}

// askLogs gets lines from the manager, and moves the query behind them.
func askLogs(ctx context.Context, f deployment.Handle, q *api.LogQuery, send func(api.LogLine) error) error {
	return client.Stream(ctx, f.Manager(), api.GetLogs, *q, func(l api.LogLine) error {
		q.After = l.Seq
		q.New = false
		return send(l)
	})
}

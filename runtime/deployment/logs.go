package deployment

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
	"github.com/roboconf/workbench/runtime/target"
)

// logOf returns the name of the file that a query reads, and where it begins.
func (a Application) logOf(q api.LogQuery) (file string, c outputlog.Cursor) {
	if q.Actions {
		return a.actionsName(), outputlog.Cursor{After: q.After}
	}
	return a.logName(), outputlog.Cursor{Path: q.Path, After: q.After}
}

// logs answers ReadLogs.
func (s *Running) logs(ctx context.Context, q api.LogQuery, send func(any) error) error {
	book := s.output
	if q.Actions {
		book = s.actions
	}
	book.Sync()
	file, c := s.logOf(q)
	if q.New {
		c.After = book.Newest()
	}
	take := func(l api.LogLine) error { return send(l) }
	if q.Follow {
		return book.Stream(ctx, c, take)
	}
	return c.Read(s.path(file), take)
}

// ReadLogs passes the output of recipes to take. With LogQuery.Follow it continues until ctx or the manager ends.
func ReadLogs(ctx context.Context, f Record, q api.LogQuery, take func(api.LogLine) error) error {
	if q.Follow {
		ctx = api.WithTimeout(ctx, api.Never)
	}
	err := f.askLogs(ctx, &q, take)
	if f.via != "" || !errors.Is(err, api.ErrNoManager) && !errors.Is(err, api.ErrEnded) {
		return err
	}
	if errors.Is(err, api.ErrEnded) && f.isRemoved() {
		return errLogRemoved
	}
	return f.storedLogs(&q, take)
}

var errLogRemoved = errors.New("the deployment was removed before the rest of its log was read")

// FollowLogs is ReadLogs with LogQuery.Follow that outlasts managers. It ends with ctx or with the deployment. tell
// receives why no lines can come for a while.
func FollowLogs(ctx context.Context, f Record, q api.LogQuery, take func(api.LogLine) error, progress func(string)) error {
	q.Follow = true
	for told := false; ; {
		err := f.askLogs(ctx, &q, func(l api.LogLine) error { told = false; return take(l) })
		if errors.Is(err, api.ErrNoManager) {
			err = notRunning{f}
		}
		switch absent := errors.Is(err, api.ErrNoManager); {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, api.ErrEnded) && f.isRemoved():
			return errLogRemoved
		case f.isRemoved():
			return nil
		case err == nil, errors.Is(err, api.ErrEnded): // the manager has ended
			told = false
		case !absent && !errors.Is(err, api.ErrUnresponsive):
			return err
		case !told && !(absent && f.isBusy()):
			if err := f.storedLogs(&q, take); err != nil {
				return err
			}
			progress("waiting for more output: " + err.Error())
			told = true
		}
		if err := target.Pause(ctx, reconnectEvery); err != nil {
			return err
		}
	}
}

// isBusy reports whether a process has the lock of the deployment, such as a manager that starts or ends.
func (f Record) isBusy() bool {
	unlock, err := lock(f.path(lockFile))
	if err == nil {
		unlock()
	}
	return errors.Is(err, ErrHeld) || errors.Is(err, fs.ErrNotExist)
}

// reconnectEvery is how often FollowLogs looks for a manager.
const reconnectEvery = 500 * time.Millisecond

// askLogs gets lines from the manager, and moves the query behind them.
func (f Record) askLogs(ctx context.Context, q *api.LogQuery, take func(api.LogLine) error) error {
	return f.ask(ctx, getLogs, *q, func(part json.RawMessage) error {
		var l api.LogLine
		if err := json.Unmarshal(part, &l); err != nil {
			return err
		}
		q.After, q.New = l.Seq, false
		return take(l)
	})
}

// storedLogs gets lines from the files, and moves the query behind them.
func (f Record) storedLogs(q *api.LogQuery, take func(api.LogLine) error) error {
	if q.New {
		return nil
	}
	file, c := f.logOf(*q)
	err := c.Read(f.path(file), take)
	q.After = c.After
	return err
}

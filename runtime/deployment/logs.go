package deployment

import (
	"context"
	"errors"
	"io/fs"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
)

// logOf returns the name of the file that a query reads, and where it begins.
func (a Application) logOf(q api.LogQuery) (file string, c outputlog.Cursor) {
	if q.Actions {
		return a.actionsName(), outputlog.Cursor{After: q.After}
	}
	return a.logName(), outputlog.Cursor{Path: q.Path, After: q.After}
}

// ReadLog passes the lines of a query to take.
func (s *Running) ReadLog(ctx context.Context, q api.LogQuery, take func(api.LogLine) error) error {
	book := s.output
	if q.Actions {
		book = s.actions
	}

	book.Sync()
	file, c := s.logOf(q)
	if q.New {
		c.After = book.Newest()
	}

	if q.Follow {
		return book.Stream(ctx, c, take)
	}

	return c.Read(s.path(file), take)
}

// IsBusy reports whether a process has the lock of the deployment, such as a manager that starts or ends.
func (f Record) IsBusy() bool {
	unlock, err := lock(f.path(lockFile))
	if err == nil {
		unlock()
	}
	return errors.Is(err, api.ErrHeld) || errors.Is(err, fs.ErrNotExist)
}

// StoredLogs gets lines from the files, and moves the query behind them.
func (f Record) StoredLogs(q *api.LogQuery, take func(api.LogLine) error) error {
	if q.New {
		return nil
	}

	file, c := f.logOf(*q)
	err := c.Read(f.path(file), take)
	q.After = c.After

	return err
}

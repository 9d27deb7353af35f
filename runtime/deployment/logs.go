package deployment

import (
	"context"
	"errors"
	"io/fs"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
)

// logCursor returns the name of the log file that a query reads, and the position at which it starts.
func (a Application) logCursor(q api.LogQuery) (file string, c outputlog.Cursor) {
	if q.Actions {
		return a.auditLogName(), outputlog.Cursor{After: q.After, Matches: q.Matches}
	}
	return a.logName(), outputlog.Cursor{Path: q.Path, After: q.After, Matches: q.Matches}
}

// ReadLog calls take for each log line that matches a query.
func (s *Running) ReadLog(ctx context.Context, q api.LogQuery, take func(api.LogLine) error) error {
	log := s.output
	if q.Actions {
		log = s.actions
	}

	log.Sync()
	file, c := s.logCursor(q)
	if q.New {
		c.After = log.Newest()
	}

	if !q.Follow {
		return c.ReadLast(s.path(file), q.Tail, take)
	}

	if q.Tail > 0 {
		if err := c.ReadLast(s.path(file), q.Tail, take); err != nil {
			return err
		}
	}

	return log.Stream(ctx, c, take)
}

// IsBusy reports whether a process holds the lock of the deployment, such as a manager that is starting or stopping.
func (f Record) IsBusy() bool {
	unlock, err := acquireLock(f.path(lockFile))
	if err == nil {
		unlock()
	}
	return errors.Is(err, api.ErrHeld) || errors.Is(err, fs.ErrNotExist)
}

// StoredLogs calls take for each matching line in the log files, and advances q past those lines.
func (f Record) StoredLogs(q *api.LogQuery, take func(api.LogLine) error) error {
	if q.New {
		return nil
	}

	file, c := f.logCursor(*q)
	err := c.ReadLast(f.path(file), q.Tail, take)
	q.After = c.After
	q.Tail = 0

	return err
}

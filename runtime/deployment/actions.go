package deployment

import (
	"context"
	"fmt"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
)

// maxAuditLogBytes limits the size of the audit log, which records the actions of users.
const maxAuditLogBytes = 1 << 20

// auditLogName returns the name of the file that records what users did to the application.
func (a Application) auditLogName() string { return a.uniqueName("actions", ".log") }

// Audit records an action and the user who requested it in the audit log, then calls do. If do fails, Audit also
// records the error.
func (s *Running) Audit(ctx context.Context, action string, do func() error) error {
	return s.auditAt(ctx, time.Now(), action, do)
}

// auditAt is like Audit, but records the action with the given start time.
func (s *Running) auditAt(ctx context.Context, startTime time.Time, action string, do func() error) error {
	user := api.CallerOf(ctx).Name
	s.logAction(startTime, user, "out", action)

	err := do()
	if err != nil {
		s.logAction(time.Now(), user, "err", fmt.Sprintf("%s: %v", action, err))
	}

	return err
}

// logAction appends a line to the audit log. stream is "out" for a request and "err" for a failure.
func (s *Running) logAction(at time.Time, user, stream, text string) {
	s.actions.Add(outputlog.Piece{LogLine: api.LogLine{Time: at, Op: user, Stream: stream, Text: text}})
}

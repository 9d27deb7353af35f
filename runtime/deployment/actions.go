package deployment

import (
	"context"
	"fmt"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
)

// maxActions limits the size of the file with the actions of users, in bytes.
const maxActions = 1 << 20

// actionsName returns the name of the file with what users did to the application.
func (a Application) actionsName() string { return a.own("actions", ".log") }

// Audit keeps who asks for something, then does it. If that fails, it also keeps why.
func (s *Running) Audit(ctx context.Context, what string, do func() error) error {
	return s.recordAt(ctx, time.Now(), what, do)
}

// recordAt is Audit for an action that began at a given time.
func (s *Running) recordAt(ctx context.Context, began time.Time, what string, do func() error) error {
	user := api.CallerOf(ctx).Name
	s.logAction(began, user, "out", what)

	err := do()
	if err != nil {
		s.logAction(time.Now(), user, "err", fmt.Sprintf("%s: %v", what, err))
	}

	return err
}

func (s *Running) logAction(at time.Time, user, stream, text string) {
	s.actions.Add(outputlog.Piece{LogLine: api.LogLine{Time: at, Op: user, Stream: stream, Text: text}})
}

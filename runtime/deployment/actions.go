package deployment

import (
	"context"
	"fmt"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
)

// mostActions limits the size of the file with the actions of users, in bytes.
const mostActions = 1 << 20

// actionsName returns the name of the file with what users did to the application.
func (a Application) actionsName() string { return a.own("actions", ".log") }

// Audit keeps who asks for something, then does it. If that fails, it also keeps why.
func (s *Running) Audit(ctx context.Context, what string, do func() error) error {
	return s.recordAt(ctx, time.Now(), what, do)
}

// recordAt is Audit for an action that began at a given time.
func (s *Running) recordAt(ctx context.Context, began time.Time, what string, do func() error) error {
	add := func(at time.Time, stream, text string) {
		s.actions.Add(outputlog.Piece{LogLine: api.LogLine{Time: at, Op: api.CallerOf(ctx).Name, Stream: stream, Text: text}})
	}
	add(began, "out", what)
	err := do()
	if err != nil {
		add(time.Now(), "err", fmt.Sprintf("%s: %v", what, err))
	}
	return err
}

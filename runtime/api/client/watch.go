package client

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/status"
)

// errStopReading is returned by a callback to cancel a response whose rest the client does not need.
var errStopReading = i18n.Errorf("the client has what it needs")

// Events passes the events after a revision to take, until ctx is canceled or the manager stops.
func (c *Client) Events(ctx context.Context, q api.EventQuery, take func(feed.Event) error) error {
	return Follow(ctx, c, api.GetEvents, q, func(u api.Update) error { return take(u.Event) })
}

// Watch passes the current view of the application to take, and then each new view, until ctx is canceled or the
// manager stops.
func (c *Client) Watch(ctx context.Context, take func(api.View) error) error {
	return c.streamViews(api.WithTimeout(ctx, api.Never), take)
}

// streamViews implements Watch, with the timeout of the caller in ctx.
func (c *Client) streamViews(ctx context.Context, take func(api.View) error) error {
	var v api.View
	return Stream(ctx, c, api.GetEvents, api.EventQuery{State: true}, func(u api.Update) error {
		v = v.After(u)
		if u.State == nil {
			return nil
		}
		return take(v)
	})
}

// View returns the current view of the application.
func (c *Client) View(ctx context.Context) (view api.View, err error) {
	err = c.streamViews(ctx, func(v api.View) error {
		view = v
		return errStopReading
	})

	if errors.Is(err, errStopReading) {
		err = nil
	}

	return view, err
}

const (
	// agentTimeout is the time within which agents reconnect, plus a margin.
	agentTimeout = status.Returning + 3*time.Second
	// hintDelay is how long a user waits before being told the reason.
	hintDelay = 1500 * time.Millisecond
)

// AwaitAgents waits until the manager has heard from each agent or has given up on it, so that a plan starts from the
// current states. It waits no longer than the time that agents need to reconnect.
func (c *Client) AwaitAgents(ctx context.Context, progress func(i18n.Text)) error {
	within, cancel := context.WithTimeout(ctx, agentTimeout)
	defer cancel()

	var hint *time.Timer
	hinted := make(chan struct{})
	err := c.Watch(within, func(v api.View) error {
		if !slices.ContainsFunc(v.App.Statuses, func(st status.Status) bool { return st.Unknown }) {
			return errStopReading
		}

		if hint == nil {
			text := i18n.Textf("waiting for the agents of %s; they connect within %s",
				strings.Join(v.App.SilentMachines(), ", "), status.Returning)
			hint = time.AfterFunc(hintDelay, func() {
				defer close(hinted)
				progress(text)
			})
		}

		return nil
	})

	if hint != nil && !hint.Stop() {
		<-hinted
	}

	if errors.Is(err, errStopReading) || within.Err() != nil {
		return ctx.Err()
	}

	return err
}

// Package client sends the requests of package api.
//
// Commands, the terminal and gateways all use the same client. They only differ in their Transport.
package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/operation"
)

// Client sends requests about one application.
type Client struct {
	Transport   Transport
	Application string     // see Request
	Caller      api.Caller // the defaults for what the context's caller does not set
	// Confirm asks the user for the name of the environment when a request fails with api.ErrConfirm. The request is
	// then sent again. If Confirm is nil, the error is returned.
	Confirm func(ctx context.Context, question error) (string, error)
}

// Stream sends a request, and passes each value of the response to take. If take returns an error, the request is
// canceled.
func Stream[Q, V any](ctx context.Context, c *Client, route api.Route[Q, V], q Q, take func(V) error) error {
	given := api.CallerOf(ctx)
	caller := api.Caller{
		Name:        cmp.Or(given.Name, c.Caller.Name),
		Confirmed:   cmp.Or(given.Confirmed, c.Caller.Confirmed),
		Folder:      cmp.Or(given.Folder, c.Caller.Folder),
		Origin:      given.Origin,
		Interactive: given.Interactive || c.Caller.Interactive,
		Protected:   given.Protected || c.Caller.Protected,
		Timeout:     cmp.Or(given.Timeout, c.Caller.Timeout),
		Texts:       true,
	}

	request := Request{route.Endpoint, c.Application, &q}

	decode := func(text json.RawMessage) error {
		var value V
		if part, raw := any(&value).(*api.Bytes); raw {
			*part = api.Bytes(text)
		} else if err := i18n.Unmarshal(text, &value); err != nil {
			return i18n.Errorf("read the response to %s: %w", route, err)
		}

		addMissingKinds(&value)
		return take(value)
	}

	err := c.Transport(api.WithCaller(ctx, caller), request, decode)
	if c.Confirm == nil || !errors.Is(err, api.ErrConfirm) {
		return err
	}

	answer, err := c.Confirm(ctx, err)
	if err != nil {
		return err
	}

	caller.Confirmed = cmp.Or(answer, " ") // an empty answer counts as wrong, not as missing
	return c.Transport(api.WithCaller(ctx, caller), request, decode)
}

// Get sends a request and returns the single value of its response.
func Get[Q, V any](ctx context.Context, c *Client, route api.Route[Q, V], q Q) (value V, err error) {
	err = Stream(ctx, c, route, q, func(v V) error {
		value = v
		return nil
	})
	return value, err
}

// List sends a request and returns all values of its response.
func List[Q, V any](ctx context.Context, c *Client, route api.Route[Q, V], q Q) (list []V, err error) {
	err = Stream(ctx, c, route, q, func(v V) error {
		list = append(list, v)
		return nil
	})
	return list, err
}

// Copy sends a request whose response is a document, and writes the document to w.
func Copy[Q any](ctx context.Context, c *Client, route api.Route[Q, api.Bytes], q Q, w io.Writer) error {
	return Stream(ctx, c, route, q, func(part api.Bytes) error {
		_, err := w.Write(part)
		return err
	})
}

// Post sends a request whose response has no values.
func Post[Q any](ctx context.Context, c *Client, route api.Route[Q, api.None], q Q) error {
	_, err := Get(ctx, c, route, q)
	return err
}

// Follow is like Stream, for a response that never ends. It has no timeout, so it survives a manager that is suspended
// for a while.
func Follow[Q, V any](ctx context.Context, c *Client, route api.Route[Q, V], q Q, take func(V) error) error {
	return Stream(api.WithTimeout(ctx, api.Never), c, route, q, take)
}

// Status returns the status of the application.
func (c *Client) Status(ctx context.Context) (api.Status, error) {
	return Get(ctx, c, api.GetStatus, api.None{})
}

// Operate sends an operation to the manager.
func (c *Client) Operate(ctx context.Context, op operation.Op) error {
	q, err := api.RequestFor(op)
	if err != nil {
		return err
	}
	return Post(ctx, c, api.PostOperation, q)
}

// AwaitStarted waits until every instance is started. It returns api.ErrStuck if the deployment cannot get there.
func (c *Client) AwaitStarted(ctx context.Context) error {
	all, err := Get(ctx, c, api.GetStarted, api.None{})
	if err == nil && !all {
		return api.ErrStuck
	}
	return err
}

// Apply applies a plan, and returns the revision if q asks for it. If not all instances start, the error is
// api.ErrStuck.
func (c *Client) Apply(ctx context.Context, q api.ApplyRequest, progress func(i18n.Text)) (revision uint64, err error) {
	var stuck error
	err = Stream(ctx, c, api.PostApply, q, func(part api.ApplyPart) error {
		revision = part.Revision

		if part.Stuck {
			stuck = api.ErrStuck
		}
		if part.Text != "" {
			progress(part.Text)
		}

		return nil
	})

	return revision, cmp.Or(err, stuck)
}

// Manage makes sure that a manager is running. started is true if a manager had to be started.
func (c *Client) Manage(ctx context.Context, q api.ManagerRequest, progress func(i18n.Text)) (started bool, err error) {
	err = Stream(ctx, c, api.PostManager, q, func(part api.ManagerPart) error {
		started = part.Started
		if part.Text != "" {
			progress(part.Text)
		}
		return nil
	})

	return started, err
}

// Remove removes the application.
func (c *Client) Remove(
	ctx context.Context, q api.RemovalRequest, progress func(i18n.Text),
) (r api.Removal, err error) {
	err = Stream(ctx, c, api.PostRemoval, q, func(part api.RemovalPart) error {
		if part.Removed != nil {
			r = *part.Removed
		} else {
			progress(part.Text)
		}
		return nil
	})

	return r, err
}

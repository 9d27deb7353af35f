package client

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// Tunnel is a loopback port whose connections are forwarded to a manager's console, through the transport of a client.
// It grants no access by itself, because the manager still requires tokens.
type Tunnel struct {
	Address  string // the URL of the port
	work     sync.WaitGroup
	closeErr error
}

// OpenTunnel opens a tunnel, which lasts until ctx is canceled or the transport fails. It survives restarts of the
// manager.
func (c *Client) OpenTunnel(ctx context.Context) (*Tunnel, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, i18n.Errorf("open a port for the browser: %w", err)
	}

	t := &Tunnel{Address: "http://" + l.Addr().String()}
	ctx, end := context.WithCancelCause(ctx)
	context.AfterFunc(ctx, func() { _ = l.Close() })
	t.work.Go(func() {
		for ctx.Err() == nil {
			conn, err := l.Accept()
			if err != nil {
				end(err)
				break
			}

			t.work.Go(func() {
				err := c.forwardConn(ctx, conn)
				if err != nil && (!errors.As(err, new(*api.Error)) || errors.Is(err, api.ErrNoDeployment)) {
					end(err)
				}
			})
		}

		t.closeErr = context.Cause(ctx)
	})

	return t, nil
}

// Wait blocks until the tunnel is closed, and returns the reason.
func (t *Tunnel) Wait() error {
	t.work.Wait()
	return t.closeErr
}

// forwardConn forwards one browser connection to the manager. It is never an error when the browser closes the
// connection.
func (c *Client) forwardConn(ctx context.Context, conn net.Conn) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	body, sent := io.Pipe()
	context.AfterFunc(ctx, func() {
		_ = conn.Close()
		_ = sent.Close()
	})

	go func() {
		_, _ = io.Copy(sent, conn)
		cancel()
	}()

	err := Follow(ctx, c, api.PostTunnel, api.TunnelRequest{
		Body: api.Body{Content: body},
	}, func(p api.TunnelPart) error {
		if _, err := conn.Write(p.Data); err != nil {
			cancel()
		}
		return ctx.Err()
	})

	if ctx.Err() != nil {
		return nil
	}

	return err
}

package drivers

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/broker"
	"github.com/roboconf/workbench/runtime/broker/sidecar"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
)

// sidecarTimeout is how long a new sidecar may take to answer.
const sidecarTimeout = 30 * time.Second

// sidecarBroker is the driver that runs the embedded broker in a container beside the machines. That container outlives
// this process, because machines need it to reach each other.
type sidecarBroker struct{ command []string }

// Start runs the container, and creates the manager's user. The manager connects through a relay that runs in the
// container.
func (d sidecarBroker) Start(ctx context.Context, s brokers.Spec) (_ *brokers.Process, err error) {
	defer func() {
		if err != nil {
			err = i18n.Errorf("start the broker beside the machines: %w", err)
		}
	}()

	if len(d.command) == 0 {
		return nil, i18n.Errorf("its program is not known")
	}

	engine, err := connectEngine(ctx, s.Deployment)
	if err != nil {
		return nil, err
	}

	file, err := d.findProgram(ctx, engine, s)
	if err != nil {
		return nil, errors.Join(err, engine.Close())
	}

	program := slices.Concat([]string{file}, d.command[1:], sidecar.ServeArgs(docker.SidecarDir))
	b, err := engine.RunSidecar(ctx, docker.SidecarOptions{
		Deployment: s.Domain,
		Program:    program,
		Progress:   s.Progress,
	})
	if err != nil {
		return nil, errors.Join(err, engine.Close())
	}

	start := func(ctx context.Context, args []string) (net.Conn, error) {
		return b.Start(ctx, slices.Concat(d.command[1:], args))
	}
	users := sidecarUsers{sidecar.Users{Dir: docker.SidecarDir, Start: start}}

	first, cancel := context.WithTimeout(ctx, sidecarTimeout)
	defer cancel()
	if err := users.Ensure(first, s.Manager); err != nil {
		words := b.Words(context.WithoutCancel(ctx))
		return nil, errors.Join(i18n.Errorf("%w; its last words: %q", err, words), engine.Close())
	}

	return &brokers.Process{
		Settings: busSettings(netip.AddrPortFrom(b.Address, sidecar.Port).String(), s.Manager),
		Users:    users,
		Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return start(ctx, sidecar.ClientRelayArgs())
		},
		Stop:  func(ctx context.Context) error { return errors.Join(b.Stop(ctx), engine.Close()) },
		Leave: func(context.Context) error { return engine.Close() },
	}, nil
}

// findProgram returns the executable of the broker for the CPU architecture of an engine.
func (d sidecarBroker) findProgram(ctx context.Context, e *docker.Engine, s brokers.Spec) (string, error) {
	processor, err := e.Processor(ctx)
	if err != nil {
		return "", err
	}
	return linuxbin.New(d.command, filepath.Dir(s.Dir), s.Progress).Find(ctx, processor, linuxbin.Workbench)
}

// Remove removes the container of the broker.
func (sidecarBroker) Remove(ctx context.Context, d brokers.Deployment) error {
	engine, err := connectEngine(ctx, d)
	if err != nil {
		return i18n.Errorf("remove the broker beside the machines: %w", err)
	}
	defer engine.Close()

	return engine.RemoveSidecar(ctx, d.Domain)
}

// sidecarUsers adapts the users of a sidecar to bus.Accounts.
type sidecarUsers struct{ sidecar.Users }

func (u sidecarUsers) Ensure(ctx context.Context, a bus.Account) error {
	return u.Users.Ensure(ctx, broker.User(a))
}

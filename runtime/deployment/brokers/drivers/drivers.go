// Package drivers has the adapters for the real brokers of a deployment.
package drivers

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/broker"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
)

// All returns the drivers of all brokers. sidecarCommand is the command of a sidecar: a statically linked program that
// calls sidecar.Run with the arguments that follow. Without that command, a sidecar can only be removed.
func All(sidecarCommand ...string) brokers.Drivers {
	return brokers.Drivers{Client: amqpClient{}, Own: map[brokers.Choice]brokers.Driver{
		brokers.Embedded: embedded{}, brokers.Sidecar: sidecarBroker{sidecarCommand},
		brokers.RabbitMQ: rabbitProcess{}, brokers.Container: rabbitContainer{},
	}}
}

// embedded is the driver that runs the embedded broker inside this process.
type embedded struct{}

// Start opens the broker's data, and serves it on its previous address or else on a free port.
func (embedded) Start(_ context.Context, s brokers.Spec) (*brokers.Process, error) {
	users := []broker.User{broker.User(s.Manager)}
	b, err := broker.Open(broker.Config{Dir: filepath.Join(s.Dir, "broker"), Log: s.Log, Users: users})
	if err != nil {
		return nil, i18n.Errorf("start the broker: %w", err)
	}

	listener, err := net.Listen("tcp", cmp.Or(s.Address, netip.AddrPortFrom(s.Here, 0).String()))
	if err != nil {
		const advice i18n.Text = "machines know this address: try again when it is free, or stop the program " +
			"that uses it"
		return nil, errors.Join(i18n.Errorf("start the broker: %w; %s", err, advice), b.Close())
	}

	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := b.Serve(listener); err != nil && !errors.Is(err, broker.ErrClosed) {
			s.Log.Error("the broker ended", "error", err)
		}
	}()

	return &brokers.Process{
		Settings: busSettings(listener.Addr().String(), s.Manager),
		Users:    embeddedUsers{b},
		Ended:    ended,
		Stop: func(context.Context) error {
			err := b.Close()
			<-ended
			return err
		},
	}, nil
}

// Remove deletes the data of the broker.
func (embedded) Remove(_ context.Context, d brokers.Deployment) error {
	return os.RemoveAll(filepath.Join(d.Dir, "broker"))
}

// embeddedUsers adapts the users of the embedded broker to bus.Accounts.
type embeddedUsers struct{ *broker.Broker }

func (u embeddedUsers) Ensure(ctx context.Context, a bus.Account) error {
	return u.Broker.Ensure(ctx, broker.User(a))
}

func busSettings(address string, a bus.Account) bus.Settings {
	return bus.Settings{Addresses: []string{address}, User: a.Name, Password: a.Password}
}

// connectEngine connects to the container engine of a deployment.
func connectEngine(ctx context.Context, d brokers.Deployment) (*docker.Engine, error) {
	engines := docker.HostDiscovery()
	engines.Known = d.Engine
	return docker.Connect(ctx, engines, "")
}

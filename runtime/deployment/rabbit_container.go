package deployment

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/runtime/bus"
)

// startRabbitContainer runs RabbitMQ in its own container, at the address that machines already know if there is one.
func startRabbitContainer(ctx context.Context, f Record, here netip.Addr, s secrets, progress func(string)) (*brokerRun, error) {
	engine, err := docker.Connect(ctx, f.Engines(), "")
	if err != nil {
		return nil, fmt.Errorf("start RabbitMQ in a container: %w", err)
	}
	at, err := netip.ParseAddrPort(f.Address)
	if err != nil {
		at = netip.AddrPortFrom(here, 0) // any port
	}
	own := bus.ManagerAccount(f.Domain)
	server, err := engine.RunRabbit(ctx, docker.RabbitOptions{
		Deployment: f.Domain, User: own.Name, Password: s.Manager, Bind: at, Progress: progress,
	})
	if err != nil {
		_ = engine.Close() // nothing was asked of it
		return nil, fmt.Errorf("start RabbitMQ in a container: %w", err)
	}
	return &brokerRun{
		settings: bus.Settings{Addresses: []string{server.Address}, User: own.Name, Password: s.Manager}, users: server,
		stop: func(ctx context.Context) error {
			defer engine.Close()
			return server.Stop(ctx)
		},
	}, nil
}

// removeRabbitContainer removes the RabbitMQ of a deployment with its data.
func removeRabbitContainer(ctx context.Context, f Record) error {
	engine, err := docker.Connect(ctx, f.Engines(), "")
	if err != nil {
		return fmt.Errorf("remove RabbitMQ's container: %w", err)
	}
	defer engine.Close()
	return engine.RemoveRabbit(ctx, f.Domain)
}

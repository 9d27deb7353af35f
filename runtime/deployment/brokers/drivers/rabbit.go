package drivers

import (
	"context"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/broker/rabbit"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
)

// rabbitProcess is the driver that runs RabbitMQ as a private process.
type rabbitProcess struct{}

// Start starts RabbitMQ with its data in the folder of the deployment.
func (rabbitProcess) Start(ctx context.Context, s brokers.Spec) (*brokers.Process, error) {
	s.Progress("starting RabbitMQ as a private process, which takes some seconds")

	server, err := rabbit.Start(ctx, rabbit.Options{Dir: filepath.Join(s.Dir, "rabbitmq"), IP: s.Here.String()})
	if err != nil {
		return nil, i18n.Errorf("start RabbitMQ: %w", err)
	}

	at := server.Endpoint()
	own := busSettings(at.Address, bus.Account{Name: at.User, Password: at.Password})
	own.CA = at.CA
	own.TLS = at.CA != ""
	users := rabbitUsers{server.Accounts()}

	return &brokers.Process{Settings: own, Users: users, Stop: server.Stop, Ended: server.Done()}, nil
}

// Remove stops RabbitMQ if it is running, and deletes its data.
func (rabbitProcess) Remove(ctx context.Context, d brokers.Deployment) error {
	dir := filepath.Join(d.Dir, "rabbitmq")
	if err := rabbit.End(ctx, dir, nil); err != nil {
		return err
	}
	return os.RemoveAll(dir)
}

// rabbitUsers adapts the users of RabbitMQ to bus.Accounts.
type rabbitUsers struct{ rabbit.Accounts }

func (r rabbitUsers) Ensure(ctx context.Context, a bus.Account) error {
	return r.Accounts.Ensure(ctx, rabbit.Account(a))
}

// rabbitContainer is the driver that runs RabbitMQ in its own container.
type rabbitContainer struct{}

// Start runs the container, and publishes it on its previous address or else on a free port.
func (rabbitContainer) Start(ctx context.Context, s brokers.Spec) (*brokers.Process, error) {
	engine, err := connectEngine(ctx, s.Deployment)
	if err != nil {
		return nil, i18n.Errorf("start RabbitMQ in a container: %w", err)
	}

	at, err := netip.ParseAddrPort(s.Address)
	if err != nil {
		at = netip.AddrPortFrom(s.Here, 0) // any port
	}

	server, err := engine.RunRabbit(ctx, docker.RabbitOptions{
		Deployment: s.Domain,
		User:       s.Manager.Name,
		Password:   s.Manager.Password,
		Bind:       at,
		Progress:   s.Progress,
	})
	if err != nil {
		_ = engine.Close() // The first error matters more.
		return nil, i18n.Errorf("start RabbitMQ in a container: %w", err)
	}

	stop := func(ctx context.Context) error {
		defer engine.Close()
		return server.Stop(ctx)
	}

	return &brokers.Process{Settings: busSettings(server.Address, s.Manager), Users: server, Stop: stop}, nil
}

// Remove removes the container of RabbitMQ.
func (rabbitContainer) Remove(ctx context.Context, d brokers.Deployment) error {
	engine, err := connectEngine(ctx, d)
	if err != nil {
		return i18n.Errorf("remove RabbitMQ's container: %w", err)
	}
	defer engine.Close()

	return engine.RemoveRabbit(ctx, d.Domain)
}

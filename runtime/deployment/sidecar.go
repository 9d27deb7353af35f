package deployment

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/runtime/broker"
	"github.com/roboconf/workbench/runtime/broker/sidecar"
	"github.com/roboconf/workbench/runtime/bus"
)

// suitableBroker returns the broker for the choice of a user. Brokers of this host only serve machines that reach this host. apart is the reason
// why they do not, or "".
func suitableBroker(want, machines, apart string) (string, error) {
	switch {
	case want == Sidecar && machines != Containers:
		return "", errors.New("use the broker beside: it stands among machines that are containers, and these are processes; embedded serves them")
	case apart == "":
		return want, nil
	case want == Embedded:
		return Sidecar, nil
	case want == RabbitMQ, want == Container:
		return "", fmt.Errorf("use the broker %s: machines could not reach it: %s; beside serves them, or the address of one that they reach", want, apart)
	}
	return want, nil
}

// placeBroker moves the embedded broker of a new deployment to where its machines reach it.
func (s *Running) placeBroker() error {
	fit, err := suitableBroker(s.Broker, s.Machines, s.apart)
	switch {
	case err != nil || fit == s.Broker:
		return err
	case s.Address != "" || s.Next != nil: // its machines know its address
		return fmt.Errorf("start the broker %s: the machines that know it do not reach it: %s; use the engine that they were made with, or roboconf down first",
			s.Broker, s.apart)
	}
	if s.opt.Progress != nil {
		s.opt.Progress("the broker runs in a container beside the machines: " + s.apart)
	}
	s.Broker = fit
	return s.save()
}

// firstAnswer is how long a new broker may take to answer.
const firstAnswer = 30 * time.Second

// startSidecar runs the embedded broker in a container beside the machines. It outlives this process, because machines need it to reach each other.
func startSidecar(ctx context.Context, f Record, s secrets, o Options) (*brokerRun, error) {
	if len(o.Sidecar) == 0 {
		return nil, errors.New("start the broker beside the machines: nobody said which program it is")
	}
	engine, err := docker.Connect(ctx, f.Engines(), "")
	if err != nil {
		return nil, fmt.Errorf("start the broker beside the machines: %w", err)
	}
	b, err := engine.RunSidecar(ctx, docker.SidecarOptions{
		Deployment: f.Domain, Program: slices.Concat(o.Sidecar, sidecar.ServeArgs(docker.SidecarDir)), Progress: o.Progress,
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start the broker beside the machines: %w", err), engine.Close())
	}
	start := func(ctx context.Context, args []string) (net.Conn, error) {
		return b.Start(ctx, slices.Concat(o.Sidecar[1:], args))
	}
	users := sidecarUsers{sidecar.Users{Dir: docker.SidecarDir, Start: start}}
	own := bus.ManagerAccount(f.Domain)
	own.Password = s.Manager
	first, cancel := context.WithTimeout(ctx, firstAnswer)
	defer cancel()
	if err := users.Ensure(first, own); err != nil {
		words := b.Words(context.WithoutCancel(ctx))
		return nil, errors.Join(fmt.Errorf("start the broker beside the machines: %w; its last words: %q", err, words), engine.Close())
	}
	return &brokerRun{
		settings: bus.Settings{Addresses: []string{netip.AddrPortFrom(b.Address, sidecar.Port).String()}, User: own.Name, Password: own.Password}, users: users,
		connect: func(ctx context.Context, _, _ string) (net.Conn, error) { return start(ctx, sidecar.ClientRelayArgs()) },
		stop:    func(ctx context.Context) error { return errors.Join(b.Stop(ctx), engine.Close()) },
		leave:   func(context.Context) error { return engine.Close() },
	}, nil
}

// sidecarUsers are the users of the broker beside the machines.
type sidecarUsers struct{ sidecar.Users }

func (u sidecarUsers) Ensure(ctx context.Context, a bus.Account) error {
	return u.Users.Ensure(ctx, broker.User(a))
}

// removeSidecar removes the broker beside the machines with its data.
func removeSidecar(ctx context.Context, f Record) error {
	engine, err := docker.Connect(ctx, f.Engines(), "")
	if err != nil {
		return fmt.Errorf("remove the broker beside the machines: %w", err)
	}
	defer engine.Close()
	return engine.RemoveBeside(ctx, f.Domain)
}

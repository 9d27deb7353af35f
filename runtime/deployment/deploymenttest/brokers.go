package deploymenttest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/bustest/local"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
)

// Brokers are the brokers of one deployment, in memory. The zero value has none.
type Brokers struct {
	// Starting is called before a broker starts; its error fails the start. It may be nil.
	Starting func(brokers.Choice) error

	mu           sync.Mutex
	byAddress    map[string]*local.Broker // by address
	running      map[brokers.Choice]*brokers.Process
	disconnected sync.Map // the identities of the disconnected clients
}

// Drivers returns the drivers for the options of a deployment.
func (b *Brokers) Drivers() brokers.Drivers {
	own := map[brokers.Choice]brokers.Driver{}
	for _, c := range []brokers.Choice{brokers.Embedded, brokers.Sidecar, brokers.RabbitMQ, brokers.Container} {
		own[c] = memoryDriver{b, c}
	}
	return brokers.Drivers{Own: own, Client: memoryClient{b}}
}

// At returns the broker at an address. It is unreachable until it is started, or until a test calls SetAway.
func (b *Brokers) At(address string) *local.Broker {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.byAddress == nil {
		b.byAddress = map[string]*local.Broker{}
		b.running = map[brokers.Choice]*brokers.Process{}
	}

	if b.byAddress[address] == nil {
		created := local.New()
		created.SetAway(true)
		created.SetFaults(local.Faults{Cut: func(id bus.Identity) bool {
			_, cut := b.disconnected.Load(id)
			return cut
		}})
		b.byAddress[address] = created
	}

	return b.byAddress[address]
}

// Exists reports whether a managed broker was started and not removed.
func (b *Brokers) Exists(c brokers.Choice) bool { return b.process(c) != nil }

// Crash stops a managed broker unexpectedly.
func (b *Brokers) Crash(c brokers.Choice) { _ = b.process(c).Stop(context.Background()) }

func (b *Brokers) process(c brokers.Choice) *brokers.Process {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.running[c]
}

// Opener returns the function that connects a client to the broker with these settings.
func (b *Brokers) Opener(s bus.Settings) bus.Opener {
	return b.At(s.Addresses[0]).Opener(local.Config{})
}

// Cut disconnects a client from all brokers, or lets it connect again.
func (b *Brokers) Cut(id bus.Identity, cut bool) {
	if !cut {
		b.disconnected.Delete(id)
		return
	}

	b.disconnected.Store(id, true)

	b.mu.Lock()
	defer b.mu.Unlock()

	for _, broker := range b.byAddress {
		broker.CutOff(id)
	}
}

// memoryDriver is the driver for one kind of managed broker, which it replaces with a broker in memory.
type memoryDriver struct {
	*Brokers
	kind brokers.Choice
}

func (d memoryDriver) address() string { return fmt.Sprintf("%s.invalid:5672", d.kind) }

// Start makes the in-memory broker of the driver reachable, and records it as running. It starts no process, and fails
// only if the Starting hook does. Stopping the result makes the broker unreachable again.
func (d memoryDriver) Start(_ context.Context, s brokers.Spec) (*brokers.Process, error) {
	if d.Starting != nil {
		if err := d.Starting(d.kind); err != nil {
			return nil, err
		}
	}

	broker := d.At(d.address())
	ended := make(chan struct{})
	broker.SetAway(false)
	stop := sync.OnceFunc(func() {
		broker.SetAway(true)
		close(ended)
	})

	p := &brokers.Process{
		Settings: bus.Settings{Addresses: []string{d.address()}, User: s.Manager.Name, Password: s.Manager.Password},
		Users:    noAccounts{},
		Ended:    ended,
		Stop: func(context.Context) error {
			stop()
			return nil
		},
		// With a Dial function, the deployment opens no links for fault injection, which would be real sockets.
		Dial: func(context.Context, string, string) (net.Conn, error) { return nil, errors.ErrUnsupported },
	}

	d.mu.Lock()
	defer d.mu.Unlock()

	d.running[d.kind] = p
	return p, nil
}

func (d memoryDriver) Remove(context.Context, brokers.Deployment) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.byAddress, d.address())
	delete(d.running, d.kind)
	return nil
}

// noAccounts implements bus.Accounts for a broker that asks for no credentials.
type noAccounts struct{}

func (noAccounts) Ensure(context.Context, bus.Account) error { return nil }
func (noAccounts) Remove(context.Context, string) error      { return nil }

// memoryClient implements brokers.Client for the brokers in memory.
type memoryClient struct{ *Brokers }

func (c memoryClient) Opener(to brokers.Connection) bus.Opener      { return c.Brokers.Opener(to.Settings) }
func (memoryClient) ConvertCertificate(*bus.Settings, string) error { return nil }

// DeadLetters lists the dead letters, whatever the request is.
func (c memoryClient) DeadLetters(
	_ context.Context, to brokers.Connection, domain string, _ api.LetterRequest,
) (api.Letters, error) {
	out := api.Letters{List: []api.Letter{}}
	for _, l := range c.At(to.Settings.Addresses[0]).Dead(domain) {
		out.List = append(out.List, api.Letter{Reason: l.Reason, Detail: l.Detail, Size: len(l.Body)})
	}
	return out, nil
}

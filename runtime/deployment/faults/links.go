package faults

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/proxy"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/target"
)

// link is the proxy through which one client connects to a broker. The client is the agent of a machine, or the
// manager, which has the zero key.
type link struct {
	*proxy.Link `json:"-"`
	Key         target.Key `json:"key"`
	Address     string     `json:"address"` // the address that the client knows
	Server      string     `json:"server"`
}

// ref returns the machine of the link's agent, or the zero value for the manager.
func (k *link) at() machineRef { return machineRef{k.Key.App, k.Key.Scope} }

// Open returns an Injector without active faults. It restores the links that an earlier process gave to agents, if they
// lead to a broker of the deployment.
func Open(o Options) (*Injector, error) {
	s := &Injector{
		o:      o,
		active: map[subject]api.Fault{},
		wrong:  map[machineRef]proxy.Trouble{},
		slow:   map[machineRef]*slowdown{},
		gone:   map[target.Key]bool{},
	}

	text, err := os.ReadFile(o.File)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}

	var known []*link
	if err == nil {
		err = json.Unmarshal(text, &known)
	}

	if err != nil {
		return nil, i18n.Errorf("read the addresses that agents were told: %w; roboconf down removes them", err)
	}

	for _, k := range known {
		if !o.Ours(k.Server) {
			continue
		}

		l, err := net.Listen("tcp", k.Address)
		if err != nil {
			s.Close()
			const advice i18n.Text = "try again when it is free, or end what has it"
			return nil, i18n.Errorf("%s: %w; the agent of %s knows this address: %s", opening, err, k.Key.Scope, advice)
		}

		s.serve(k, l)
	}

	return s, nil
}

const opening i18n.Text = "open the way of an agent to the broker"

// serveLink starts a link on a listener. The caller holds mu, or has the only reference to s.
func (s *Injector) serve(k *link, l net.Listener) {
	k.Link, k.Address = proxy.New(l, proxy.TCP(k.Server)), l.Addr().String()
	s.links = append(s.links, k)
	k.Set(s.troubleOf(k))
}

// Route returns the settings with which an agent connects to a broker through its link. Repeated calls return the same
// link. The settings of an external broker are returned unchanged.
func (s *Injector) Route(key target.Key, to bus.Settings) (bus.Settings, error) {
	if !s.o.Ours(to.Addresses[0]) {
		return to, nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	k, err := s.link(key, to.Addresses[0])
	if err == nil {
		err = s.save()
	}

	to.Addresses = []string{k.Address}
	return to, err
}

// Connect opens a connection from the manager to the broker, through a link if the broker belongs to the deployment.
func (s *Injector) Connect(ctx context.Context, network, address string) (net.Conn, error) {
	if s.o.Ours(address) {
		s.mu.Lock()
		k, err := s.link(target.Key{}, address)
		s.mu.Unlock()
		if err != nil {
			return nil, err
		}
		address = k.Address
	}

	return (&net.Dialer{}).DialContext(ctx, network, address)
}

// findOrCreateLink returns the link of a client to a broker. The caller holds mu. A new link listens on the host of the
// broker, because clients reach either both or neither.
func (s *Injector) link(key target.Key, server string) (*link, error) {
	if i := slices.IndexFunc(s.links, func(k *link) bool { return k.Key == key && k.Server == server }); i >= 0 {
		return s.links[i], nil
	}

	k := &link{Key: key, Server: server}

	host, _, err := net.SplitHostPort(server)
	if err != nil {
		return k, i18n.Errorf("read the address of the broker: %w", err)
	}

	l, err := freeport.Listen(host) // The next process needs the same port.
	if err != nil {
		return k, i18n.Errorf("%s: %w", opening, err)
	}

	s.serve(k, l)
	return k, nil
}

// saveLinks stores the addresses of the links, which must happen before agents receive them. The caller holds mu.
func (s *Injector) save() error {
	told := slices.DeleteFunc(slices.Clone(s.links), func(k *link) bool { return k.Key == target.Key{} })
	text, err := json.Marshal(told)
	if err == nil {
		err = atomicfile.Write(s.o.File, text, 0o600)
	}

	if err != nil {
		return i18n.Errorf("keep the addresses that agents are told: %w", err)
	}

	return nil
}

// dropLink closes the links of a machine that is gone. The caller holds mu.
func (s *Injector) dropLink(key target.Key) {
	s.links = slices.DeleteFunc(s.links, func(k *link) bool {
		if k.Key == key {
			_ = k.Close() // No client uses it any more.
		}
		return k.Key == key
	})
	_ = s.save() // A stale address in the file does no harm.
}

// troubleOf returns the faults of a link. The caller holds mu.
func (s *Injector) troubleOf(k *link) proxy.Trouble {
	t := s.wrong[k.at()]
	_, away := s.active[subject{what: cut}]
	t.Silent = t.Silent || away
	return t
}

// changeLinks injects a fault into the links of one machine, or into all links if the fault names no machine.
func (s *Injector) changeLinks(ctx context.Context, app string, f fault.Fault) error {
	switch f := f.(type) {
	case fault.Drop:
		return s.change(placeOf(app, f.Machine), f, drop, f.Rate > 0, func(t *proxy.Trouble) { t.Loss = f.Rate })
	case fault.Delay:
		return s.change(placeOf(app, f.Machine), f, delay, max(f.By, f.Most) > 0, func(t *proxy.Trouble) {
			t.Delay = f.By
			t.Jitter = max(0, f.Most-f.By)
		})
	case fault.Limit:
		return s.change(placeOf(app, f.Machine), f, limit, true, func(t *proxy.Trouble) { t.Rate = f.Rate })
	case fault.Partition:
		if f.Machine != "" {
			if done, err := s.plug(ctx, machineRef{app, f.Machine}, target.Unplug); done || err != nil {
				if err == nil {
					s.set(cut, machineRef{app, f.Machine}, f.Fault(), "heal "+f.Machine)
				}
				return err
			}
		}
		return s.change(placeOf(app, f.Machine), f, cut, true, func(t *proxy.Trouble) { t.Silent = true })
	case fault.Reset:
		return s.reset(placeOf(app, f.Machine))
	}

	return i18n.Errorf("%T is no fault that is known here", f)
}

// plugNetwork disconnects or reconnects the network of a machine. done is false if the machine has no network of its
// own, in which case the caller can cut its links instead.
func (s *Injector) plug(ctx context.Context, at machineRef, what target.FaultKind) (done bool, err error) {
	m, err := s.machine(at)
	if err != nil {
		return false, err
	}

	err = inject(ctx, m, what)
	if errors.Is(err, errors.ErrUnsupported) {
		return false, nil
	}

	return err == nil, err
}

// checkHasLinks returns an error if a machine does not exist or has no links. For the zero value, it returns an error
// if there are no links at all.
func (s *Injector) linked(at machineRef) error {
	if at != (machineRef{}) {
		if _, err := s.machine(at); err != nil {
			return err
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if !slices.ContainsFunc(s.links, func(k *link) bool { return at == (machineRef{}) || k.at() == at }) {
		return i18n.Errorf("the broker is reached at its own address: only the way to a broker of this host can be harmed")
	}

	return nil
}

// setLinkFault begins or ends a fault of the links of a machine, or of all links for the zero value. update changes the
// trouble of that machine's links.
func (s *Injector) change(at machineRef, f fault.Fault, what string, wrong bool, how func(*proxy.Trouble)) error {
	if err := s.linked(at); err != nil {
		return err
	}

	if at != (machineRef{}) {
		s.mu.Lock()
		t := s.wrong[at]
		how(&t)
		s.wrong[at] = t
		s.mu.Unlock()
	}

	s.clear(what, at)

	if wrong {
		s.set(what, at, f.Fault(), strings.TrimSpace("heal "+at.path))
	}

	s.apply()
	return nil
}

// applyToLinks applies the active faults to every link.
func (s *Injector) apply() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, k := range s.links {
		if t := s.troubleOf(k); t != k.Trouble() {
			k.Set(t)
		}
	}
}

// resetLinks breaks the current connections of a machine's links, or of all links for the zero value.
func (s *Injector) reset(at machineRef) error {
	if err := s.linked(at); err != nil {
		return err
	}

	if at == (machineRef{}) {
		s.reunited()
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	for _, k := range s.links {
		if at == (machineRef{}) || k.at() == at {
			k.Reset()
		}
	}

	return nil
}

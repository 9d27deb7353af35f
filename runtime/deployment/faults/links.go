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
func (k *link) ref() machineRef { return machineRef{k.Key.App, k.Key.Scope} }

// Open returns an Injector without active faults. It restores the links that an earlier process gave to agents, if they
// lead to a broker of the deployment.
func Open(o Options) (*Injector, error) {
	s := &Injector{
		options:           o,
		active:            map[faultKey]api.Fault{},
		linkTrouble:       map[machineRef]proxy.Trouble{},
		slowdowns:         map[machineRef]*slowdown{},
		destroyedMachines: map[target.Key]bool{},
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
			const advice i18n.Text = "try again when it is free, or stop the program that uses it"
			return nil, i18n.Errorf("%s: %w; the agent of %s knows this address: %s",
				openLinkAction, err, k.Key.Scope, advice)
		}

		s.serveLink(k, l)
	}

	return s, nil
}

const openLinkAction i18n.Text = "open the way of an agent to the broker"

// serveLink starts a link on a listener. The caller holds mu, or has the only reference to s.
func (s *Injector) serveLink(k *link, l net.Listener) {
	k.Link, k.Address = proxy.New(l, proxy.TCP(k.Server)), l.Addr().String()
	s.links = append(s.links, k)
	k.Set(s.troubleOf(k))
}

// Route returns the settings with which an agent connects to a broker through its link. Repeated calls return the same
// link. The settings of an external broker are returned unchanged.
func (s *Injector) Route(key target.Key, to bus.Settings) (bus.Settings, error) {
	if !s.options.Ours(to.Addresses[0]) {
		return to, nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	k, err := s.findOrCreateLink(key, to.Addresses[0])
	if err == nil {
		err = s.saveLinks()
	}

	to.Addresses = []string{k.Address}
	return to, err
}

// Connect opens a connection from the manager to the broker, through a link if the broker belongs to the deployment.
func (s *Injector) Connect(ctx context.Context, network, address string) (net.Conn, error) {
	if s.options.Ours(address) {
		s.mu.Lock()
		k, err := s.findOrCreateLink(target.Key{}, address)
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
func (s *Injector) findOrCreateLink(key target.Key, server string) (*link, error) {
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
		return k, i18n.Errorf("%s: %w", openLinkAction, err)
	}

	s.serveLink(k, l)
	return k, nil
}

// saveLinks stores the addresses of the links, which must happen before agents receive them. The caller holds mu.
func (s *Injector) saveLinks() error {
	told := slices.DeleteFunc(slices.Clone(s.links), func(k *link) bool { return k.Key == target.Key{} })
	text, err := json.Marshal(told)
	if err == nil {
		err = atomicfile.Write(s.options.File, text, 0o600)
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
	_ = s.saveLinks() // A stale address in the file does no harm.
}

// troubleOf returns the faults of a link. The caller holds mu.
func (s *Injector) troubleOf(k *link) proxy.Trouble {
	t := s.linkTrouble[k.ref()]
	_, away := s.active[faultKey{kind: kindPartition}]
	t.Silent = t.Silent || away
	return t
}

// changeLinks injects a fault into the links of one machine, or into all links if the fault names no machine.
func (s *Injector) changeLinks(ctx context.Context, app string, f fault.Fault) error {
	switch f := f.(type) {
	case fault.Drop:
		return s.setLinkFault(refOrAll(app, f.Machine), f, kindDrop,
			f.Rate > 0, func(t *proxy.Trouble) { t.Loss = f.Rate })
	case fault.Delay:
		return s.setLinkFault(refOrAll(app, f.Machine), f, kindDelay, max(f.By, f.Most) > 0, func(t *proxy.Trouble) {
			t.Delay = f.By
			t.Jitter = max(0, f.Most-f.By)
		})
	case fault.Limit:
		return s.setLinkFault(refOrAll(app, f.Machine), f, kindLimit, true, func(t *proxy.Trouble) { t.Rate = f.Rate })
	case fault.Partition:
		if f.Machine != "" {
			if done, err := s.plugNetwork(ctx, machineRef{app, f.Machine}, target.Unplug); done || err != nil {
				if err == nil {
					s.activate(kindPartition, machineRef{app, f.Machine}, f.Fault(), "heal "+f.Machine)
				}
				return err
			}
		}
		return s.setLinkFault(refOrAll(app, f.Machine), f, kindPartition,
			true, func(t *proxy.Trouble) { t.Silent = true })
	case fault.Reset:
		return s.resetLinks(refOrAll(app, f.Machine))
	}

	return i18n.Errorf("%T is no fault that is known here", f)
}

// plugNetwork disconnects or reconnects the network of a machine. done is false if the machine has no network of its
// own, in which case the caller can cut its links instead.
func (s *Injector) plugNetwork(ctx context.Context, ref machineRef, kind target.FaultKind) (done bool, err error) {
	m, err := s.findMachine(ref)
	if err != nil {
		return false, err
	}

	err = inject(ctx, m, kind)
	if errors.Is(err, errors.ErrUnsupported) {
		return false, nil
	}

	return err == nil, err
}

// checkHasLinks returns an error if a machine does not exist or has no links. For the zero value, it returns an error
// if there are no links at all.
func (s *Injector) checkHasLinks(ref machineRef) error {
	if ref != (machineRef{}) {
		if _, err := s.findMachine(ref); err != nil {
			return err
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if !slices.ContainsFunc(s.links, func(k *link) bool { return ref == (machineRef{}) || k.ref() == ref }) {
		return i18n.Errorf("the broker is reached at its own address: only the way to a broker of this host can be harmed")
	}

	return nil
}

// setLinkFault begins or ends a fault of the links of a machine, or of all links for the zero value. update changes the
// trouble of that machine's links.
func (s *Injector) setLinkFault(
	ref machineRef, f fault.Fault, kind string, isActive bool, update func(*proxy.Trouble),
) error {
	if err := s.checkHasLinks(ref); err != nil {
		return err
	}

	if ref != (machineRef{}) {
		s.mu.Lock()
		t := s.linkTrouble[ref]
		update(&t)
		s.linkTrouble[ref] = t
		s.mu.Unlock()
	}

	s.deactivate(kind, ref)

	if isActive {
		s.activate(kind, ref, f.Fault(), strings.TrimSpace("heal "+ref.path))
	}

	s.applyToLinks()
	return nil
}

// applyToLinks applies the active faults to every link.
func (s *Injector) applyToLinks() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, k := range s.links {
		if t := s.troubleOf(k); t != k.Trouble() {
			k.Set(t)
		}
	}
}

// resetLinks breaks the current connections of a machine's links, or of all links for the zero value.
func (s *Injector) resetLinks(ref machineRef) error {
	if err := s.checkHasLinks(ref); err != nil {
		return err
	}

	if ref == (machineRef{}) {
		s.markBrokerReachable()
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	for _, k := range s.links {
		if ref == (machineRef{}) || k.ref() == ref {
			k.Reset()
		}
	}

	return nil
}

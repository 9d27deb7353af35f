package service

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/plugin/environ"
	"github.com/roboconf/workbench/runtime/plugin/settings"
	"github.com/roboconf/workbench/runtime/probe"
	"github.com/roboconf/workbench/runtime/probe/handler"
)

const (
	// minAliveTime is how long a service without a check must stay alive before it counts as ready.
	moment       = 500 * time.Millisecond
	checkTimeout = 5 * time.Second
)

// checker runs the readiness check of one service. It is not safe for concurrent use.
type checker struct {
	v         *service
	addresses []netip.Addr   // where the service may listen
	own       netip.AddrPort // where the service was found to listen
	socket    descriptor     // the descriptor for listenAddr, if it is visible
}

// check runs the readiness check once. It returns an error that says why the service is not ready.
func (k *checker) check(ctx context.Context) error {
	want, rec := k.v.current()

	ready := want.call.View.Policy.Ready
	port, err := want.port()
	web := want.web()
	route := k.v.web.current()
	switch {
	case err != nil:
		return err
	case ready.Kind == model.ReadyNone:
		return nil
	case web != nil && route.err != nil:
		return route.err
	case ready.Kind == model.ReadyExec:
		return want.exec(ctx, ready.Arg)
	case port == 0:
		_ = retry.Sleep(ctx, time.Until(rec.Began.Add(moment)))
		return ctx.Err()
	}

	if web != nil && port == web.Port {
		k.own = route.target
	} else {
		err = k.listens(ctx, port, rec.Foreign)
	}

	if err != nil || ready.Kind != model.ReadyHTTP {
		return err
	}

	path := "/" + strings.TrimPrefix(want.expand(ready.Arg), "/")
	status, err := want.measure(ctx, "rest", "http://"+k.own.String()+path, "status")
	switch code := int(status.Float()); {
	case err != nil:
		return i18n.Errorf("GET %s: %w", path, err)
	case code == 0:
		return i18n.Errorf("GET %s: %s", path, reason(status.Info))
	case code >= 400:
		return i18n.Errorf("GET %s: status %d", path, code)
	}

	return nil
}

// checkListening returns an error unless the service itself accepts connections on a port. As long as the service keeps
// the socket that accepted one, no further connection is made, because servers such as MariaDB log each one as a
// problem.
func (k *checker) listens(ctx context.Context, port uint16, foreign []string) error {
	if k.socket.open() {
		return nil
	}

	if k.addresses == nil {
		k.addresses = addresses(k.v.o.Address)
	}

	var reason i18n.Text
	for _, address := range k.addresses {
		at := netip.AddrPortFrom(address, port)
		switch err := connect(ctx, at); {
		case err != nil && reason == "":
			reason = i18n.FromError(err)
		case err != nil:
		case (at == k.own && k.socket.path == "") || k.owns(at, foreign):
			k.own = at
			return nil
		default:
			reason = "another process listens on it"
		}
	}

	return i18n.Errorf("port %d: %s", port, reason)
}

// verifyOwner returns true if the socket that listens at an address belongs to the service, and remembers the
// descriptor if it is visible. foreign holds the inodes of the sockets that listened before the service started.
func (k *checker) owns(at netip.AddrPort, foreign []string) bool {
	inodes := listeners(at)
	if len(inodes) == 0 {
		return true // the system does not reveal the owner
	}

	found, hidden := holder([]int{k.v.daemon.PID}, inodes)
	if found.path == "" {
		found, hidden = holder(k.v.daemon.Members(), inodes)
	}

	if found.path != "" {
		k.socket = found
		return true
	}

	return hidden && slices.ContainsFunc(inodes, func(inode string) bool { return !slices.Contains(foreign, inode) })
}

// findForeignSockets returns the inodes of the sockets that already listen on the port of a service before it starts.
func (want command) foreign(ctx context.Context, machine string) (inodes []string) {
	if want.previous != nil {
		return want.previous.Foreign
	}

	if want.web() != nil { // it may listen on any port
		all, _ := sockets(0, true)
		for _, s := range all {
			inodes = append(inodes, s.inode)
		}
		return inodes
	}

	port, _ := want.port() // the check reports a wrong one
	if port == 0 || want.call.View.Policy.Ready.Kind == model.ReadyNone {
		return nil
	}

	for _, address := range addresses(machine) {
		if at := netip.AddrPortFrom(address, port); connect(ctx, at) == nil {
			inodes = append(inodes, listeners(at)...)
		}
	}

	return inodes
}

// candidateAddresses returns the addresses at which a service may listen: the address of the machine, then the loopback
// addresses. In a cloud, the address of the machine may belong to a gateway. It is then replaced by the addresses of
// the interfaces.
func addresses(machine string) []netip.Addr {
	loopback := []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}
	own, _ := netip.ParseAddr(machine) // a name is no address of an interface
	if slices.Contains(loopback, own) {
		return loopback
	}

	var local []netip.Addr
	all, _ := net.InterfaceAddrs() // the loopback addresses remain
	for _, a := range all {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().IsGlobalUnicast() {
			local = append(local, p.Addr())
		}
	}

	if own.IsLoopback() || slices.Contains(local, own) {
		local = []netip.Addr{own}
	}

	return append(local, loopback...)
}

// exportedPort returns the port that an instance exports, or 0 if it exports none.
func exportedPort(v *agent.View) uint16 {
	for _, e := range environ.Locals(v.Component, v.Exports) {
		if _, local := model.SplitName(e.Name); local == "port" {
			if port, err := strconv.ParseUint(e.Value.Text, 10, 16); err == nil {
				return uint16(port)
			}
		}
	}

	return 0
}

// readinessPort returns the port that the readiness check uses, or 0 if the check needs none.
func (want command) port() (uint16, error) {
	ready := want.call.View.Policy.Ready
	port := exportedPort(&want.call.View)
	if web := want.web(); web != nil && port == 0 {
		port = web.Port
	}

	switch {
	case ready.Kind == model.ReadyTCP && ready.Arg != "":
		text := want.expand(ready.Arg)
		n, err := strconv.ParseUint(text, 10, 16)
		if err != nil || n == 0 {
			return 0, i18n.Errorf("ready = tcp %s: %q is not a port", ready.Arg, text)
		}
		return uint16(n), nil
	case port == 0 && (ready.Kind == model.ReadyTCP || ready.Kind == model.ReadyHTTP):
		return 0, i18n.Errorf("ready = %s needs the export port, with a number from 1 to 65535", ready.Kind)
	}

	return port, nil
}

// runExecCheck runs a command line as a readiness check. It returns an error unless the exit code is 0.
func (want command) exec(ctx context.Context, line string) error {
	m, err := want.measure(ctx, "exec", line, "exit")
	if err == nil && m.Float() != 0 {
		err = i18n.Errorf("exit %d", int(m.Float()))
		if m.Info != "" {
			err = i18n.Errorf("%w: %s", err, m.Info[strings.LastIndexByte(m.Info, '\n')+1:])
		}
	}

	if err != nil {
		return i18n.Errorf("%s: %w", line, err)
	}

	return nil
}

// checkTCP returns an error unless an address accepts a TCP connection.
func connect(ctx context.Context, at netip.AddrPort) error {
	m, err := measureOnce(ctx, "tcp", at.String(), "connects", checkTimeout, handler.Instance{})
	if err == nil && m.Float() == 0 {
		err = errors.New(reason(m.Info))
	}
	return err
}

// lastErrorPart returns the part of a network error's text that follows its last colon.
func reason(text string) string {
	return strings.TrimSpace(text[strings.LastIndex(text, ": ")+1:])
}

// runProbe runs the handler of a probe once, with the folder, the environment and the account of the service.
func (want command) measure(ctx context.Context, kind, source, name string) (probe.Measurement, error) {
	v := &want.call.View
	// validation reports an invalid value
	maximum, _ := model.ParseDuration(settings.Value(want.call.Dir, model.KeyReadyTimeout))
	return measureOnce(ctx, kind, source, name, cmp.Or(maximum, checkTimeout), handler.Instance{
		Path:      v.Path,
		Component: v.Component,
		Dir:       want.Dir,
		Environ:   want.recipeEnv(),
		RunAs:     want.RunAs,
		Direct:    true,
	})
}

// measureOnce runs the probe handler of a kind against source, and returns the measurement called name.
func measureOnce(
	ctx context.Context, kind, source, name string, limit time.Duration, on handler.Instance,
) (probe.Measurement, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	c := measure.Check{Handler: kind, Measure: measure.Measure{Source: source, Timeout: limit}}
	c.Name = name

	all, err := handler.New(probe.Check{Check: c}, on)(ctx)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = i18n.Errorf("no answer within %v", limit)
	}

	if err != nil {
		return probe.Measurement{}, err
	}

	return all[0], nil
}

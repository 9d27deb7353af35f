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
	minAliveTime = 500 * time.Millisecond
	checkTimeout = 5 * time.Second
)

// checker runs the readiness check of one service. It is not safe for concurrent use.
type checker struct {
	service    *service
	addresses  []netip.Addr   // where the service may listen
	listenAddr netip.AddrPort // where the service was found to listen
	socket     descriptor     // the descriptor for listenAddr, if it is visible
}

// check runs the readiness check once. It returns an error that says why the service is not ready.
func (chk *checker) check(ctx context.Context) error {
	spec, rec := chk.service.snapshot()

	ready := spec.call.View.Policy.Ready
	port, err := spec.readinessPort()
	web := spec.webSettings()
	route := chk.service.web.currentRoute()
	switch {
	case err != nil:
		return err
	case ready.Kind == model.ReadyNone:
		return nil
	case web != nil && route.err != nil:
		return route.err
	case ready.Kind == model.ReadyExec:
		return spec.runExecCheck(ctx, ready.Arg)
	case port == 0:
		_ = retry.Sleep(ctx, time.Until(rec.Began.Add(minAliveTime)))
		return ctx.Err()
	}

	if web != nil && port == web.Port {
		chk.listenAddr = route.target
	} else {
		err = chk.checkListening(ctx, port, rec.Foreign)
	}

	if err != nil || ready.Kind != model.ReadyHTTP {
		return err
	}

	path := "/" + strings.TrimPrefix(spec.expandVariables(ready.Arg), "/")
	status, err := spec.runProbe(ctx, "rest", "http://"+chk.listenAddr.String()+path, "status")
	switch code := int(status.Float()); {
	case err != nil:
		return i18n.Errorf("GET %s: %w", path, err)
	case code == 0:
		return i18n.Errorf("GET %s: %s", path, lastErrorPart(status.Info))
	case code >= 400:
		return i18n.Errorf("GET %s: status %d", path, code)
	}

	return nil
}

// checkListening returns an error unless the service itself accepts connections on a port. As long as the service keeps
// the socket that accepted one, no further connection is made, because servers such as MariaDB log each one as a
// problem.
func (chk *checker) checkListening(ctx context.Context, port uint16, foreign []string) error {
	if chk.socket.isOpen() {
		return nil
	}

	if chk.addresses == nil {
		chk.addresses = candidateAddresses(chk.service.options.Address)
	}

	var reason i18n.Text
	for _, address := range chk.addresses {
		at := netip.AddrPortFrom(address, port)
		switch err := checkTCP(ctx, at); {
		case err != nil && reason == "":
			reason = i18n.FromError(err)
		case err != nil:
		case (at == chk.listenAddr && chk.socket.path == "") || chk.verifyOwner(at, foreign):
			chk.listenAddr = at
			return nil
		default:
			reason = "another process listens on it"
		}
	}

	return i18n.Errorf("port %d: %s", port, reason)
}

// verifyOwner returns true if the socket that listens at an address belongs to the service, and remembers the
// descriptor if it is visible. foreign holds the inodes of the sockets that listened before the service started.
func (chk *checker) verifyOwner(at netip.AddrPort, foreign []string) bool {
	inodes := listenerInodes(at)
	if len(inodes) == 0 {
		return true // the system does not reveal the owner
	}

	found, hidden := findDescriptor([]int{chk.service.daemon.PID}, inodes)
	if found.path == "" {
		found, hidden = findDescriptor(chk.service.daemon.Members(), inodes)
	}

	if found.path != "" {
		chk.socket = found
		return true
	}

	return hidden && slices.ContainsFunc(inodes, func(inode string) bool { return !slices.Contains(foreign, inode) })
}

// findForeignSockets returns the inodes of the sockets that already listen on the port of a service before it starts.
func (spec commandSpec) findForeignSockets(ctx context.Context, machine string) (inodes []string) {
	if spec.previous != nil {
		return spec.previous.Foreign
	}

	if spec.webSettings() != nil { // it may listen on any port
		all, _ := listSockets(0, true)
		for _, s := range all {
			inodes = append(inodes, s.inode)
		}
		return inodes
	}

	port, _ := spec.readinessPort() // the check reports a wrong one
	if port == 0 || spec.call.View.Policy.Ready.Kind == model.ReadyNone {
		return nil
	}

	for _, address := range candidateAddresses(machine) {
		if at := netip.AddrPortFrom(address, port); checkTCP(ctx, at) == nil {
			inodes = append(inodes, listenerInodes(at)...)
		}
	}

	return inodes
}

// candidateAddresses returns the addresses at which a service may listen: the address of the machine, then the loopback
// addresses. In a cloud, the address of the machine may belong to a gateway. It is then replaced by the addresses of
// the interfaces.
func candidateAddresses(machine string) []netip.Addr {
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
func (spec commandSpec) readinessPort() (uint16, error) {
	ready := spec.call.View.Policy.Ready
	port := exportedPort(&spec.call.View)
	if web := spec.webSettings(); web != nil && port == 0 {
		port = web.Port
	}

	switch {
	case ready.Kind == model.ReadyTCP && ready.Arg != "":
		text := spec.expandVariables(ready.Arg)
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
func (spec commandSpec) runExecCheck(ctx context.Context, line string) error {
	m, err := spec.runProbe(ctx, "exec", line, "exit")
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
func checkTCP(ctx context.Context, at netip.AddrPort) error {
	m, err := measureOnce(ctx, "tcp", at.String(), "connects", checkTimeout, handler.Instance{})
	if err == nil && m.Float() == 0 {
		err = errors.New(lastErrorPart(m.Info))
	}
	return err
}

// lastErrorPart returns the part of a network error's text that follows its last colon.
func lastErrorPart(text string) string {
	return strings.TrimSpace(text[strings.LastIndex(text, ": ")+1:])
}

// runProbe runs the handler of a probe once, with the folder, the environment and the account of the service.
func (spec commandSpec) runProbe(ctx context.Context, kind, source, name string) (probe.Measurement, error) {
	v := &spec.call.View
	// validation reports an invalid value
	timeout, _ := model.ParseDuration(settings.Value(spec.call.Dir, model.KeyReadyTimeout))
	return measureOnce(ctx, kind, source, name, cmp.Or(timeout, checkTimeout), handler.Instance{
		Path:      v.Path,
		Component: v.Component,
		Dir:       spec.Dir,
		Environ:   spec.recipeEnv(),
		RunAs:     spec.RunAs,
		Direct:    true,
	})
}

// measureOnce runs the probe handler of a kind against source, and returns the measurement called name.
func measureOnce(
	ctx context.Context, kind, source, name string, timeout time.Duration, instance handler.Instance,
) (probe.Measurement, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	c := measure.Check{Handler: kind, Measure: measure.Measure{Source: source, Timeout: timeout}}
	c.Name = name

	all, err := handler.New(probe.Check{Check: c}, instance)(ctx)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = i18n.Errorf("no answer within %v", timeout)
	}

	if err != nil {
		return probe.Measurement{}, err
	}

	return all[0], nil
}

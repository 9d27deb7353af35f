package service

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/patch"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// These durations control a restart for changed files.
const (
	// quickStopGrace is how long a process may ignore its stop signal, unless timeout.stop is set. A process that is
	// using the CPU gets busyStopGrace.
	quickStopGrace = time.Second
	busyStopGrace  = 4 * time.Second
	// maxCheckDelay is how long the checks wait for the port to open, because they would take the CPU from the program.
	maxCheckDelay = 3 * time.Second
	// heldRequestsHeadStart lets the requests that were held reach the program before the request of the check.
	heldRequestsHeadStart = 50 * time.Millisecond
	// A restart stops waiting for the port of a program that has been idle for idlePortTimeout, as nodemon is after a
	// crash. If the program keeps using the CPU, the restart stops waiting after maxPortWait.
	idlePortTimeout = 5 * time.Second
	maxPortWait     = 30 * time.Second
)

// Stopped says how the previous process ended during a Restart. The fields have the same meaning as in patch.Outcome.
type Stopped struct{ Killed, GaveUp bool }

// Restart replaces the process of a started service, whose state and exports stay. No recipe may run in the meantime.
// If the exit of the process has already been reported as a failure, Restart starts nothing and returns false.
func (s *Supervisor) Restart(ctx context.Context, c *plugin.Call) (restarted bool, stopped Stopped) {
	path := c.View.Path
	var spec commandSpec
	var r plugin.Result
	old := s.findService(path)
	if old != nil {
		old.pauseReports()

		if old.reported == agent.ServiceExited {
			return false, stopped
		}

		s.unwatch(path)
		var err error
		stopped, err = old.stopQuickly(ctx)
		spec, r = old.spec, plugin.ResultOf(err)
		spec.digest = old.record.Digest
		spec.previous = new(old.record)
		old.release()
	}

	if old == nil || old.reported == agent.ServiceFinished {
		s.options.Post(agent.ServiceChanged{Path: path, State: agent.ServicePatched})
		spec, r = s.renderConfig(c)
	}

	if !r.Failed() {
		_, r = s.startAndWatch(ctx, spec, agent.ServicePatched)
	}
	if r.Failed() {
		s.watch(newExitedService(s, path, r))
	}

	s.Resume(path)
	return true, stopped
}

// stopQuickly stops the service for a Restart. It sends the stop signal only after the open requests are answered,
// because many programs exit immediately on that signal.
func (svc *service) stopQuickly(ctx context.Context) (stopped Stopped, err error) {
	if svc.daemon == nil {
		return stopped, nil
	}

	spec, _ := svc.snapshot()
	opts := svc.record.stopOptions()
	addresses := svc.externalAddresses()
	balanced := spec.backendExport("port") != ""
	configuredGrace := recipeTimeout(svc.record.Recipe, lifecycle.Stop, 0)
	stopped.GaveUp = len(addresses) > 0 &&
		awaitRequests(ctx, addresses, balanced, cmp.Or(configuredGrace, slowRequestTime))

	ctx, kill := context.WithCancel(ctx)
	defer kill()

	if len(addresses) > 0 && configuredGrace == 0 { // a worker may be finishing a task, and no request waits for it
		opts.grace = quickStopGrace + slowRequestTime
		busy, cancel := context.WithTimeout(ctx, busyStopGrace)
		defer cancel()
		defer time.AfterFunc(quickStopGrace, func() {
			retry.Until(busy, func() bool { return !slices.ContainsFunc(svc.daemon.Members(), process.Busy) })
			awaitRequests(ctx, addresses, balanced, slowRequestTime) // the requests that no balancer has held
			kill()
		}).Stop()
	}

	stopped.Killed, err = svc.stop(ctx, opts)
	return stopped, err
}

// externalAddresses returns the addresses at which other machines connect to the service.
func (svc *service) externalAddresses() (list []netip.AddrPort) {
	spec, _ := svc.snapshot()
	port, _ := spec.readinessPort() // the check reports an invalid port
	ports := []uint16{port}
	switch {
	case spec.webSettings() != nil:
		ports = []uint16{spec.webSettings().Port}
	case spec.image != nil:
		ports = append(ports, spec.image.Ports...)
	}

	for _, port := range ports {
		if port != 0 && !slices.Contains(program.DebugPorts, port) {
			list = append(list, netip.AddrPortFrom(candidateAddresses(svc.options.Address)[0], port))
		}
	}

	return list
}

// canConnect reports whether an address of this machine accepts a connection.
func canConnect(at netip.AddrPort) bool {
	c, err := net.DialTimeout("tcp", at.String(), 100*time.Millisecond)
	return err == nil && c.Close() == nil
}

// awaitPort waits until one of the addresses accepts a connection, and returns true. It returns false if the process
// exits, the context ends or the channel abort is closed first.
func (svc *service) awaitPort(ctx context.Context, addresses []netip.AddrPort, abort <-chan struct{}) bool {
	for began := time.Now(); len(addresses) > 0; {
		if slices.ContainsFunc(addresses, canConnect) {
			return true
		}

		select {
		case <-time.After(min(max(time.Since(began)/20, 5*time.Millisecond), 20*time.Millisecond)):
			continue
		case <-abort:
		case <-svc.daemon.Done():
		case <-ctx.Done():
		}

		break
	}

	return false
}

// awaitServing waits until the service listens at one of the addresses, and returns patch.Serving. It returns
// patch.Running if the process runs but does not listen in time. It returns patch.Idle if the wait was interrupted, so
// that the caller must consult the state of the service.
func (svc *service) awaitServing(ctx context.Context, addresses []netip.AddrPort) patch.State {
	began := time.Now()
	for seen := (activity{busyAt: began}); len(addresses) > 0; {
		limited, cancel := context.WithTimeout(ctx, time.Second)
		serves := svc.awaitPort(limited, addresses, svc.firstStateSet)
		timedOut := limited.Err() != nil
		cancel()

		if serves {
			return patch.Serving
		} else if !timedOut || ctx.Err() != nil {
			return patch.Idle
		}

		if _, idle := seen.update(0, svc.daemon.Members()); idle >= idlePortTimeout ||
			time.Since(began) >= maxPortWait {
			break
		}
	}

	return patch.Running
}

// deferChecks delays the checks after a Restart until the new process listens where the previous one did.
func (svc *service) deferChecks(ctx context.Context) {
	spec, _ := svc.snapshot()
	if spec.previous == nil || spec.call.View.Policy.Ready.Kind == model.ReadyNone {
		return
	}

	at := svc.externalAddresses()
	if web := spec.previous.Web; web.IsValid() {
		at = []netip.AddrPort{dialAddress(web, false)}
	}

	ctx, cancel := context.WithTimeout(ctx, maxCheckDelay)
	defer cancel()

	// otherwise the held requests need the relay
	if svc.awaitPort(ctx, at, nil) && slices.ContainsFunc(svc.externalAddresses(), canConnect) {
		_ = retry.Sleep(ctx, heldRequestsHeadStart)
	}
}

// Await waits until a service listens, and returns its outcome. If checked is set, it waits until the service has its
// first state instead.
func (s *Supervisor) Await(ctx context.Context, path string, checked bool) patch.Outcome {
	svc := s.findService(path)
	o := patch.Outcome{Path: path}
	if svc == nil {
		return o
	}

	var addresses []netip.AddrPort
	if !svc.hasExited() {
		addresses = svc.externalAddresses()
		if !checked {
			o.State = svc.awaitServing(ctx, addresses)
		}
	}

	if o.State != patch.Idle {
		return o
	}

	var state agent.ServiceChanged
	known := func() bool {
		svc.mu.Lock()
		defer svc.mu.Unlock()
		state = svc.state
		return state.State >= agent.ServiceExited || (state.State != 0 && !svc.hasExited())
	}
	if !retry.Until(ctx, func() bool { return known() || s.findService(path) != svc }) || !known() {
		return o // it was stopped or replaced
	}

	o.Cause = state.Error

	switch state.State {
	case agent.ServiceReady:
		o.State = patch.Running
		if slices.ContainsFunc(addresses, canConnect) {
			o.State = patch.Serving
		}
	case agent.ServiceFinished:
		o.State = patch.Finished
	case agent.ServiceUnready:
		o.State = patch.Unready
	default:
		o.State = patch.Ended
	}

	return o
}

// LastLines returns the end of the output of the last process of an instance.
func (s *Supervisor) LastLines(c *plugin.Call) (lines []string) {
	const limit = 20
	spec, _ := s.buildSpec(c) // it has the secrets of an image, if the image has run
	t := tail{folder: s.serviceFolder(c.View.Path), secrets: spec.call.Secrets}
	t.scanLines(0, finalBytes, func(line string) { lines = append(lines, line) })
	return lines[max(0, len(lines)-limit):]
}

// RunBeside runs a command in the environment of an image's program, and waits until it exits.
func (s *Supervisor) RunBeside(ctx context.Context, c *plugin.Call, command patch.Command, limit time.Duration) error {
	spec, err := s.buildSpec(c)
	if err != nil {
		return err
	}

	d := &spec.image.direct
	if command.User != "" {
		a, err := program.LookUp(os.DirFS("/"), command.User)
		if err != nil {
			return err
		}

		d.UID = a.UID
		d.GID = a.GID
		d.Groups = a.Groups
		d.Env = append(d.Env, "HOME="+a.Home)
	}

	d.Dir = cmp.Or(command.Dir, d.Dir)
	d.Env = append(d.Env, command.Env...)

	run, err := spec.image.newProcess(command.Args)
	if err == nil {
		err = run.Check(ctx, limit)
	}

	if err != nil {
		return i18n.Errorf(process.MaskText(i18n.FromError(err), spec.call.Secrets))
	}

	return nil
}

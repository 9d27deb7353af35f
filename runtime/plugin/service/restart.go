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
	quickStop = time.Second
	busyStop  = 4 * time.Second
	// maxCheckDelay is how long the checks wait for the port to open, because they would take the CPU from the program.
	uncheckedTime = 3 * time.Second
	// heldRequestsHeadStart lets the requests that were held reach the program before the request of the check.
	visitorsFirst = 50 * time.Millisecond
	// A restart stops waiting for the port of a program that has been idle for idlePortTimeout, as nodemon is after a
	// crash. If the program keeps using the CPU, the restart stops waiting after maxPortWait.
	idleWait    = 5 * time.Second
	longestWait = 30 * time.Second
)

// Stopped says how the previous process ended during a Restart. The fields have the same meaning as in patch.Outcome.
type Stopped struct{ Killed, GaveUp bool }

// Restart replaces the process of a started service, whose state and exports stay. No recipe may run in the meantime.
// If the exit of the process has already been reported as a failure, Restart starts nothing and returns false.
func (s *Supervisor) Restart(ctx context.Context, c *plugin.Call) (restarted bool, stopped Stopped) {
	path := c.View.Path
	var want command
	var r plugin.Result
	old := s.find(path)
	if old != nil {
		old.hold()

		if old.reported == agent.ServiceExited {
			return false, stopped
		}

		s.forget(path)
		var err error
		stopped, err = old.stopQuickly(ctx)
		want, r = old.want, plugin.ResultOf(err)
		want.digest = old.record.Digest
		want.previous = new(old.record)
		old.release()
	}

	if old == nil || old.reported == agent.ServiceFinished {
		s.o.Post(agent.ServiceChanged{Path: path, State: agent.ServicePatched})
		want, r = s.configure(c)
	}

	if !r.Failed() {
		_, r = s.spawn(ctx, want, agent.ServicePatched)
	}
	if r.Failed() {
		s.watch(gone(s, path, r))
	}

	s.Resume(path)
	return true, stopped
}

// stopQuickly stops the service for a Restart. It sends the stop signal only after the open requests are answered,
// because many programs exit immediately on that signal.
func (v *service) stopQuickly(ctx context.Context) (stopped Stopped, err error) {
	if v.daemon == nil {
		return stopped, nil
	}

	want, _ := v.current()
	how := v.record.stopping()
	at := v.entrances()
	balanced := want.backend("port") != ""
	own := limit(v.record.Recipe, lifecycle.Stop, 0)
	stopped.GaveUp = len(at) > 0 && awaitRequests(ctx, at, balanced, cmp.Or(own, slowRequestTime))

	ctx, kill := context.WithCancel(ctx)
	defer kill()

	if len(at) > 0 && own == 0 { // a worker may be finishing a task, and no request waits for it
		how.grace = quickStop + slowRequestTime
		busy, cancel := context.WithTimeout(ctx, busyStop)
		defer cancel()
		defer time.AfterFunc(quickStop, func() {
			retry.Until(busy, func() bool { return !slices.ContainsFunc(v.daemon.Members(), process.Busy) })
			awaitRequests(ctx, at, balanced, slowRequestTime) // the requests that no balancer has held
			kill()
		}).Stop()
	}

	stopped.Killed, err = v.stop(ctx, how)
	return stopped, err
}

// externalAddresses returns the addresses at which other machines connect to the service.
func (v *service) entrances() (list []netip.AddrPort) {
	want, _ := v.current()
	port, _ := want.port() // the check reports an invalid port
	ports := []uint16{port}
	switch {
	case want.web() != nil:
		ports = []uint16{want.web().Port}
	case want.image != nil:
		ports = append(ports, want.image.Ports...)
	}

	for _, port := range ports {
		if port != 0 && !slices.Contains(program.DebugPorts, port) {
			list = append(list, netip.AddrPortFrom(addresses(v.o.Address)[0], port))
		}
	}

	return list
}

// canConnect reports whether an address of this machine accepts a connection.
func accepts(at netip.AddrPort) bool {
	c, err := net.DialTimeout("tcp", at.String(), 100*time.Millisecond)
	return err == nil && c.Close() == nil
}

// awaitPort waits until one of the addresses accepts a connection, and returns true. It returns false if the process
// exits, the context ends or the channel abort is closed first.
func (v *service) awaitPort(ctx context.Context, at []netip.AddrPort, over <-chan struct{}) bool {
	for began := time.Now(); len(at) > 0; {
		if slices.ContainsFunc(at, accepts) {
			return true
		}

		select {
		case <-time.After(min(max(time.Since(began)/20, 5*time.Millisecond), 20*time.Millisecond)):
			continue
		case <-over:
		case <-v.daemon.Done():
		case <-ctx.Done():
		}

		break
	}

	return false
}

// awaitServing waits until the service listens at one of the addresses, and returns patch.Serving. It returns
// patch.Running if the process runs but does not listen in time. It returns patch.Idle if the wait was interrupted, so
// that the caller must consult the state of the service.
func (v *service) awaitServing(ctx context.Context, at []netip.AddrPort) patch.State {
	began := time.Now()
	for seen := (activity{busyAt: began}); len(at) > 0; {
		limited, cancel := context.WithTimeout(ctx, time.Second)
		serves := v.awaitPort(limited, at, v.settled)
		timedOut := limited.Err() != nil
		cancel()

		if serves {
			return patch.Serving
		} else if !timedOut || ctx.Err() != nil {
			return patch.Idle
		}

		if _, idle := seen.update(0, v.daemon.Members()); idle >= idleWait || time.Since(began) >= longestWait {
			break
		}
	}

	return patch.Running
}

// deferChecks delays the checks after a Restart until the new process listens where the previous one did.
func (v *service) deferChecks(ctx context.Context) {
	want, _ := v.current()
	if want.previous == nil || want.call.View.Policy.Ready.Kind == model.ReadyNone {
		return
	}

	at := v.entrances()
	if web := want.previous.Web; web.IsValid() {
		at = []netip.AddrPort{dialAddress(web, false)}
	}

	ctx, cancel := context.WithTimeout(ctx, uncheckedTime)
	defer cancel()

	// otherwise the held requests need the relay
	if v.awaitPort(ctx, at, nil) && slices.ContainsFunc(v.entrances(), accepts) {
		_ = retry.Sleep(ctx, visitorsFirst)
	}
}

// Await waits until a service listens, and returns its outcome. If checked is set, it waits until the service has its
// first state instead.
func (s *Supervisor) Await(ctx context.Context, path string, checked bool) patch.Outcome {
	v := s.find(path)
	o := patch.Outcome{Path: path}
	if v == nil {
		return o
	}

	var at []netip.AddrPort
	if !v.exited() {
		at = v.entrances()
		if !checked {
			o.State = v.awaitServing(ctx, at)
		}
	}

	if o.State != patch.Idle {
		return o
	}

	var state agent.ServiceChanged
	known := func() bool {
		v.mu.Lock()
		defer v.mu.Unlock()
		state = v.state
		return state.State >= agent.ServiceExited || (state.State != 0 && !v.exited())
	}
	if !retry.Until(ctx, func() bool { return known() || s.find(path) != v }) || !known() {
		return o // it was stopped or replaced
	}

	o.Cause = state.Error

	switch state.State {
	case agent.ServiceReady:
		o.State = patch.Running
		if slices.ContainsFunc(at, accepts) {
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
	want, _ := s.command(c) // it has the secrets of an image, if the image has run
	t := tail{folder: s.folder(c.View.Path), secrets: want.call.Secrets}
	t.scan(0, lastPart, func(line string) { lines = append(lines, line) })
	return lines[max(0, len(lines)-limit):]
}

// RunBeside runs a command in the environment of an image's program, and waits until it exits.
func (s *Supervisor) RunBeside(ctx context.Context, c *plugin.Call, command patch.Command, limit time.Duration) error {
	want, err := s.command(c)
	if err != nil {
		return err
	}

	d := &want.image.direct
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

	run, err := want.image.command(command.Args)
	if err == nil {
		err = run.Check(ctx, limit)
	}

	if err != nil {
		return i18n.Errorf(process.MaskText(i18n.FromError(err), want.call.Secrets))
	}

	return nil
}

package service

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin/cause"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// These durations control the checks of an image.
const (
	// minIdleTime is how long a program without ports has to be idle before it counts as started.
	minIdleTime = 150 * time.Millisecond
	// maxBusyTime is the age at which a program without ports counts as started although it still uses the CPU. On a
	// small or loaded machine, a worker may load its libraries for many seconds before it fails.
	maxBusyTime = 30 * time.Second
	// maxShutdownTime is how long a program without ports may take to exit after it has printed an exception. Celery, for
	// example, is idle while it waits for its pool to stop.
	maxShutdownTime = 5 * time.Second
	// minListenTime is how long a program without a health check has to listen before it counts as ready. Many programs
	// connect to their database only after they listen, and exit if that fails.
	minListenTime = time.Second
	// wrongPortTimeout is how long a program may be silent while it listens at other addresses than it should.
	wrongPortTimeout = 20 * time.Second
	// optionalPortTimeout is the age at which an idle program is no longer expected to open an optional port, even
	// if it keeps printing.
	optionalPortTimeout = 45 * time.Second
	// maxStartTime limits the start even of a program that keeps printing.
	maxStartTime = 15 * time.Minute
	// healthyPortTimeout is how long a healthy program may have no open port. The entry points of databases first run a
	// server that passes the check, but listens only on a socket or on the loopback address (docker-library/postgres).
	healthyPortTimeout = 15 * time.Second
)

// observation is what is known about the program of an image at one moment.
type observation struct {
	// These fields hold the time since the program's start, since its last output, and since its last use of the CPU.
	age, silence, idle time.Duration
	// reachable is set if one of the program's ports is open to other machines. otherAddresses has the other addresses
	// that it listens on.
	reachable      bool
	otherAddresses []string
	// outputSize is the size of the output before the ports were checked.
	outputSize int64
	// printedException is set if the output has an exception. It is only known while no port has been open.
	printedException bool
	// lacksExportedPort is set while a program without ports has not opened the one that it exports to other services.
	lacksExportedPort bool
	// lacksListener is set while a program without ports, which the requests of a website need, listens nowhere.
	lacksListener bool
}

// isQuiet reports whether the program has neither printed nor computed for so long that it is no longer starting.
func (o observation) isQuiet() bool { return min(o.silence, o.idle) >= wrongPortTimeout }

// isWorkerStarting reports whether a program without ports may still fail to start.
func (o observation) isWorkerStarting() bool {
	mayBeExiting := o.printedException && o.silence < maxShutdownTime
	mayBeLoading := o.idle < minIdleTime || o.lacksExportedPort

	return o.age < minAliveTime || (o.age < maxBusyTime && (mayBeLoading || mayBeExiting))
}

// readiness decides from observations whether the program of an image is ready. It does no I/O.
type readiness struct {
	program program.Program
	timeout time.Duration // timeout.start

	gap             portGap
	wasReady        bool
	failures        int           // the consecutive failures of checks that count
	lastErr         error         // the result of the last health check
	lastCheckAge    time.Duration // the age of the program at the last health check
	lastIntervalAge time.Duration // the age at the last check of the regular interval
	healthy         bool
	healthyAge      time.Duration // the age at which the program became healthy
	closedAge       time.Duration // the last age without an open port

	hasPage bool // the machine has a program.Page
	// portsOptional is set while the program may leave its ports closed. It is cleared once a port has been open.
	portsOptional bool
}

// requiredPorts returns the ports of which a program must open one. It returns none if they are all ports of
// debuggers, because those are only open during a debugging session.
func requiredPorts(p program.Program) []uint16 {
	isService := func(port uint16) bool { return !slices.Contains(program.DebugPorts, port) }
	if p.Web == nil && !slices.ContainsFunc(p.Ports, isService) {
		return nil
	}

	return p.Ports
}

// hasBackgroundName reports whether the name of a component shows that it takes no requests.
func hasBackgroundName(component string) bool {
	isInName := func(word string) bool { return strings.Contains(strings.ToLower(component), word) }
	return slices.ContainsFunc([]string{"worker", "cron", "scheduler", "celery", "sidekiq"}, isInName)
}

// hasOptionalPorts reports whether the variables of a machine allow its program to leave its ports closed.
func hasOptionalPorts(variables []string) bool {
	_, hasPage := pageFromEnv(variables)
	return !hasPage && slices.Contains(variables, program.OptionalPortsVariable+"=true")
}

// acceptsClosedPorts reports whether a program counts as ready although it has never opened one of its ports. An
// exception, a socket at another address, or the usual port of a web server shows that it is a server that does not work.
func (r *readiness) acceptsClosedPorts(o observation) bool {
	if !r.portsOptional || len(r.program.Ports) == 0 || r.program.Health != nil {
		return false
	}
	if r.wasReady {
		return true
	}

	if slices.ContainsFunc(r.program.Ports, func(port uint16) bool { return slices.Contains(usualPorts, port) }) {
		return false
	}

	hasSettled := o.isQuiet() || (o.age >= optionalPortTimeout && o.idle >= time.Second)
	hasRunLong := o.age >= r.timeout && o.silence >= wrongPortTimeout

	return (hasSettled || hasRunLong) && !o.printedException && o.otherAddresses == nil
}

// lacksOpenPort reports whether a program has ports, none of which is open, and no other check.
func lacksOpenPort(p program.Program, held program.HeldPorts) bool {
	if len(p.Ports) == 0 || p.Web != nil || p.Health != nil {
		return false
	}

	isOpen, _ := findOpenPort(p.Ports, held)

	return !isOpen
}

// scheduleCheck decides whether the health check has to run now, and whether its failure counts. The check runs at the
// intervals of the image, and scheduleCheck records the time of such a run. Until the program is ready, the check also
// runs as soon as a port is open.
func (r *readiness) scheduleCheck(o observation) (due, counts bool) {
	h := r.program.Health
	if h == nil {
		return false, false
	}

	interval := h.Interval
	starting := !r.wasReady && o.age <= h.StartPeriod
	if starting {
		interval = min(interval, h.StartInterval)
	}

	if o.age-r.lastIntervalAge >= interval {
		r.lastIntervalAge = o.age
		return true, !starting
	}

	return !r.wasReady && o.reachable && !r.healthy && o.age-r.lastCheckAge >= min(o.age/5, 2*time.Second), false
}

// recordCheck records the result of a health check that finished at the given age of the program.
func (r *readiness) recordCheck(age time.Duration, err error, counts bool) {
	r.lastCheckAge = age
	r.lastErr = err

	switch {
	case err == nil && !r.healthy:
		r.healthy = true
		r.healthyAge = age
		r.failures = 0
	case err == nil:
		r.failures = 0
	case counts:
		r.failures++
		r.healthy = r.healthy && r.wasReady && r.failures < r.program.Health.Retries
	case !r.wasReady:
		r.healthy = false
	}
}

// evaluate returns the state of the program after the observation o, and the reason why it is not ready. The state is 0
// while the program may still be starting. It decides by the health check, else by the ports, else by the age and idle
// time of the process, and records in r that the program was ready or its port closed.
func (r *readiness) evaluate(o observation) (agent.ServiceState, error) {
	p := r.program
	r.portsOptional = r.portsOptional && !o.reachable

	switch {
	case r.acceptsClosedPorts(o):
	case p.Health != nil && r.healthy:
		if !r.wasReady && len(p.Ports) > 0 && !o.reachable && o.age-r.healthyAge < healthyPortTimeout {
			return 0, r.portError(o)
		}
	case p.Health != nil && r.failures >= max(1, p.Health.Retries):
		return agent.ServiceUnready, r.healthError()
	case p.Health != nil && r.lastErr != nil:
		return 0, r.healthError()
	case p.Health != nil:
		return 0, i18n.Errorf("its first health check has not run yet")
	case len(p.Ports) > 0 && !o.reachable && r.wasReady:
		return r.gap.markClosed(o.age, o.outputSize, i18n.FromError(r.portError(o)))
	case len(p.Ports) > 0 && !o.reachable:
		r.closedAge = o.age
		if r.hasFailedToListen(o) {
			return agent.ServiceUnready, r.portError(o)
		}
		return 0, r.portError(o)
	case len(p.Ports) > 0 && !r.wasReady && o.age-r.closedAge < minListenTime:
		return 0, nil
	case o.lacksListener && o.lacksExportedPort: // It is declared as a server.
		if r.hasFailedToListen(o) {
			return agent.ServiceUnready, errNoListener
		}
		return 0, errNoListener
	case o.lacksListener && o.age < r.timeout:
		return 0, errNoListener
	case len(p.Ports) == 0 && !r.wasReady && o.isWorkerStarting():
		return 0, nil
	}

	r.wasReady = true
	r.gap.markOpen(o.outputSize)
	return agent.ServiceReady, nil
}

var errNoListener = i18n.Errorf("it listens on no port; if that is right, write ready = none into its recipe")

// hasFailedToListen reports whether a program that has not opened its port is no longer expected to do so.
func (r *readiness) hasFailedToListen(o observation) bool {
	hasWrongPort := o.otherAddresses != nil && o.silence >= wrongPortTimeout
	hasCrashed := o.printedException && o.isQuiet()

	return hasWrongPort || hasCrashed || o.silence >= r.timeout || o.age >= max(maxStartTime, r.timeout)
}

// healthError returns the error for a failing health check. It names the command of the check, because the last line of
// its output may not say much.
func (r *readiness) healthError() error {
	args := r.program.Health.Args
	if len(args) == 3 && args[1] == "-c" {
		args = args[2:]
	}
	return i18n.Errorf("its health check fails: %w; the check is: %s", r.lastErr, strings.Join(args, " "))
}

// listPorts formats ports for a message.
func listPorts(numbers []uint16) string {
	var ports []string
	for _, port := range numbers {
		ports = append(ports, strconv.Itoa(int(port)))
	}

	return strings.Join(ports, " or ")
}

// portError returns the error for a program that does not listen where it should.
func (r *readiness) portError(o observation) error {
	list := listPorts(r.program.Ports)

	if o.otherAddresses != nil {
		return i18n.Errorf("it listens on %s, but is expected at 0.0.0.0, port %s",
			strings.Join(o.otherAddresses, ", "), list)
	}

	if r.wasReady {
		return i18n.Errorf("it no longer listens on port %s", list)
	}
	if r.hasPage { // it must listen, so turning the check off would be bad advice
		return i18n.Errorf("nothing listens on port %s", list)
	}

	return closedPortError{ports: list}
}

// closedPortError says that a program has never listened on its ports, which may be what its author intends.
type closedPortError struct{ ports string }

func (e closedPortError) Error() string { return e.Words().String() }

func (e closedPortError) Words() i18n.Text {
	return i18n.Textf("nothing listens on port %s; if that is right, write ready = none into its recipe", e.ports)
}

// monitorImage checks the program of an image and updates the state of the service, until the context ends or the
// program exits.
func (svc *service) monitorImage(ctx context.Context) {
	spec, rec := svc.snapshot()
	r := readiness{
		program:  spec.image.Program,
		wasReady: rec.Ready,
		healthy:  rec.Ready,
		gap:      portGap{inLab: spec.inLab()},
	}
	r.program.Ports = requiredPorts(r.program)
	r.portsOptional = hasOptionalPorts(svc.options.Environ)
	r.timeout = recipeTimeout(spec.call.Dir, lifecycle.Start, startTimeout)
	_, r.hasPage = pageFromEnv(svc.options.Environ)
	page := newPageCheck(svc.options.Environ, r.timeout, rec.Ready)
	mayBeServer := r.hasPage && !hasBackgroundName(spec.call.View.Component)

	printed := int64(0)
	printedAt := time.Now()
	busyAt := time.Now()
	hinted := rec.Ready
	searched := int64(0) // the size of the output at the last search for an exception
	printedException := false
	for {
		now := time.Now()
		if size := svc.tail.fileSize(); size != printed {
			printed = size
			printedAt = now
		}

		if !r.wasReady && slices.ContainsFunc(svc.daemon.Members(), process.Busy) {
			busyAt = now
		}

		o := observation{
			age:        now.Sub(rec.Began),
			silence:    now.Sub(printedAt),
			idle:       now.Sub(busyAt),
			outputSize: printed,
		}
		o.reachable, o.otherAddresses = findOpenPort(r.program.Ports, svc.options.Held)
		if spec.webSettings() != nil {
			o.reachable = svc.web.currentRoute().err == nil
		}

		// A server that only has expose is briefly idle during its migrations. In an environment, its callers would then
		// get requests too early.
		port := exportedPort(&spec.call.View)
		if port != 0 && len(r.program.Ports) == 0 && !r.wasReady && !spec.inLab() {
			isOpen, _ := findOpenPort([]uint16{port}, svc.options.Held)
			o.lacksExportedPort = !isOpen
		}

		if mayBeServer && len(r.program.Ports) == 0 && !r.wasReady {
			o.lacksListener = len(listenAddressesOf(svc.daemon.Members(), rec.Foreign)) == 0
		}

		isIdleWorker := len(r.program.Ports) == 0 && o.idle >= minIdleTime
		if o.reachable {
			svc.web.listened.Store(true)
		} else if !r.wasReady && (o.age >= wrongPortTimeout || isIdleWorker) && printed != searched {
			searched = printed
			printedException = svc.findCause(0).Kind >= cause.Exception
		}
		o.printedException = printedException

		if due, counts := r.scheduleCheck(o); due {
			err := spec.image.checkHealth(ctx)
			r.recordCheck(time.Since(rec.Began), err, counts)
		}

		wasReady := r.wasReady
		state, err := r.evaluate(o)
		if state == agent.ServiceReady && !page.passed {
			state, err = svc.checkPage(ctx, page)
		}

		if state == agent.ServiceReady {
			svc.announceReadiness(ctx)
		}

		switch {
		case ctx.Err() != nil || !svc.daemon.Alive():
			return
		case state == agent.ServiceReady && !wasReady && lacksOpenPort(spec.image.Program, svc.options.Held):
			hinted = true
			svc.setState(agent.ServiceChanged{Path: svc.path, State: state, ClosedPorts: listPorts(spec.image.Ports)})
		case state == agent.ServiceReady:
			hinted = true
			svc.setState(svc.readyState())
		case state == agent.ServiceUnready && r.gap.inLab && r.gap.closedAt > 0: // the next save may have another error
			svc.setStateAndReason(svc.unreadyState(err))
		case state == agent.ServiceUnready:
			svc.setState(svc.unreadyState(err))
		case err != nil && !hinted && o.age > hintAfter:
			hinted = true
			svc.tail.sendNote("not ready yet: " + err.Error())
		}

		pause := min(max(o.age/20, 5*time.Millisecond), 250*time.Millisecond)
		if r.wasReady {
			pause = time.Second
		}

		if retry.Sleep(ctx, pause) != nil {
			return
		}
	}
}

func (i *image) checkHealth(ctx context.Context) error {
	d, err := i.newProcess(i.Health.Args)
	if err != nil {
		return err
	}
	return d.Check(ctx, i.Health.Timeout)
}

// isOneShot reports whether exit code 0 is the expected end of a program. That is so if the program has no health
// check, is not always restarted, and does not have to listen. A program with optional ports is still a server that has
// failed if it has listened, has printed an exception, or has left processes in the background.
func (svc *service) isOneShot(background bool) bool {
	spec, _ := svc.snapshot()
	i := spec.image
	if i == nil || i.Always || i.Health != nil {
		return false
	}
	if len(requiredPorts(i.Program)) == 0 {
		return true
	}

	isServer := background || svc.web.listened.Load() || svc.findCause(0).Kind >= cause.Exception

	return hasOptionalPorts(svc.options.Environ) && !isServer
}

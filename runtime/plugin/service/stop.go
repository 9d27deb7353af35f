package service

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/settings"
)

// stopOptions says how the processes of a service are asked to exit.
type stopOptions struct {
	signal string
	// mainFirst means that the main process alone gets the signal, before the remaining processes are stopped.
	mainFirst bool
	grace     time.Duration
}

// stopOptions returns how to stop the service. It reads the recipe again, because a change of these keys restarts
// nothing.
func (r record) stopOptions() stopOptions {
	opts := stopOptions{signal: "SIGTERM", grace: r.Grace}
	if r.Recipe != "" {
		name := strings.ToUpper(cmp.Or(settings.Value(r.Recipe, model.KeyStopSignal), opts.signal))
		opts = stopOptions{
			signal:    "SIG" + strings.TrimPrefix(name, "SIG"),
			mainFirst: strings.EqualFold(settings.Value(r.Recipe, model.KeyStopOrder), model.StopMainFirst),
			grace:     recipeTimeout(r.Recipe, lifecycle.Stop, stopTimeout),
		}
	}

	if r.StopSignal != "" { // an image is stopped as a container engine would stop it
		opts.signal = r.StopSignal
		opts.mainFirst = true
	}

	return opts
}

// stop stops all processes of the service, and sends their last output. killed means that they had to be killed.
func (svc *service) stop(ctx context.Context, opts stopOptions) (killed bool, err error) {
	if svc.daemon == nil {
		return false, nil
	}

	svc.showHealthToEngine(agent.ServiceUnready)

	defer svc.closeOutput(true)
	defer svc.closeWeb(ctx, opts.grace)

	if !opts.mainFirst {
		return svc.daemon.StopWith(ctx, opts.signal, opts.grace)
	}

	within, cancel := context.WithTimeout(ctx, opts.grace)
	defer cancel()

	if svc.daemon.Alive() && svc.signalMain(opts.signal) == nil {
		svc.wakeWebServer(within)
		select {
		case <-svc.daemon.Done():
		case <-within.Done():
		}
	}

	return svc.daemon.Stop(within, opts.grace)
}

// wakeWebServer connects repeatedly to a web server that has received its stop signal, until its port closes. The
// threaded worker of gunicorn sees the signal only after the next connection, or else after a second
// (workers/gthread.py of 21.2, run).
func (svc *service) wakeWebServer(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	_, rec := svc.snapshot()
	for open := rec.Web.IsValid(); open; open = canConnect(dialAddress(rec.Web, false)) {
		select {
		case <-time.After(10 * time.Millisecond):
		case <-svc.daemon.Done():
			return
		case <-ctx.Done():
			return
		}
	}
}

// signalMain sends a signal to the main process alone.
func (svc *service) signalMain(signal string) error {
	if svc.record.StopSignal != "" {
		return process.SendStop(svc.daemon.PID, signal)
	}

	trapped := signal
	if signal == "SIGINT" { // a shell catches SIGINT while it waits, even without a trap
		trapped = "SIGTERM"
	}

	main, _ := svc.daemon.Main(trapped)
	return process.Signal(main, signal)
}

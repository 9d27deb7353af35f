package service

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/settings"
)

// stopOptions says how the processes of a service are asked to exit.
type stopping struct {
	signal string
	// mainFirst means that the main process alone gets the signal, before the remaining processes are stopped.
	mainFirst bool
	grace     time.Duration
}

// stopOptions returns how to stop the service. It reads the recipe again, because a change of these keys restarts
// nothing.
func (r record) stopping() stopping {
	how := stopping{signal: "SIGTERM", grace: r.Grace}
	if r.Recipe != "" {
		name := strings.ToUpper(cmp.Or(settings.Value(r.Recipe, model.KeyStopSignal), how.signal))
		how = stopping{
			signal:    "SIG" + strings.TrimPrefix(name, "SIG"),
			mainFirst: strings.EqualFold(settings.Value(r.Recipe, model.KeyStopOrder), model.StopMainFirst),
			grace:     limit(r.Recipe, lifecycle.Stop, stopTimeout),
		}
	}

	if r.StopSignal != "" { // an image is stopped as a container engine would stop it
		how.signal = r.StopSignal
		how.mainFirst = true
	}

	return how
}

// stop stops all processes of the service, and sends their last output. killed means that they had to be killed.
func (v *service) stop(ctx context.Context, how stopping) (killed bool, err error) {
	if v.daemon == nil {
		return false, nil
	}

	defer v.closeOutput(true)
	defer v.closeWeb(ctx, how.grace)

	if !how.mainFirst {
		return v.daemon.StopWith(ctx, how.signal, how.grace)
	}

	within, cancel := context.WithTimeout(ctx, how.grace)
	defer cancel()

	if v.daemon.Alive() && v.signalMain(how.signal) == nil {
		v.wake(within)
		select {
		case <-v.daemon.Done():
		case <-within.Done():
		}
	}

	return v.daemon.Stop(within, how.grace)
}

// wakeWebServer connects repeatedly to a web server that has received its stop signal, until its port closes. The
// threaded worker of gunicorn sees the signal only after the next connection, or else after a second
// (workers/gthread.py of 21.2, run).
func (v *service) wake(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	_, rec := v.current()
	for open := rec.Web.IsValid(); open; open = accepts(dialAddress(rec.Web, false)) {
		select {
		case <-time.After(10 * time.Millisecond):
		case <-v.daemon.Done():
			return
		case <-ctx.Done():
			return
		}
	}
}

// signalMain sends a signal to the main process alone.
func (v *service) signalMain(signal string) error {
	if v.record.StopSignal != "" {
		return process.SendStop(v.daemon.PID, signal)
	}

	trapped := signal
	if signal == "SIGINT" { // a shell catches SIGINT while it waits, even without a trap
		trapped = "SIGTERM"
	}

	main, _ := v.daemon.Main(trapped)
	return process.Signal(main, signal)
}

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

// stopping says how the processes of a service are asked to end.
type stopping struct {
	signal    string
	mainFirst bool
	grace     time.Duration
}

// stopping reads the recipe again, because a change of these keys restarts nothing.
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

	if r.StopSignal != "" { // an image stops as in an engine
		how.signal = r.StopSignal
		how.mainFirst = true
	}

	return how
}

// stop ends all processes, and sends their last output.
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

// wake connects to a web server that has got its stop signal, until its port closes. The threaded worker of gunicorn
// sees the signal only after the next connection, or else after a second (workers/gthread.py of 21.2, run).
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
	if signal == "SIGINT" { // a shell catches it while it waits, also without a trap
		trapped = "SIGTERM"
	}

	main, _ := v.daemon.Main(trapped)
	return process.Signal(main, signal)
}

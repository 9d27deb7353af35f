package service

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/plugin/settings"
)

// inLab reports whether the machine belongs to a lab.
func (want command) inLab() bool {
	return slices.Contains(want.call.Environ, program.LabVariable+"=true")
}

// servesWhileUnready reports whether the service gets requests even while it fails its check, so that the user sees its
// errors. That is the case in a lab, for the user's own program behind a balancer.
func (want command) showsErrors() bool {
	return want.inLab() && want.backend("port") != "" &&
		(want.image != nil || settings.Value(want.call.Dir, "source") != "")
}

// backendExport returns the value of a variable that the instance exports for balancers, or "".
func (want command) backend(name string) string {
	for _, e := range want.call.View.Exports {
		if e.Name == agent.BackendPrefix+"."+name {
			return e.Value.Text
		}
	}
	return ""
}

// acceptsRequests reports whether a balancer can connect to the service.
func (v *service) acceptsRequests() bool {
	return (&checker{v: v}).accepts(context.Background()) == nil
}

// checkAccepting returns an error if a balancer cannot connect to the service. It connects only until it knows the
// socket, because a program at a breakpoint does not empty its listen queue.
func (k *checker) accepts(ctx context.Context) error {
	switch want, rec := k.v.current(); {
	case want.web() != nil:
		return k.v.web.current().err
	case k.own.IsValid() && len(listeners(k.own)) > 0:
		return nil
	default:
		return k.listens(ctx, exportedPort(&want.call.View), rec.Foreign)
	}
}

// checksOnce reports whether the check of the recipe is no longer run after its first success.
func (want command) checksOnce() bool {
	kind := want.call.View.Policy.Ready.Kind
	return (kind == model.ReadyHTTP || kind == model.ReadyExec) && want.showsErrors()
}

// awaitStartupInLab is the variant of awaitStartup for a service that serves while it is unready. It continues until
// the check passes, even after it has reported the service as unready. The pauses grow, because the program logs each
// request.
func (v *service) startingInLab(ctx context.Context, k *checker) bool {
	want, rec := v.current()

	maximum := limit(want.call.Dir, lifecycle.Start, 0)
	deadline := rec.Began.Add(cmp.Or(maximum, startTimeout))
	hinted := false
	var failing time.Time // since when the service listens but fails its check
	for {
		err := k.accepts(ctx)
		listens := err == nil
		age := time.Since(rec.Began)

		// The check waits for the port, because a script would take CPU time from the starting program.
		if listens || age > min(hintAfter, deadline.Sub(rec.Began)) {
			err = k.check(ctx)
		}

		switch {
		case ctx.Err() != nil || !v.daemon.Alive():
			return false
		case err == nil:
			v.set(v.ready())
			return true
		case listens && failing.IsZero():
			failing = time.Now()
			hinted = true
			v.tail.note("not ready yet: " + err.Error())
			if patience := v.patienceWithErrors(ctx, k); maximum == 0 || patience == 0 {
				deadline = failing.Add(patience)
			}
		case !hinted && age > hintAfter:
			hinted = true
			v.tail.note("not ready yet: " + err.Error())
		}

		pause := min(max(age/50, 2*time.Millisecond), 250*time.Millisecond)
		if listens {
			pause = retryPause(time.Since(failing))
		}

		switch left := time.Until(deadline); {
		case left > 0:
			pause = min(pause, left)
		case failing.IsZero():
			v.restate(v.unready(i18n.Errorf("not ready after %v: %w", cmp.Or(maximum, startTimeout), err)))
		default:
			v.restate(v.unready(err))
		}

		if retry.Sleep(ctx, pause) != nil {
			return false
		}
	}
}

// errorGracePeriod returns how long a service that listens may fail its check and still count as starting. It sends its
// own request, because the script of a check does not reveal the HTTP status.
func (v *service) patienceWithErrors(ctx context.Context, k *checker) time.Duration {
	want, _ := v.current()
	hosts := strings.Fields(strings.NewReplacer(",", " ", "*", " ").Replace(want.backend("host")) + " localhost")
	switch a := ask(ctx, k.own, program.Web{Path: cmp.Or(want.backend("health"), "/"), Host: hosts[0]}); {
	case a.status < http.StatusBadRequest:
		return startTimeout
	case isUnavailable(a.status):
		return unavailableTime
	case want.previous != nil: // after a save
		return 0
	}

	return errorTime
}

// recheck checks a service that has been ready. A service that serves while it is unready gets no further request as
// long as it accepts connections, because requests would fill its log, and would fail while a debugger has stopped it.
func (k *checker) recheck(ctx context.Context) error {
	if want, _ := k.v.current(); want.checksOnce() && k.accepts(ctx) == nil {
		return nil
	}
	return k.check(ctx)
}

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
func (spec commandSpec) inLab() bool {
	return slices.Contains(spec.call.Environ, program.LabVariable+"=true")
}

// servesWhileUnready reports whether the service gets requests even while it fails its check, so that the user sees its
// errors. That is the case in a lab, for the user's own program behind a balancer.
func (spec commandSpec) servesWhileUnready() bool {
	return spec.inLab() && spec.backendExport("port") != "" &&
		(spec.image != nil || settings.Value(spec.call.Dir, "source") != "")
}

// backendExport returns the value of a variable that the instance exports for balancers, or "".
func (spec commandSpec) backendExport(name string) string {
	for _, e := range spec.call.View.Exports {
		if e.Name == agent.BackendPrefix+"."+name {
			return e.Value.Text
		}
	}
	return ""
}

// acceptsRequests reports whether a balancer can connect to the service.
func (svc *service) acceptsRequests() bool {
	return (&checker{service: svc}).checkAccepting(context.Background()) == nil
}

// checkAccepting returns an error if a balancer cannot connect to the service. It connects only until it knows the
// socket, because a program at a breakpoint does not empty its listen queue.
func (chk *checker) checkAccepting(ctx context.Context) error {
	switch spec, rec := chk.service.snapshot(); {
	case spec.webSettings() != nil:
		return chk.service.web.currentRoute().err
	case chk.listenAddr.IsValid() && len(listenerInodes(chk.listenAddr)) > 0:
		return nil
	default:
		return chk.checkListening(ctx, exportedPort(&spec.call.View), rec.Foreign)
	}
}

// checksOnce reports whether the check of the recipe is no longer run after its first success.
func (spec commandSpec) checksOnce() bool {
	kind := spec.call.View.Policy.Ready.Kind
	return (kind == model.ReadyHTTP || kind == model.ReadyExec) && spec.servesWhileUnready()
}

// awaitStartupInLab is the variant of awaitStartup for a service that serves while it is unready. It continues until
// the check passes, even after it has reported the service as unready. The pauses grow, because the program logs each
// request.
func (svc *service) awaitStartupInLab(ctx context.Context, chk *checker) bool {
	spec, rec := svc.snapshot()

	timeout := recipeTimeout(spec.call.Dir, lifecycle.Start, 0)
	deadline := rec.Began.Add(cmp.Or(timeout, startTimeout))
	hinted := false
	var failing time.Time // since when the service listens but fails its check
	for {
		err := chk.checkAccepting(ctx)
		listens := err == nil
		age := time.Since(rec.Began)

		// The check waits for the port, because a script would take CPU time from the starting program.
		if listens || age > min(hintAfter, deadline.Sub(rec.Began)) {
			err = chk.check(ctx)
		}

		switch {
		case ctx.Err() != nil || !svc.daemon.Alive():
			return false
		case err == nil:
			svc.setState(svc.readyState())
			return true
		case listens && failing.IsZero():
			failing = time.Now()
			hinted = true
			svc.tail.sendNote("not ready yet: " + err.Error())
			if gracePeriod := svc.errorGracePeriod(ctx, chk); timeout == 0 || gracePeriod == 0 {
				deadline = failing.Add(gracePeriod)
			}
		case !hinted && age > hintAfter:
			hinted = true
			svc.tail.sendNote("not ready yet: " + err.Error())
		}

		pause := min(max(age/50, 2*time.Millisecond), 250*time.Millisecond)
		if listens {
			pause = retryPause(time.Since(failing))
		}

		switch left := time.Until(deadline); {
		case left > 0:
			pause = min(pause, left)
		case failing.IsZero():
			svc.setStateAndReason(svc.unreadyState(i18n.Errorf("not ready after %v: %w",
				cmp.Or(timeout, startTimeout), err)))
		default:
			svc.setStateAndReason(svc.unreadyState(err))
		}

		if retry.Sleep(ctx, pause) != nil {
			return false
		}
	}
}

// errorGracePeriod returns how long a service that listens may fail its check and still count as starting. It sends its
// own request, because the script of a check does not reveal the HTTP status.
func (svc *service) errorGracePeriod(ctx context.Context, chk *checker) time.Duration {
	spec, _ := svc.snapshot()
	hosts := strings.Fields(strings.NewReplacer(",", " ", "*", " ").Replace(spec.backendExport("host")) + " localhost")
	switch resp := requestPage(ctx, chk.listenAddr, program.Web{
		Path: cmp.Or(spec.backendExport("health"), "/"),
		Host: hosts[0],
	}); {
	case resp.status < http.StatusBadRequest:
		return startTimeout
	case isUnavailable(resp.status):
		return unavailableTimeout
	case spec.previous != nil: // after a save
		return 0
	}

	return errorTimeout
}

// recheck checks a service that has been ready. A service that serves while it is unready gets no further request as
// long as it accepts connections, because requests would fill its log, and would fail while a debugger has stopped it.
func (chk *checker) recheck(ctx context.Context) error {
	if spec, _ := chk.service.snapshot(); spec.checksOnce() && chk.checkAccepting(ctx) == nil {
		return nil
	}
	return chk.check(ctx)
}

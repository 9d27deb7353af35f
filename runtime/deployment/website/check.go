package website

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/target"
)

const visitTimeout = 30 * time.Second

// PageError reports that the proxy runs, but gets no page from a service that is ready.
type PageError struct{ Reason i18n.Text }

func (e *PageError) Error() string { return e.Reason.String() }

// Words implements i18n.Worded.
func (e *PageError) Words() i18n.Text { return e.Reason }

// Check returns a *PageError unless the address of each service of a settled application answers. It removes the site
// if all machines run and none of them accepts HTTP requests.
func (k *Keeper) Check(ctx context.Context) error {
	site := k.app.Site()
	if site == nil {
		return nil
	}

	app := k.app.State()
	backends := ingress.Backends(app)

	isAbsent := func(st manager.Status) bool { return st.Machine && st.State != lifecycle.DeployedStarted }
	allMachinesRun := len(app.Statuses) > 0 && !slices.ContainsFunc(app.Statuses, isAbsent)
	if backends == nil && allMachinesRun {
		return k.Remove(ctx)
	}

	if !slices.ContainsFunc(backends, isReady) { // A user has stopped them.
		return nil
	}

	if err := k.repair(ctx); err != nil {
		return err
	}

	current, _ := k.store.read()              // The repair has just written the file.
	settings, _ := ingress.Read(current.Keys) // Only valid keys are stored.

	checked := map[string]bool{}
	for _, b := range backends {
		url := settings.URLOf(b.Service, current.Server)
		if !b.Ready || url == "" || checked[b.Service] {
			continue
		}

		checked[b.Service] = true
		own := slices.DeleteFunc(slices.Clone(backends), func(o ingress.Backend) bool { return o.Service != b.Service })

		failure := k.awaitPage(ctx, site, url, own)
		if ctx.Err() != nil { // An interrupted check says nothing about the page.
			return ctx.Err()
		}

		if failure != "" {
			return &PageError{Reason: failure}
		}
	}

	k.checkEntrance(ctx, site, settings)
	return nil
}

// checkEntrance warns if visitors may not reach the proxy of a cluster, once for each rollout.
func (k *Keeper) checkEntrance(ctx context.Context, site ingress.Site, settings ingress.Settings) {
	inCluster, hasEntrance := site.(ingress.ClusterSite)
	rollout := int64(k.app.State().Rollout.ID)
	if !hasEntrance || k.checkedEntrance.Swap(rollout) == rollout {
		return
	}

	for _, warning := range inCluster.CheckEntrance(ctx, settings) {
		k.progress(i18n.Textf("warning: %s", warning))
	}
}

// IsHanging reports whether a visitor of one of the application's addresses gets no response within visitTimeout.
func (k *Keeper) IsHanging(ctx context.Context) bool {
	site := k.app.Site()
	if site == nil {
		return false
	}

	current, _ := k.store.read()              // A repair reports the error.
	settings, _ := ingress.Read(current.Keys) // Only valid keys are stored.

	return slices.ContainsFunc(k.backends(), func(b ingress.Backend) bool {
		url := settings.URLOf(b.Service, current.Server)
		if !b.Ready || url == "" {
			return false
		}

		ctx, cancel := context.WithTimeout(ctx, visitTimeout)
		defer cancel()

		_, err := site.Visit(ctx, url)
		return errors.Is(err, context.DeadlineExceeded)
	})
}

func isReady(b ingress.Backend) bool { return b.Ready }

// awaitPage requests a URL through the proxy until one of the backends of its service answers, or until visitTimeout
// has passed. It returns why the page does not work, or "" if it does.
func (k *Keeper) awaitPage(ctx context.Context, site ingress.Site, url string, backends []ingress.Backend) i18n.Text {
	ctx, cancel := context.WithTimeout(ctx, visitTimeout)
	defer cancel()

	isWeb := backends[0].Service == upstream.Web

	for {
		status, err := site.Visit(ctx, url)
		if status == http.StatusBadRequest && isWeb {
			if servesLocalhost(ctx, backends) {
				return i18n.Textf("%s does not serve: the program runs, but refuses that name with 400; allow it, "+
					"as Django does in ALLOWED_HOSTS, and deploy again", url)
			}

			k.progress(i18n.Textf("warning: %s answers with 400; the program may have to allow that name, as Django does "+
				"in ALLOWED_HOSTS", url))
		}

		isGatewayError := status >= http.StatusBadGateway && status <= http.StatusGatewayTimeout
		if err == nil && !isGatewayError {
			if isWeb {
				k.warnOfMissingPage(ctx, site, url)
			}

			return ""
		}

		hasTimedOut := retry.Sleep(ctx, time.Second/2) != nil
		if hasTimedOut && !isWeb {
			return i18n.Textf("%s does not serve: the proxy gets no page by HTTP from port %d of %s; if that is the wrong "+
				"one, write SERVICE:PORT into its route", url, backends[0].Address.Port(), backends[0].Machine)
		} else if hasTimedOut {
			return i18n.Textf("%s does not serve: the proxy gets no page by HTTP from port %d of %s; if that is the wrong "+
				"one, write web = MACHINE:PORT into the environment",
				url, backends[0].Address.Port(), backends[0].Machine)
		}
	}
}

// warnOfMissingPage reports the result of missingPageWarning, once for each rollout.
func (k *Keeper) warnOfMissingPage(ctx context.Context, site ingress.Site, siteURL string) {
	rollout := int64(k.app.State().Rollout.ID)
	if k.checkedRollout.Swap(rollout) == rollout {
		return
	}

	checkPath := target.ServerSettings(k.store.Target)[targetkeys.WebCheck]
	if warning := missingPageWarning(ctx, site, siteURL, checkPath); warning != "" {
		k.progress(warning)
	}
}

// missingPageWarning returns a warning if the page of web.check does not exist, and "" otherwise. A broken release
// would pass that check.
func missingPageWarning(ctx context.Context, site ingress.Site, siteURL, checkPath string) i18n.Text {
	if checkPath == "" {
		return ""
	}

	status, err := site.Visit(ctx, strings.TrimSuffix(siteURL, "/")+checkPath)
	if err != nil || status != http.StatusNotFound {
		return ""
	}

	return i18n.Textf("warning: the page %s answers with 404, so checking it cannot show whether a release works; "+
		"set web.check in the environment file to a page that users visit", checkPath)
}

// servesLocalhost reports whether a ready program accepts a request for one of the host names that it has in a lab.
func servesLocalhost(ctx context.Context, backends []ingress.Backend) bool {
	ready := slices.IndexFunc(backends, isReady)
	if ready < 0 {
		return false
	}

	acceptsHost := func(name string) bool {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+backends[ready].Address.String(), nil)
		if err != nil {
			return false
		}
		request.Host = name

		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			return false
		}
		if err := response.Body.Close(); err != nil {
			return false
		}

		return response.StatusCode != http.StatusBadRequest
	}

	return slices.ContainsFunc([]string{"localhost", "127.0.0.1", "0.0.0.0"}, acceptsHost)
}

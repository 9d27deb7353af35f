package deployment

import (
	"context"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/target"
)

const (
	siteCheckPause = time.Minute
	siteRetryPause = 15 * time.Minute // Let's Encrypt allows five failures an hour
	visitTimeout   = 30 * time.Second
)

// siteState is what a manager has for an application in the proxy of one server.
type siteState struct {
	changing sync.Mutex // held while the site and its record change
	router   ingress.Router

	checkedRollout atomic.Int64 // see warnOfMissingPage
}

// site returns the part of the application in the proxy; nil if it is not on one server.
func (s *Running) site() ingress.Site {
	if proxy := s.Current().proxyOf(s.provider); proxy != nil {
		return proxy.Site(s.Name)
	}
	return nil
}

func (s *Running) backends() []ingress.Backend {
	app, _ := s.manager.App(s.Name)
	return ingress.Backends(app)
}

// applySite gives the proxy the settings of a plan, before any step, so that a refused certificate changes nothing.
func (s *Running) applySite(ctx context.Context, c Plan) error {
	if !c.setsSite {
		return nil
	}

	s.proxy.changing.Lock()
	defer s.proxy.changing.Unlock()

	return s.serve(ctx, s.Current().siteKeys())
}

// serve sets up the site. The caller holds siteState.changing.
func (s *Running) serve(ctx context.Context, keys map[string]string) error {
	with, err := ingress.Read(keys)
	if err == nil {
		err = s.site().Serve(ctx, with)
	}

	if err == nil {
		server := s.Current().serverName()
		err = jsonfile.Write(s.Current().servedFile(), served{servedFormat, keys, with.URL(server), server})
	}

	if err != nil {
		return err
	}

	s.proxy.router.Forget() // the proxy may be a new one
	return s.proxy.router.Update(ctx, s.site(), s.backends)
}

// restoreSite sets up the site again as it was served, with the present files of the user's certificate.
func (s *Running) restoreSite(ctx context.Context) error {
	s.proxy.changing.Lock()
	defer s.proxy.changing.Unlock()

	was, err := s.Current().served()
	if err != nil || s.backends() == nil {
		return err
	}

	if was.Version == 0 { // the manager was restored on another server
		was.Keys = s.Current().siteKeys()
	}

	return s.serve(ctx, was.Keys)
}

// removeSite takes the application out of the proxy.
func (s *Running) removeSite(ctx context.Context) error {
	s.proxy.changing.Lock()
	defer s.proxy.changing.Unlock()

	if s.site() == nil || s.Current().siteURL() == "" {
		return nil
	}

	if err := s.site().Remove(ctx); err != nil {
		return err
	}

	return os.Remove(s.Current().servedFile())
}

// checkSite returns an error unless the address of an application that has settled serves.
func (s *Running) checkSite(ctx context.Context) error {
	if s.site() == nil {
		return nil
	}

	backends := s.backends()
	statuses := s.Statuses()
	isAbsent := func(st manager.Status) bool { return st.Machine && st.State != lifecycle.DeployedStarted }
	if backends == nil && len(statuses) > 0 && !slices.ContainsFunc(statuses, isAbsent) {
		return s.removeSite(ctx)
	} else if !slices.ContainsFunc(backends, func(b ingress.Backend) bool { return b.Ready }) { // a user has stopped them
		return nil
	}

	if err := s.restoreSite(ctx); err != nil {
		return err
	}

	was, _ := s.Current().served() // it was just written
	ctx, cancel := context.WithTimeout(ctx, visitTimeout)
	defer cancel()

	for {
		status, err := s.site().Visit(ctx, was.URL)
		if status == http.StatusBadRequest && servesLocalhost(ctx, backends) {
			return i18n.Errorf("%s does not serve: the program runs, but refuses that name with 400; allow it, as "+
				"Django does in ALLOWED_HOSTS, and push again", was.URL)
		} else if status == http.StatusBadRequest {
			s.progress(i18n.Textf("warning: %s answers with 400; the program may have to allow that name, as Django does "+
				"in ALLOWED_HOSTS", was.URL))
		}

		if err == nil && (status < http.StatusBadGateway || status > http.StatusGatewayTimeout) {
			s.warnOfMissingPage(ctx, was.URL)
			return nil
		} else if target.Pause(ctx, time.Second/2) != nil {
			return i18n.Errorf("%s does not serve: the proxy gets no page by HTTP from port %d of %s; if that is the wrong "+
				"one, write web = MACHINE:PORT into the environment",
				was.URL, backends[0].Address.Port(), backends[0].Machine)
		}
	}
}

// warnOfMissingPage reports a missingPageWarning, once for each rollout.
func (s *Running) warnOfMissingPage(ctx context.Context, siteURL string) {
	rollout := int64(s.Present().Rollout.ID)
	if s.proxy.checkedRollout.Swap(rollout) == rollout {
		return
	}

	checkPath := target.ServerSettings(s.Current().Target)[targetkeys.WebCheck]
	if warning := missingPageWarning(ctx, s.site(), siteURL, checkPath); warning != "" {
		s.progress(warning)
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
		"set web.check in the file of the environment to a page that visitors use", checkPath)
}

// servesLocalhost reports whether a ready program accepts a request with a name that it has in a lab.
func servesLocalhost(ctx context.Context, backends []ingress.Backend) bool {
	at := slices.IndexFunc(backends, func(b ingress.Backend) bool { return b.Ready })
	return at >= 0 && slices.ContainsFunc([]string{"localhost", "127.0.0.1", "0.0.0.0"}, func(name string) bool {
		q, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+backends[at].Address.String(), nil)
		if err != nil {
			return false
		}

		q.Host = name
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(q)
		return err == nil && response.Body.Close() == nil && response.StatusCode != http.StatusBadRequest
	})
}

// watchSite starts to keep the site and its routes, until the application or the manager ends.
func (s *Running) watchSite() {
	if s.site() == nil {
		return
	}

	for _, keep := range []func(*Running, context.Context) time.Duration{(*Running).keepSite, (*Running).keepRoutes} {
		s.watchers.Go(func() {
			ctx, cancel := s.untilEnd(context.Background())
			defer cancel()
			for pause := time.Duration(0); ctx.Err() == nil && target.Pause(ctx, pause) == nil; {
				pause = keep(tracked{s}.now(), ctx)
			}
		})
	}
}

// keepSite repairs the site, and returns when to do that again.
func (s *Running) keepSite(ctx context.Context) time.Duration {
	if err := s.restoreSite(ctx); err != nil && ctx.Err() == nil {
		s.log.Warn("keep the site in the proxy", "error", err)
		s.progress(i18n.FromError(err))
		return siteRetryPause
	}
	return siteCheckPause
}

// keepRoutes updates the routes, then waits a moment for a change. It returns when to do that again.
func (s *Running) keepRoutes(ctx context.Context) time.Duration {
	seen, _ := s.manager.App(s.Name)

	if s.Current().siteURL() != "" {
		if err := s.proxy.router.Update(ctx, s.site(), s.backends); err != nil {
			s.log.Warn("update the routes of the proxy", "error", err)
			return pollEvery
		}
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	_ = s.manager.Wait(ctx, s.Name, func(now api.App) bool { return now.Version != seen.Version }) // time counts too
	return time.Second / 50
}

// beforeStop returns what lets the requests of the proxy end before a stop; nil without a proxy. It waits until managed
// is closed, because the requests of an earlier process continue while the manager opens.
func (s *Running) beforeStop(managed <-chan struct{}) func(ctx context.Context, app, path string) {
	if s.site() == nil {
		return nil
	}

	return func(ctx context.Context, app, path string) {
		select {
		case <-managed:
		case <-ctx.Done():
			return
		}

		of := s.about(app)
		if err := of.proxy.router.Withdraw(ctx, of.site(), of.backends, path); err != nil {
			s.log.Warn("take an instance out of the proxy", "instance", path, "error", err)
		}
	}
}

package workflow

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// This file checks the home page after an update on this computer. A service without a health check counts as running
// as soon as its program does, even if every page is an error.

// Pages gives access to the pages of an application on this computer.
type Pages interface {
	// Request sends a GET request, and returns the status of the response. It does not follow redirects.
	Request(ctx context.Context, url string) (status int, err error)
	// CheckAdvice says how to check another page than the home page. It returns "" if the application already does.
	CheckAdvice() i18n.Text
}

const (
	pageInterval = 100 * time.Millisecond
	// errorGrace is how long a program that has just started may answer with server errors.
	errorGrace = 4 * time.Second
	// silenceGrace is how long the check waits for any answer.
	silenceGrace = 10 * time.Second

	trafficWindow = 2 * time.Second
	// minErrors is how many requests must fail within trafficWindow before that counts as more than chance.
	minErrors = 3
)

// pageState is the state of the home page of an application.
type pageState int

const (
	pageUnchecked pageState = iota
	pageWorks
	pageMissing // the application has no home page
	pageFails   // it is a server error
	pageSilent  // there is no answer, or a proxy says that it gets none
)

// answers reports whether the application has answered without a server error.
func (s pageState) answers() bool { return s == pageWorks || s == pageMissing }

// pageCheck is the check that a submitted release still needs.
type pageCheck struct {
	release int
	before  pageState
	// rollsBack is set for a lab. The manager of an environment knows from the release whether to roll it back.
	rollsBack bool
}

// localPage returns the address of the home page if it is on this computer, and otherwise "".
func localPage(st api.Status) string {
	address, err := url.Parse(st.Endpoint)
	if err != nil || address.Scheme != "http" || st.Recipes == api.Simulated {
		return ""
	}

	host, err := netip.ParseAddr(address.Hostname())
	if err != nil || !host.IsLoopback() {
		return ""
	}

	return st.Endpoint
}

// pageBefore returns the state of the home page before a plan, or pageUnchecked if the plan needs no check. During live
// reload, the user is looking at the page anyway.
func (w *Workflow) pageBefore(ctx context.Context, q Request, p api.Plan) pageState {
	if w.Pages == nil || p.New || p.Doable == 0 || q.Live || q.DryRun {
		return pageUnchecked
	}

	st, err := w.Client.Status(ctx)
	if err != nil || localPage(st) == "" {
		return pageUnchecked
	}

	state, _ := w.requestPage(ctx, st.Endpoint)
	return state
}

func (w *Workflow) requestPage(ctx context.Context, page string) (state pageState, status int) {
	status, err := w.Pages.Request(ctx, page)

	switch {
	case err != nil, status >= http.StatusBadGateway && status <= http.StatusGatewayTimeout:
		return pageSilent, status
	case status >= http.StatusInternalServerError:
		return pageFails, status
	case status == http.StatusNotFound:
		return pageMissing, status
	}

	return pageWorks, status
}

// awaitPage requests a page until it works, or until its grace period is over.
func (w *Workflow) awaitPage(ctx context.Context, page string) (state pageState, status int) {
	began := time.Now()
	lastSilence := began

	retry.Poll(ctx, pageInterval, func() bool {
		state, status = w.requestPage(ctx, page)
		if state == pageSilent {
			lastSilence = time.Now()
			return time.Since(began) >= silenceGrace
		}

		return state.answers() || time.Since(lastSilence) >= errorGrace
	})

	return state, status
}

// checkPage adds the state of the home page to the outcome of a successful update. Only a page that worked before can
// fail the update, because some applications have no home page.
func (w *Workflow) checkPage(ctx context.Context, o *Outcome) error {
	check := w.pendingCheck.Load()
	page := localPage(o.Status)
	if check == nil || check.release != o.Release || check.before == pageUnchecked || page == "" || !o.Succeeded() {
		return nil
	}

	var state pageState
	var status int
	if check.before.answers() {
		state, status = w.awaitPage(ctx, page)
	} else {
		state, status = w.requestPage(ctx, page)
	}

	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case state == pageFails && check.before.answers():
		o.Result = PageFails
		o.Reason = i18n.Textf("%s answers with status %d. It worked before the update.", page, status)
	case state == pageFails:
		o.Warning = i18n.Textf("%s answers with status %d.", page, status)
	case state == pageSilent && check.before.answers():
		o.Warning = i18n.Textf("%s does not answer yet. It did before the update.", page)
	case state == pageMissing:
		return w.checkTraffic(ctx, o)
	}

	return nil
}

// reportFailure tells the manager that the pages of a release fail, so that it never counts as good. It reports whether
// a rollback has begun.
func (w *Workflow) reportFailure(ctx context.Context, o Outcome) (rollsBack bool, err error) {
	report := api.FailureReport{Release: o.Release, Reason: o.Reason, RollBack: w.pendingCheck.Load().rollsBack}

	response, err := client.Get(ctx, w.Client, api.PostFailure, report)
	if errors.Is(err, api.ErrOldManager) || errors.Is(err, api.ErrReplaced) {
		return false, nil
	}

	return response.RollsBack, err
}

// checkTraffic is the check of an application that has neither a home page nor a health check. It fails the update if
// most of the requests that load balancers pass on are errors, and otherwise warns that little was checked.
func (w *Workflow) checkTraffic(ctx context.Context, o *Outcome) error {
	advice := w.Pages.CheckAdvice()
	if advice == "" {
		return nil
	}

	seen := w.observeTraffic(ctx)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()

	case seen.Errors >= minErrors && seen.Errors*2 > seen.Requests:
		o.Result = PageFails
		o.Reason = i18n.Textf("%d of the %d requests since the update got a server error.", seen.Errors, seen.Requests)
		o.Warning = advice

	default:
		o.Warning = i18n.Join(" ", "The check of / only got status 404, so it may miss a broken version.", advice)
	}

	return nil
}

// observeTraffic returns the requests that load balancers pass on during trafficWindow. It returns no requests if the
// application has no balancer, or if the manager cannot count them.
func (w *Workflow) observeTraffic(ctx context.Context) api.Traffic {
	read := func() *api.Traffic {
		usage, _ := w.Client.Usage(ctx) // it is empty after an error
		return usage.Sum(slices.Collect(maps.Keys(usage))...).Traffic
	}

	first := read()
	if first == nil || retry.Sleep(ctx, trafficWindow) != nil {
		return api.Traffic{}
	}

	last := read()
	if last == nil {
		return api.Traffic{}
	}

	return api.Traffic{Requests: last.Requests - first.Requests, Errors: last.Errors - first.Errors}
}

package workflow

import (
	"context"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
)

// This file checks the home page after an update on this computer. A service without a health check counts as running
// as soon as its program does, even if every page is an error.

// PageRequester sends a GET request, and returns the status of the response. It does not follow redirects.
type PageRequester func(ctx context.Context, url string) (status int, err error)

const (
	pageInterval = 100 * time.Millisecond
	// errorGrace is how long a program that has just started may answer with server errors.
	errorGrace = 4 * time.Second
	// silenceGrace is how long the check waits for any answer.
	silenceGrace = 10 * time.Second
)

// pageState is the state of the home page of an application.
type pageState int

const (
	pageUnchecked pageState = iota
	pageWorks
	pageFails  // it is a server error
	pageSilent // there is no answer, or a proxy says that it gets none
)

// pageCheck is the check that a submitted release still needs.
type pageCheck struct {
	release int
	before  pageState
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
	if w.RequestPage == nil || p.New || p.Doable == 0 || q.Live || q.DryRun {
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
	status, err := w.RequestPage(ctx, page)

	switch {
	case err != nil, status >= http.StatusBadGateway && status <= http.StatusGatewayTimeout:
		return pageSilent, status
	case status >= http.StatusInternalServerError:
		return pageFails, status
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

		return state == pageWorks || time.Since(lastSilence) >= errorGrace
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
	if check.before == pageWorks {
		state, status = w.awaitPage(ctx, page)
	} else {
		state, status = w.requestPage(ctx, page)
	}

	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case state == pageFails && check.before == pageWorks:
		o.Result = PageFails
		o.Reason = i18n.Textf("%s answers with status %d. It worked before the update.", page, status)
	case state == pageFails:
		o.Warning = i18n.Textf("%s answers with status %d.", page, status)
	case state == pageSilent && check.before == pageWorks:
		o.Warning = i18n.Textf("%s does not answer yet. It did before the update.", page)
	}

	return nil
}

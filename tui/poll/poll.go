// Package poll measures what the visitors of a web address notice.
package poll

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

const (
	shortestPeriod = 200 * time.Millisecond
	// requestTimeout is longer than the time that the balancers of the catalogue need to try a dead backend twice.
	requestTimeout = 5 * time.Second
)

// Result summarizes a series of requests.
type Result struct {
	Requests, Failed int
	// Late is the number of failed requests that got no response in time.
	Late int
	// Outage is the time from the first failed request to the last failed request.
	Outage time.Duration
	// Lasting reports whether the last request failed.
	Lasting bool
	// Slowest is the duration of the slowest successful request.
	Slowest time.Duration
}

// Get sends one request and returns an error if it fails. A missing or forbidden page counts as a failure, because
// visitors see nothing. Redirects are not followed.
func Get(ctx context.Context, url string) error {
	return get(ctx, url, "", func(response *http.Response) error {
		_, err := io.Copy(io.Discard, response.Body)
		return err
	})
}

// get sends one request on a new connection and passes the response to read, unless its status is an error.
func get(ctx context.Context, url, language string, read func(*http.Response) error) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}

	if language != "" {
		request.Header.Set("Accept-Language", language)
	}

	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if response.StatusCode >= http.StatusBadRequest {
		return statusError{response.StatusCode, response.Status}
	}

	return read(response)
}

// Measure calls get at a fixed rate for the duration d, and waits for all calls to return. usualLatency is how long one
// request normally takes. It limits the rate, because overloading a program with a single worker would look like an
// outage.
func Measure(ctx context.Context, d, usualLatency time.Duration, get func() error) (r Result) {
	period := min(d, max(shortestPeriod, 3*usualLatency))
	responses := make([]struct {
		took time.Duration
		err  error
	}, d/period)

	var pending sync.WaitGroup
	for ; r.Requests < len(responses) && ctx.Err() == nil; r.Requests++ {
		a := &responses[r.Requests]
		start := time.Now()
		pending.Go(func() {
			a.err = get()
			a.took = time.Since(start)
		})
		time.Sleep(period)
	}

	pending.Wait()
	firstFailure := 0
	for k, a := range responses[:r.Requests] {
		r.Lasting = a.err != nil
		if !r.Lasting {
			r.Slowest = max(r.Slowest, a.took)
			continue
		}

		if errors.Is(a.err, context.DeadlineExceeded) {
			r.Late++
		}

		r.Failed++
		if r.Failed == 1 {
			firstFailure = k
		}

		r.Outage = time.Duration(k-firstFailure+1) * period
	}

	return r
}

// Words describes the result.
func (r Result) Words() i18n.Text {
	switch {
	case r.Late > 0 && r.Late == r.Failed && !r.Lasting && r.Outage > requestTimeout:
		return i18n.Textf("%d of %d requests had no answer within %.0f s, and the page recovered after %.0f s",
			r.Late, r.Requests, requestTimeout.Seconds(), (r.Outage + requestTimeout).Seconds())
	case r.Late > 0 && r.Late == r.Failed:
		return i18n.Textf("%d of %d requests had no answer within %.0f s", r.Late, r.Requests, requestTimeout.Seconds())
	case r.Lasting:
		return i18n.Textf("%d of %d requests failed, and the page did not recover", r.Failed, r.Requests)
	case r.Failed > 0:
		return i18n.Textf("%d of %d requests failed, over %.1f s", r.Failed, r.Requests, r.Outage.Seconds())
	}

	return i18n.Textf("none of %d requests failed; the slowest took %.1f s", r.Requests, r.Slowest.Seconds())
}

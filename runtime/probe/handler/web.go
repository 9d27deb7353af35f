package handler

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/roboconf/workbench/runtime/probe"
)

// maxResponseSize limits the response of a server, in bytes.
const maxResponseSize = 4 << 20

var errTooLong = fmt.Errorf("the answer has more than %d MiB", maxResponseSize>>20)

// response is the response of a web server.
type response struct {
	status int
	body   string
	took   time.Duration
}

// fetch requests a URL and reads the whole response.
func fetch(ctx context.Context, c *http.Client, url string) (a response, err error) {
	begun := time.Now()

	got, err := sendGet(ctx, c, url, "application/json, text/plain;q=0.9, */*;q=0.1")
	if err != nil {
		return a, err
	}
	defer got.Body.Close()

	body, err := readLimited(got.Body)
	return response{got.StatusCode, body, time.Since(begun)}, err
}

// sendGet requests a URL. The caller must close the body.
func sendGet(ctx context.Context, c *http.Client, url, accept string) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}

	r.Header.Set("Accept", accept)
	got, err := c.Do(r)
	return got, withoutLocalPort(err)
}

// readLimited reads a text of at most maxResponseSize bytes.
func readLimited(r io.Reader) (string, error) {
	text, err := io.ReadAll(io.LimitReader(r, maxResponseSize+1))
	if err == nil && len(text) > maxResponseSize {
		err = errTooLong
	}
	return string(text), withoutLocalPort(err)
}

// newHTTPClient returns a client that keeps no connection open between two checks.
func newHTTPClient(insecure bool) *http.Client {
	return &http.Client{Transport: &http.Transport{
		Proxy:             http.ProxyFromEnvironment,
		DisableKeepAlives: true,
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: insecure},
	}}
}

// newRESTCheck returns a Func that requests a URL, and measures a value of the response, its status, or its duration
// (AU-6).
func newRESTCheck(c *probe.Check, instance *Instance) Func {
	web := newHTTPClient(c.Insecure)
	if instance.Direct {
		web.Transport = &http.Transport{DisableKeepAlives: true}
	}

	if instance.Direct || expectsRedirection(c) {
		web.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}

	return func(ctx context.Context) ([]probe.Measurement, error) {
		a, err := fetch(ctx, web, c.Source)
		if errors.Is(err, errTooLong) && c.Numeric() {
			err = nil // the server has answered, and its text is not needed
		}

		failed := a.status >= http.StatusBadRequest
		switch {
		case err != nil && c.Name == "status" && ctx.Err() == nil:
			return singleResult(probe.Number("", 0), err.Error())
		case err != nil:
			return nil, err
		case c.Name == "status":
			return singleResult(probe.Number("", float64(a.status)), a.body)
		case c.Name == "latency_ms" && (!failed || c.AcceptsTooLow()): // errors are often fast
			return singleResult(probe.Number("", float64(a.took.Milliseconds())), a.body)
		case failed && !c.ComparesText():
			return nil, fmt.Errorf("the server answers %d", a.status)
		case c.Name == "body":
			return singleResult(probe.Text("", a.body), a.body)
		}

		value, err := findValue(a.body, c.Name)
		if err != nil && failed {
			err = fmt.Errorf("%w; its status is %d", err, a.status)
		}

		if err != nil {
			return nil, err
		}

		return singleResult(probe.Text("", value), a.body)
	}
}

// expectsRedirection reports whether a check compares the status with that of a redirection (PRB-21).
func expectsRedirection(c *probe.Check) bool {
	status, _ := c.Threshold()
	return c.Name == "status" && status >= http.StatusMultipleChoices && status <= http.StatusPermanentRedirect
}

// Package azuretest is a fake of one subscription of Microsoft Azure.
//
// It serves Resource Manager, the login service, the price list and the storage of boot diagnostics. Names, states,
// references and refusals follow Azure's documentation. A handler in the same process reaches it through [Cloud.Do],
// and another program through [Cloud.Serve].
package azuretest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// These constants identify the only account.
const (
	Subscription = "00000000-0000-0000-0000-000000000001"
	Tenant       = "tenant"
	accessToken  = "token"
)

// The hosts of the services.
const (
	LoginHost   = "login.microsoftonline.com"
	managerHost = "management.azure.com"
	priceHost   = "prices.azure.com"
	blobHost    = "diagnostics.blob.core.windows.net"
)

// Cloud is the subscription. Set its fields before the first request, or between requests.
type Cloud struct {
	// Hypervisor runs the virtual machines; with nil they are only records.
	Hypervisor cloudtest.Hypervisor
	// OnlyGroup limits the permissions of the account to one resource group.
	OnlyGroup string
	// Unregistered is the namespace of a service that the subscription may not use yet.
	Unregistered string
	// Cores is the CPU quota of each location.
	Cores int

	mu          sync.Mutex
	now         time.Time
	realTime    time.Time            // time of the last request, if the clock advances automatically
	resources   map[string]*resource // by id in lower case
	removed     []*resource
	serial      int
	interceptor Interceptor
	changes     []string
	actions     map[string]bool
	booting     sync.WaitGroup
	failures    []error // errors from the hypervisor
}

// Interceptor answers a request instead of the service. If it returns two nils, the request goes through.
type Interceptor func(*http.Request) (*http.Response, error)

// New returns an empty subscription. Its clock only advances through [Cloud.Wait].
func New() *Cloud {
	return &Cloud{
		Cores:     20,
		now:       time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
		resources: map[string]*resource{},
		actions:   map[string]bool{},
	}
}

// Do answers a request of the SDK, as its policy.Transporter. No request leaves the process.
func (c *Cloud) Do(r *http.Request) (*http.Response, error) {
	if err := r.Context().Err(); err != nil {
		return nil, err
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	c.finishDueOperations()

	if c.interceptor != nil {
		if answer, err := c.interceptor(r); answer != nil || err != nil {
			return answer, err
		}
	}

	switch r.URL.Hostname() {
	case LoginHost:
		return serveLogin(r), nil
	case managerHost:
		return c.serveResourceManager(r), nil
	case priceHost:
		return servePrices(r), nil
	case blobHost:
		return c.serveSerialLog(r), nil
	}

	return nil, fmt.Errorf("%s is no service of the fake", r.URL.Host)
}

// Intercept installs an interceptor until undo is called.
func (c *Cloud) Intercept(interceptor Interceptor) (undo func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.interceptor = interceptor
	return func() { c.Intercept(nil) }
}

// Wait advances the clock.
func (c *Cloud) Wait(d time.Duration) {
	c.booting.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
	c.finishDueOperations()
}

// Options returns options for target.Converge that advance the clock instead of sleeping.
func (c *Cloud) Options() target.Options {
	return target.Options{
		Now: func() time.Time {
			c.mu.Lock()
			defer c.mu.Unlock()
			return c.now
		},
		Pause: func(ctx context.Context, d time.Duration) error {
			c.Wait(d)
			return ctx.Err()
		},
		Chance: func() float64 { return 0 },
	}
}

// Changes returns the method and the path of each modifying request so far.
func (c *Cloud) Changes() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.changes)
}

// Actions returns the sorted permissions that the requests so far needed, with the names that roles use.
func (c *Cloud) Actions() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Keys(c.actions))
}

// Refusal returns an error as Resource Manager sends it. headers are pairs of names and values.
func Refusal(r *http.Request, status int, code, message string, headers ...string) *http.Response {
	a := respond(r, status, object{"error": object{"code": code, "message": message}})
	for pair := range slices.Chunk(headers, 2) {
		a.Header.Set(pair[0], pair[1])
	}
	return a
}

// object is a JSON object.
type object = map[string]any

// respond builds a response. A []byte body is sent unchanged, and any other body as JSON.
func respond(r *http.Request, status int, body any) *http.Response {
	w := httptest.NewRecorder()
	w.Header().Set("X-Ms-Request-Id", "request-1")
	w.WriteHeader(status)

	if data, raw := body.([]byte); raw {
		w.Body.Write(data)
	} else if body != nil {
		w.Body.Write(marshal(body))
	}

	a := w.Result()
	a.Request = r
	return a
}

func marshal(v any) []byte {
	data, err := json.Marshal(v)
	if err != nil {
		panic(err) // all values are plain data
	}
	return data
}

// serveLogin answers requests to Microsoft Entra. It accepts every secret.
func serveLogin(r *http.Request) *http.Response {
	if strings.HasSuffix(r.URL.Path, "/token") {
		return respond(r, http.StatusOK, object{
			"token_type":   "Bearer",
			"expires_in":   3600,
			"access_token": accessToken,
		})
	}

	base := "https://" + LoginHost + "/" + Tenant
	return respond(r, http.StatusOK, object{
		"token_endpoint": base + "/oauth2/v2.0/token", "authorization_endpoint": base + "/oauth2/v2.0/authorize",
		"issuer": base + "/v2.0",
	})
}

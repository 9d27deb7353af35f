// Package openstacktest provides an OpenStack cloud in memory for tests.
//
// It implements the parts of Keystone, Nova, Neutron, Cinder, Glance and Swift that the handler uses, at one address of
// this host. It refuses the paths, fields and tokens that the real services refuse. Its clock is the number of
// requests, so that tests need no waiting.
package openstacktest

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// Cloud is an OpenStack cloud with one project.
type Cloud struct {
	URL string // the URL of the identity service
	// Hypervisor runs the servers. Without it, nothing runs. It must be set before the first request.
	Hypervisor cloudtest.Hypervisor

	t       testing.TB
	mux     *http.ServeMux
	server  *httptest.Server
	booting sync.WaitGroup

	mu             sync.Mutex
	clock          int
	events         []event
	tokens         map[string]int // how often each was used
	tokenUses      int            // a token expires after this many uses; 0 for never
	refuse         func(*http.Request) *Refusal
	quota          int
	repeatCreation bool
	unfiltered     bool
	noRouting      bool
	limits         map[string]int
	rights         map[string]bool
	networks       map[string]*Net
	routers        map[string]*router
	groups         map[string]*group
	servers        map[string]*Server
	floating       map[string]*address
	volumes        map[string]*volume
	containers     map[string]bool // object storage containers
}

// event is a scheduled change.
type event struct {
	at int
	do func()
}

// Refusal is an error that a service returns instead of a response.
type Refusal struct {
	Status int
	Kind   string // the name of the object in the response, such as "forbidden"; "" for a proxy's page
	Type   string // the error type of Neutron
	Text   string
	Header map[string]string
}

// The values that exist in each cloud.
const (
	Project    = "demo"
	User       = "admin"
	Password   = "secret-of-the-account"
	Credential = "0123456789abcdef"
	Region     = "RegionOne"
	Image      = "Debian-12"
	Flavor     = "small"
	Network    = "11111111-0000-4000-8000-000000000001"
	Pool       = "public"
	KeyPair    = "my-key"
	Group      = "apart"
	ProjectID  = "6f70656e737461636b20342065766572"
	operatorID = "6f70657261746f72206f6620636c6f75"
	poolID     = "11111111-0000-4000-8000-000000000002"
	groupID    = "33333333-0000-4000-8000-000000000001"
)

// Start starts a cloud, which stops when the test is over.
func Start(t testing.TB) *Cloud {
	c := &Cloud{
		t:          t,
		mux:        http.NewServeMux(),
		tokens:     map[string]int{},
		quota:      50,
		servers:    map[string]*Server{},
		floating:   map[string]*address{},
		volumes:    map[string]*volume{},
		containers: map[string]bool{},
		limits:     map[string]int{},
		rights:     map[string]bool{},
		networks:   map[string]*Net{},
		routers:    map[string]*router{},
		groups:     map[string]*group{},
	}

	c.serveIdentity()
	c.serveCompute()
	c.serveCatalog()
	c.serveNetworks()
	c.serveGroups()
	c.serveAddresses()
	c.serveStorage()
	c.server = httptest.NewServer(c)
	c.URL = c.server.URL + "/identity/v3"
	t.Cleanup(c.booting.Wait)
	t.Cleanup(c.server.Close)

	return c
}

// Refuse installs a function that is called for each request. It returns the refusal for that request, or nil to let it
// through.
func (c *Cloud) Refuse(with func(*http.Request) *Refusal) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.refuse = with
}

// Left names everything in the project that its clients have created.
func (c *Cloud) Left() []string {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.tick()
	var all []string
	for _, s := range c.servers {
		all = append(all, "server "+s.Name)
	}

	for _, a := range c.floating {
		all = append(all, "address "+a.IP)
	}

	for _, v := range c.volumes {
		all = append(all, "volume "+v.Name)
	}

	add := func(kind string, r resource) {
		if !r.preexisting {
			all = append(all, kind+" "+r.Name)
		}
	}

	for _, n := range c.networks {
		add("network", n.resource)
	}

	for _, r := range c.routers {
		add("router", r.resource)
	}

	for _, g := range c.groups {
		add("group", g.resource)
	}

	slices.Sort(all)
	return all
}

// Rights returns the sorted policies that requests were checked against since the last call of Rights.
func (c *Cloud) Rights() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer clear(c.rights)
	return slices.Sorted(maps.Keys(c.rights))
}

// tick advances the clock.
func (c *Cloud) tick() {
	c.clock++
	for {
		i := slices.IndexFunc(c.events, func(e event) bool { return e.at <= c.clock })
		if i < 0 {
			return
		}
		do := c.events[i].do
		c.events = slices.Delete(c.events, i, i+1)
		do()
	}
}

// afterRequests schedules do to run after a number of further requests.
func (c *Cloud) afterRequests(requests int, do func()) {
	c.events = append(c.events, event{c.clock + requests, do})
}

// ServeHTTP answers a request to any of the services.
func (c *Cloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.applyGuestRules()

	c.tick()

	if c.refuse != nil {
		if no := c.refuse(r); no != nil {
			writeRefusal(w, no)
			return
		}
	}

	if _, pattern := c.mux.Handler(r); pattern == "" {
		c.t.Errorf("no service has %s %s", r.Method, r.URL)
	}

	if r.URL.Path != "/identity/v3/auth/tokens" && !c.useToken(r.Header.Get("X-Auth-Token")) {
		writeRefusal(w, &Refusal{
			Status: http.StatusUnauthorized,
			Kind:   "error",
			Text:   "The request you have made requires authentication.",
		})
		return
	}

	c.mux.ServeHTTP(w, r)
}

// handlerFunc handles a request to a service. It returns a status with a body, which may be a *Refusal.
type handlerFunc func(r *http.Request) (status int, body any)

// handle registers the handler of a path. rights are the policies of the path, separated by spaces. A query parameter
// that is not among parameters fails the test.
func (c *Cloud) handle(pattern, rights string, do handlerFunc, parameters ...string) {
	c.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		for right := range strings.FieldsSeq(rights) {
			c.rights[right] = true
		}

		for name := range r.URL.Query() {
			if !slices.Contains(parameters, name) {
				c.t.Errorf("%s has no parameter %s", pattern, name)
			}
		}

		if strings.HasPrefix(r.URL.Path, "/compute") && r.Header.Get("OpenStack-API-Version") != "compute 2.79" {
			c.t.Errorf("%s %s: the version is %q", r.Method, r.URL, r.Header.Get("OpenStack-API-Version"))
		}

		status, body := do(r)
		if no, refused := body.(*Refusal); refused {
			writeRefusal(w, no)
			return
		}

		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)

		if body != nil {
			_ = json.NewEncoder(w).Encode(body) // the client sees a short answer
		}
	})
}

// writeRefusal writes an error response with a new request ID. The body is HTML if the refusal has no Kind, and JSON
// otherwise.
func writeRefusal(w http.ResponseWriter, refusal *Refusal) {
	w.Header().Set("X-Openstack-Request-Id", "req-"+newID())

	for name, value := range refusal.Header {
		w.Header().Set(name, value)
	}

	w.WriteHeader(refusal.Status)

	if refusal.Kind == "" {
		_, _ = io.WriteString(w, "<html><h1>"+refusal.Text+"</h1></html>")
		return
	}

	content := map[string]any{"message": refusal.Text}
	if refusal.Type != "" {
		content["type"] = refusal.Type
		content["detail"] = ""
	} else {
		content["code"] = refusal.Status
	}

	_ = json.NewEncoder(w).Encode(map[string]any{refusal.Kind: content})
}

func badRequest(text string, args ...any) (int, any) {
	return 0, &Refusal{Status: http.StatusBadRequest, Kind: "badRequest", Text: fmt.Sprintf(text, args...)}
}

func notFound(what string) (int, any) {
	return 0, &Refusal{Status: http.StatusNotFound, Kind: "itemNotFound", Text: what + " could not be found."}
}

// decodeBody decodes the body of a request, and returns true on success. Unknown fields are an error.
func (c *Cloud) decodeBody(r *http.Request, into any) bool {
	text, err := io.ReadAll(r.Body)
	if err == nil {
		d := json.NewDecoder(bytes.NewReader(text))
		d.DisallowUnknownFields()
		err = d.Decode(into)
	}

	if err != nil {
		c.t.Errorf("%s %s: %v: %s", r.Method, r.URL, err, text)
	}

	return err == nil
}

func newID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // it never fails
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// sortedValues returns the values of a map in the order of their keys.
func sortedValues[T any](all map[string]T) []T {
	var list []T
	for _, id := range slices.Sorted(maps.Keys(all)) {
		list = append(list, all[id])
	}
	return list
}

// renderAll renders the values of a map as the entries of a list, in the order of their keys.
func renderAll[T any](all map[string]T, show func(T) map[string]any) []map[string]any {
	list := []map[string]any{}
	for _, one := range sortedValues(all) {
		list = append(list, show(one))
	}
	return list
}

// orNull returns nil for a zero value.
func orNull[T comparable](value T) any {
	if value == *new(T) {
		return nil
	}
	return value
}

// SetQuota limits servers, addresses and volumes.
func (c *Cloud) SetQuota(limit int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.quota = limit
}

// DropFilters makes lists of volumes and ports ignore their filters. Cinder ignores the filters that its operator does
// not allow.
func (c *Cloud) DropFilters() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unfiltered = true
}

package loadrun

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
)

// These tests only parse addresses; they open no connection.
func TestTargetIsAPortOfThisComputer(t *testing.T) {
	for endpoint, want := range map[string]string{
		"http://127.0.0.1:8000/":  "127.0.0.1:8000",
		"http://localhost/":       "127.0.0.1:80",
		"https://0.0.0.0/":        "127.0.0.1:443",
		"[::1]:7000":              "[::1]:7000",
		"http://203.0.113.7/":     "load only goes to this computer",
		"http://shop.invalid:80/": "load only goes to this computer",
		"":                        "publishes no port",
	} {
		to, err := findTarget(api.Status{Endpoint: endpoint}, "")

		got := to.address.String()
		if err != nil {
			got = err.Error()
		}

		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", endpoint, got, want)
		}
	}
}

func TestEnvironmentIsNoTargetEvenOnThisComputer(t *testing.T) {
	if _, err := findTarget(api.Status{Environment: "prod", Endpoint: "http://127.0.0.1:8000/"}, ""); !errors.Is(err, ErrNotLab) {
		t.Errorf("got %v", err)
	}
}

func TestTargetOfAService(t *testing.T) {
	st := api.Status{Endpoint: "http://127.0.0.1:8000/", Instances: []api.Instance{
		{Path: "/api", Outlook: api.Outlook{Endpoints: []string{"http://127.0.0.1:9000/"}}},
		{Path: "/api/api", ServiceName: "api"},
		{Path: "/db/db", ServiceName: "db"},
	}}

	if to, err := findTarget(st, "api"); err != nil || to.origin != "http://127.0.0.1:9000" {
		t.Errorf("got %+v, %v", to, err)
	}

	if _, err := findTarget(st, "db"); err == nil {
		t.Error("a service without a published port is accepted")
	}
}

func TestRequestsNeverReachAnotherServer(t *testing.T) {
	var strays atomic.Int32
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { strays.Add(1) }))
	defer other.Close()

	pages := http.NewServeMux()
	pages.Handle("/away", http.RedirectHandler(other.URL, http.StatusFound))
	pages.Handle("/old", http.RedirectHandler("/new", http.StatusFound))
	pages.Handle("/loop", http.RedirectHandler("/loop", http.StatusFound))
	pages.HandleFunc("/new", func(http.ResponseWriter, *http.Request) {})
	lab := httptest.NewServer(pages)
	defer lab.Close()

	to, err := parseTarget(lab.URL)
	if err != nil {
		t.Fatal(err)
	}

	transport := to.transport()
	defer transport.CloseIdleConnections()

	if transport.Proxy != nil {
		t.Error("the transport uses a proxy")
	}

	g := generator{target: to, transport: transport}
	for path, want := range map[string]string{"/away": "not the address of the lab", "/old": "/new", "/loop": "more than 5"} {
		got, err := g.try(t.Context(), Request{Method: http.MethodGet, Path: path})
		if err != nil {
			got = err.Error()
		}

		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}

	// Even a URL with another host is sent to the lab.
	g.target.origin = other.URL
	if got, err := g.try(t.Context(), Request{Method: http.MethodGet, Path: "/new"}); got != "/new" || strays.Load() > 0 {
		t.Errorf("got %q, %v; the other server had %d requests", got, err, strays.Load())
	}
}

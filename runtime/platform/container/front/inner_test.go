package front

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/platform/requestlog"
)

var innerServer = netip.MustParseAddrPort("10.0.0.5:80")

// newTestInner returns a configured proxy for shop.test, whose only machine has the given handler.
func newTestInner(t *testing.T, site Site, handler http.HandlerFunc) *Inner {
	in := newInner(serveInMemory(t, handler).dial, func(requestlog.Entry) {}, log.New(io.Discard, "", 0))

	site.ID = "shop"
	site.Hosts = []Host{{Name: "shop.test"}}
	in.SetSite(site)
	in.SetRoutes(upstream.Routes{Pool: upstream.Pool{Servers: []upstream.Server{{Address: innerServer, Weight: 1}}}})
	in.SetMaintenance(upstream.Maintenance{})
	t.Cleanup(in.state.connections.shared.CloseIdleConnections)

	return in
}

// fromIngress sends a request as an ingress controller does. headers has names and values in turn.
func fromIngress(in *Inner, url string, headers ...string) *httptest.ResponseRecorder {
	request := httptest.NewRequest(http.MethodGet, url, nil)
	request.Body = nil
	request.Header.Set("X-Forwarded-Proto", "https")

	for n := 0; n < len(headers); n += 2 {
		request.Header.Set(headers[n], headers[n+1])
	}

	recorder := httptest.NewRecorder()
	in.ServeHTTP(recorder, request)

	return recorder
}

func TestInnerBelievesItsIngressController(t *testing.T) {
	cdn := []netip.Prefix{netip.MustParsePrefix("198.51.100.0/24")}
	echo := func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(
			w, r.Header.Get("X-Real-Ip"), " ", r.Header.Get("X-Forwarded-Proto"), " ", r.Header.Get("Cf-Connecting-Ip"))
	}

	for name, tt := range map[string]struct {
		trusted       []netip.Prefix
		chain, scheme string
		want          string
	}{
		"a client":                 {nil, "203.0.113.7", "https", "203.0.113.7 https "},
		"a client that lies":       {nil, "192.0.2.9, 203.0.113.7", "https", "203.0.113.7 https "},
		"a client behind a CDN":    {cdn, "203.0.113.7, 198.51.100.1", "https", "203.0.113.7 https claimed"},
		"a client beside that CDN": {cdn, "203.0.113.7", "https", "203.0.113.7 https "},
		"a WebSocket of Traefik":   {nil, "203.0.113.7", "wss", "203.0.113.7 wss "},
	} {
		t.Run(name, func(t *testing.T) {
			in := newTestInner(t, Site{Trusted: tt.trusted}, echo)
			answer := fromIngress(in, "http://shop.test/",
				"X-Forwarded-For", tt.chain, "X-Forwarded-Proto", tt.scheme, "Cf-Connecting-Ip", "claimed")

			if got := answer.Body.String(); got != tt.want {
				t.Errorf("the program got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestInnerAnswersByItself(t *testing.T) {
	in := newTestInner(t, Site{}, func(http.ResponseWriter, *http.Request) {})

	plain := fromIngress(in, "http://shop.test/a?b", "X-Forwarded-Proto", "http")
	if to := plain.Header().Get("Location"); to != "https://shop.test/a?b" {
		t.Errorf("plain HTTP is redirected to %q", to)
	}

	if other := fromIngress(in, "http://other.test/"); other.Code != http.StatusNotFound {
		t.Errorf("another name gets %d", other.Code)
	}

	in.SetMaintenance(upstream.Maintenance{Since: time.Now(), Message: "back soon"})

	checked := fromIngress(in, "http://shop.test/", CheckHeader, "shop")
	if !strings.Contains(checked.Body.String(), "back soon") {
		t.Errorf("a visitor gets %d during a maintenance", checked.Code)
	}

	if id := fromIngress(in, "http://shop.test"+IdentityPath).Body.String(); id != "shop" {
		t.Errorf("the identity is %q", id)
	}

	if status, err := in.Visit(t.Context(), "https://shop.test/"); status != http.StatusOK {
		t.Errorf("the manager gets %d, %v during a maintenance", status, err)
	}
}

func TestInnerServesNobodyUntilItKnowsOfMaintenance(t *testing.T) {
	in := newTestInner(t, Site{}, func(http.ResponseWriter, *http.Request) { t.Error("the program got a request") })
	in.maintenance.Store(nil)

	if answer := fromIngress(in, "http://shop.test/"); answer.Code != http.StatusServiceUnavailable {
		t.Errorf("got %d", answer.Code)
	}
}

func TestInnerKnowsItsConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := newTestInner(t, Site{}, func(http.ResponseWriter, *http.Request) { time.Sleep(10 * time.Second) })
		go fromIngress(in, "http://shop.test/")

		time.Sleep(9 * time.Second)
		if !in.IsConnectedTo(innerServer) {
			t.Error("a request in progress does not count")
		}

		time.Sleep(time.Second + keepAliveTime)
		synctest.Wait()

		if in.IsConnectedTo(innerServer) {
			t.Error("a finished request still counts")
		}
	})
}

func TestAVisitEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := newTestInner(t, Site{}, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()

		if status, err := in.Visit(ctx, "https://shop.test/"); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %d, %v", status, err)
		}
	})
}

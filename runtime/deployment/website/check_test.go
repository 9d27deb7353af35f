package website

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"

	"github.com/roboconf/workbench/runtime/platform/ingress"
)

func TestRefusedNameIsToldFromARefusedRequest(t *testing.T) {
	for allowed, want := range map[string]bool{"localhost": true, "127.0.0.1": true, "": false} {
		program := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			if q.Host != allowed {
				w.WriteHeader(http.StatusBadRequest)
			}
		}))

		t.Cleanup(program.Close)

		backends := []ingress.Backend{{Ready: true}}
		backends[0].Address = netip.MustParseAddrPort(program.Listener.Addr().String())
		if got := servesLocalhost(t.Context(), backends); got != want {
			t.Errorf("a program that allows %q serves localhost: %t", allowed, got)
		}
	}
}

// siteWithPage is a site that has only the page at one URL.
type siteWithPage struct {
	ingress.Site
	url string
}

func (s siteWithPage) Visit(_ context.Context, url string) (int, error) {
	if url != s.url {
		return http.StatusNotFound, nil
	}

	return http.StatusOK, nil
}

func TestACheckOfAMissingPageGetsAWarning(t *testing.T) {
	site := siteWithPage{url: "https://shop.test/uploader/"}

	for path, wantWarning := range map[string]bool{"/": true, "/uploader/": false, "": false} {
		if warning := missingPageWarning(t.Context(), site,
			"https://shop.test/", path); (warning != "") != wantWarning {
			t.Errorf("with web.check = %q, the warning is %q", path, warning)
		}
	}
}

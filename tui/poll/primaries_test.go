package poll

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

func TestPrimaries(t *testing.T) {
	members := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/second" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer members.Close()

	checks := map[string]string{"/db1": members.URL + "/first", "/db2": members.URL + "/second", "/db3": ":"}
	if got := Primaries(t.Context(), checks); !slices.Equal(got, []string{"/db2"}) {
		t.Errorf("got %v", got)
	}
}

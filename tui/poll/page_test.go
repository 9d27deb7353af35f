package poll

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestReadReturnsOnlyWhatVisitorsSee(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" || r.Header.Get("Accept-Language") != "fr" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = io.WriteString(w, "<html><!-- no --><style>p{}</style><h1>A &amp; <b>B</b></h1>\x1b[2J<tr><td>a<td>1")
	}))

	defer server.Close()

	if text, failure := Read(t.Context(), server.URL, "fr"); text != "A & B\na 1" || failure != "" {
		t.Errorf("got %q, %s", text, failure)
	}

	if text, failure := Read(t.Context(), server.URL+"/down", "fr"); text != "" || failure == "" {
		t.Errorf("got %q, %s", text, failure)
	}
}

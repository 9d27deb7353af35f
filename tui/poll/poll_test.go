package poll

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func TestOutageIsMeasured(t *testing.T) {
	for end, want := range map[time.Duration]string{
		0:               "none of 25 requests failed; the slowest took 0.0 s",
		3 * time.Second: "10 of 25 requests failed, over 2.0 s",
		time.Hour:       "20 of 25 requests failed, and the page did not recover",
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			r := Measure(t.Context(), 5*time.Second, 0, func() error {
				if at := time.Since(began); at >= time.Second && at < end {
					return io.EOF
				}
				return nil
			})

			if got := r.Words().String(); got != want {
				t.Errorf("%s, want %s", got, want)
			}
		})
	}
}

func TestErrorPagesFail(t *testing.T) {
	for code, fails := range map[int]bool{302: false, 404: true, 503: true} {
		server := httptest.NewServer(http.RedirectHandler("/next", code))
		if err := Get(t.Context(), server.URL); (err != nil) != fails {
			t.Errorf("%d: %v", code, err)
		}
		server.Close()
	}
}

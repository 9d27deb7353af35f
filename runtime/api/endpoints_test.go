package api

import (
	"slices"
	"testing"
)

func TestEndpoints(t *testing.T) {
	const published = "10.0.0.1:3306->3306 10.0.0.1:53->53/udp 10.0.0.1:80->80 127.0.0.1:8081->80 [::1]:443->443 wrong"
	want := []string{"10.0.0.1:3306", "10.0.0.1:53/udp", "http://10.0.0.1/", "http://127.0.0.1:8081/", "https://[::1]/"}
	got := PublishedEndpoints(published)
	if !slices.Equal(got, want) || MainEndpoint(got) != want[2] || MainEndpoint(got[:2]) != want[0] {
		t.Errorf("%q; the main one is %q", got, MainEndpoint(got))
	}
}

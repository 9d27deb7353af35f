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

func TestOnlyURLsOfTheLoopbackAddressGetTheNameLocalhost(t *testing.T) {
	o := Outlook{NeedsLocalhost: true}
	o.AddPublished("127.0.0.1:3000->80 127.0.0.1:80->80 127.0.0.1:3306->3306 127.0.0.10:8000->80")

	want := []string{"http://localhost:3000/", "http://localhost/", "127.0.0.1:3306", "http://127.0.0.10:8000/"}
	if !slices.Equal(o.Endpoints, want) {
		t.Errorf("the endpoints are %q, want %q", o.Endpoints, want)
	}
}

func TestTheAddressOfAnApplicationIsThatOfItsEntrance(t *testing.T) {
	machine := func(path, published string) Instance {
		i := Instance{Path: path}
		i.Endpoints = PublishedEndpoints(published)
		return i
	}

	backend := machine("/backend", "127.0.0.1:8000->8000")
	frontend := machine("/frontend", "127.0.0.1:5173->5173")

	for _, c := range []struct {
		status Status
		want   string
	}{
		{Status{Instances: []Instance{backend, frontend}}, "http://127.0.0.1:5173/"},
		{Status{Instances: []Instance{backend, frontend, machine("/nginx", "127.0.0.1:80->80")}}, "http://127.0.0.1/"},
		{Status{Instances: []Instance{backend, machine("/proxy", "127.0.0.1:6432->6432")}}, "http://127.0.0.1:8000/"},
		{Status{Instances: []Instance{backend, machine("/shop-frontend", "127.0.0.1:80->80")}}, "http://127.0.0.1/"},
		{Status{Instances: []Instance{backend, machine("/web", "127.0.0.1:80->80")}}, "http://127.0.0.1/"},
		{Status{Instances: []Instance{backend, machine("/reactapp", "127.0.0.1:80->80")}}, "http://127.0.0.1/"},
		{Status{Instances: []Instance{backend, machine("/reactions", "127.0.0.1:80->80")}}, "http://127.0.0.1:8000/"},
		{Status{Instances: []Instance{frontend}, Endpoint: "https://shop.test/"}, "https://shop.test/"},
	} {
		if c.status.SetEndpoint(); c.status.Endpoint != c.want {
			t.Errorf("the address is %q, want %q", c.status.Endpoint, c.want)
		}
	}
}

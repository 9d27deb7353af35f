package server

import (
	"bufio"
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

func TestABrowserComesThroughATunnel(t *testing.T) {
	t.Parallel()

	d := prepare(t, ordinary).listen()
	c, disconnect := d.gateway().Connect()
	defer func() { d.Must(disconnect()) }()

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	link, err := client.Get(ctx, c, api.PostLink, api.LinkRequest{Tunnel: true})
	d.Must(err)

	tunnel, err := c.OpenTunnel(ctx)
	d.Must(err)
	firstLine := func(method, path, body, token string) string {
		req, _ := http.NewRequestWithContext(ctx, method, tunnel.Address+path, strings.NewReader(body))
		req.Header.Set("Authorization", "Bearer "+token)
		res, err := http.DefaultClient.Do(req)
		d.Must(err)
		defer res.Body.Close()

		line, _ := bufio.NewReader(res.Body).ReadString('\n')
		return line
	}

	if line := firstLine("GET", "/v1/status", "", ""); !strings.Contains(line, `"unauthorized"`) {
		t.Errorf("without a token: %s", line)
	}

	session := decode[api.Credential](t, firstLine("POST", "/v1/session", `{"secret": "`+link.Secret+`"}`, ""))
	for range 3 { // a browser that leaves a stream does not end the tunnel
		if line := firstLine("GET", "/v1/events?state=true", "", session.Secret); !strings.Contains(line, "STATE") {
			t.Errorf("the events begin with %s", line)
		}
	}

	if l, err := client.Get(ctx, c, api.GetListen, api.None{}); err != nil || l.Address != "" {
		t.Errorf("the manager listens: %+v, %v", l, err)
	}

	cancel()
	if !errors.Is(tunnel.Wait(), context.Canceled) {
		t.Errorf("the tunnel ended with %v", tunnel.Wait())
	}
}

func TestAPushOpensAndClosesThePortOfItsEnvironment(t *testing.T) {
	t.Parallel()

	d := prepare(t, ordinary).listen()
	g := newScript(t, d.gateway().newRouter())
	push := func(settings string) api.Listening {
		d.Write(fixture.Files{".roboconf/environments/staging.properties": "target = memory\n" + settings})
		g.ok("POST /v1/manager")
		return decode[api.Listening](t, g.ok("GET /v1/listen").lines[0])
	}

	address := g.credential(`POST /v1/tokens {"name": "ci", "role": "reader"}`).Address
	if l := push(""); l.Address != address || address == "" {
		t.Errorf("the port of a token, %q, after a push: %+v", address, l)
	}

	if l := push("manager.historical = true\nmanager.listen = " + address[len("http://"):]); !l.Historical {
		t.Errorf("with the settings: %+v", l)
	}

	if l := push(""); l != (api.Listening{}) {
		t.Errorf("after their removal: %+v", l)
	}
}

package handler

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/probe"
)

// newDockerCheck returns a Func that measures whether a container is running (PRB-23). It asks the engine for GET
// /containers/NAME/json, which has the status 404 for an unknown container (Docker Engine API, "Inspect a container").
// The path has no version, because engines refuse versions that are too old or too new for them. Podman serves the same
// path.
func newDockerCheck(c *probe.Check, instance *Instance) Func {
	name := c.Source
	if name == "" {
		name = "ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH"
	}

	name = strings.NewReplacer(model.MetaVariables(instance.Path, instance.Component)...).Replace(name)
	return func(ctx context.Context) ([]probe.Measurement, error) {
		network, address, err := findEngine(instance.Environ)
		if err != nil {
			return nil, err
		}

		web := &http.Client{
			Transport: &http.Transport{
				DisableKeepAlives: true,
				DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
					return new(net.Dialer).DialContext(ctx, network, address)
				},
			},
		}

		a, err := fetch(ctx, web, "http://engine/containers/"+url.PathEscape(name)+"/json")
		if err != nil {
			return nil, fmt.Errorf("ask the container engine: %w", err)
		}

		var got struct {
			Message string // the text of an error
			State   struct {
				Status string // the field Running is also true while it is paused or restarting
				Health struct{ Status string }
			}
		}

		err = json.Unmarshal([]byte(a.body), &got)
		switch {
		case a.status == http.StatusNotFound:
			return singleResult(boolMeasurement(false), "there is no container "+name)
		case a.status != http.StatusOK:
			return nil, fmt.Errorf("the container engine answers %d: %s", a.status, got.Message)
		case err != nil:
			return nil, fmt.Errorf("read the answer of the container engine: %w", err)
		}

		status := got.State.Status
		if status == "" {
			return nil, errors.New("the answer of the container engine has no status")
		}

		if status == "running" && got.State.Health.Status == "unhealthy" {
			status = "unhealthy"
		}

		return singleResult(boolMeasurement(status == "running"), "the container "+name+" is "+status)
	}
}

// findEngine returns the address of the container engine, which is DOCKER_HOST or else the first usual socket that
// exists.
func findEngine(environ []string) (network, address string, err error) {
	sockets := []string{"/var/run/docker.sock", "/run/podman/podman.sock"}
	for _, v := range environ {
		if host, ok := strings.CutPrefix(v, "DOCKER_HOST="); ok && host != "" {
			network, address, _ = strings.Cut(host, "://")
			if network != "unix" && network != "tcp" {
				return "", "", fmt.Errorf("DOCKER_HOST is %s: probes only support unix:// and tcp://", host)
			}
			return network, address, nil
		}

		if dir, ok := strings.CutPrefix(v, "XDG_RUNTIME_DIR="); ok && dir != "" {
			sockets = append(sockets, dir+"/podman/podman.sock")
		}
	}

	for _, s := range sockets {
		if _, err := os.Stat(s); err == nil {
			return "unix", s, nil
		}
	}

	return "", "", errors.New("this machine has no container engine; if it has one, set DOCKER_HOST for the agent")
}

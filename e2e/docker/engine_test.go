//go:build e2e

package docker_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
)

func connect(t *testing.T) *docker.Engine {
	t.Helper()

	e2e.Docker.Require(t)

	e, err := docker.Connect(t.Context(), docker.HostDiscovery(), "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })

	return e
}

// run returns what a command prints in a new container of an image.
func run(t *testing.T, e *docker.Engine, image string, command ...string) string {
	t.Helper()

	ctx := t.Context()
	api := apiOf(t, e)

	id := create(t, api, "", image, command...)
	ended := api.ContainerWait(ctx, id, client.ContainerWaitOptions{Condition: container.WaitConditionNextExit})
	if _, err := api.ContainerStart(ctx, id, client.ContainerStartOptions{}); err != nil {
		t.Fatal(err)
	}

	select {
	case r := <-ended.Result:
		if r.StatusCode != 0 {
			t.Errorf("%q exits %d", command, r.StatusCode)
		}
	case err := <-ended.Error:
		t.Fatal(err)
	}

	logs, err := api.ContainerLogs(ctx, id, client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true})
	if err != nil {
		t.Fatal(err)
	}
	defer logs.Close()

	var out strings.Builder
	if _, err := stdcopy.StdCopy(&out, &out, logs); err != nil {
		t.Fatal(err)
	}

	return out.String()
}

func forget(t *testing.T, e *docker.Engine, tag string) {
	t.Cleanup(func() {
		if err := e.RemoveOwnImage(context.WithoutCancel(t.Context()), tag); err != nil {
			t.Error(err)
		}
	})
}

// apiOf returns a client of the engine, with which tests look at it and change it from outside.
func apiOf(t *testing.T, e *docker.Engine) *client.Client {
	t.Helper()

	api, err := client.New(client.WithHost(e.Host()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = api.Close() })
	if _, err := api.Ping(t.Context(), client.PingOptions{NegotiateAPIVersion: true}); err != nil {
		t.Fatal(err)
	}

	return api
}

// containers returns the ids of the containers that pass a filter of the engine.
func containers(t *testing.T, e *docker.Engine, filter, value string) (ids []string) {
	t.Helper()

	with := client.ContainerListOptions{All: true, Filters: client.Filters{}.Add(filter, value)}
	found, err := apiOf(t, e).ContainerList(t.Context(), with)
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range found.Items {
		ids = append(ids, c.ID)
	}

	return ids
}

// create creates a container for one test, and returns its id.
func create(t *testing.T, api *client.Client, name, image string, command ...string) string {
	t.Helper()

	config := &container.Config{Image: image, Cmd: command, NetworkDisabled: true}
	made, err := api.ContainerCreate(t.Context(), client.ContainerCreateOptions{Name: name, Config: config})
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		_, err := api.ContainerRemove(context.WithoutCancel(t.Context()),
			made.ID, client.ContainerRemoveOptions{Force: true})
		if err != nil && !errdefs.IsNotFound(err) {
			t.Error(err)
		}
	})

	return made.ID
}

// shell returns what a script prints on a machine.
func shell(t *testing.T, h *docker.Handler, m target.Machine, script string) (string, error) {
	var out strings.Builder
	streams := docker.Terminal{In: strings.NewReader(""), Out: &out, Err: &out}
	code, err := h.Shell(t.Context(), target.Spec{ID: m.ID}, streams, "sh", "-c", script)
	if err == nil && code != 0 {
		err = fmt.Errorf("exit code %d: %s", code, out.String())
	}

	return out.String(), err
}

// userData returns the user data that agentScript has read.
func userData(t *testing.T, h *docker.Handler, m target.Machine) (text string) {
	t.Helper()
	wait.Until(t, "the agent to read its user data", func() (err error) {
		text, err = shell(t, h, m, "cat /seen")
		return err
	})
	return text
}

package docker

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestCandidates(t *testing.T) {
	files := fstest.MapFS{
		"run/user/7/podman/podman.sock": {},
		"var/run/docker.sock":           {},
		"home/ann/.docker/config.json":  {Data: []byte(`{"currentContext": "far"}`)},
		"home/ann/.docker/contexts/meta/1/meta.json": {
			Data: []byte(`{"Name": "near", "Endpoints": {"docker": {"Host": "tcp://near:1"}}}`),
		},
		"home/ann/.docker/contexts/meta/2/meta.json": {
			Data: []byte(`{"Name": "far", "Endpoints": {"docker": {"Host": "tcp://far:2"}}}`),
		},
	}

	for _, c := range []struct {
		env  map[string]string
		want []string
	}{
		{map[string]string{"DOCKER_HOST": "tcp://named:3"}, []string{"tcp://named:3"}},
		{nil, []string{"tcp://far:2", "unix:///var/run/docker.sock", "unix:///run/user/7/podman/podman.sock"}},
		{
			map[string]string{"DOCKER_CONTEXT": "near"},
			[]string{"tcp://near:1", "unix:///var/run/docker.sock", "unix:///run/user/7/podman/podman.sock"},
		},
		{
			map[string]string{"DOCKER_CONTEXT": "default", "XDG_RUNTIME_DIR": "/nowhere"},
			[]string{"unix:///var/run/docker.sock"},
		},
		{map[string]string{"KNOWN": "tcp://old:4"}, []string{"tcp://old:4"}},
		{
			map[string]string{"KNOWN": "tcp://old:4", "DOCKER_HOST": "tcp://named:3"},
			[]string{"tcp://old:4", "tcp://named:3"},
		},
		{map[string]string{"KNOWN": "tcp://old:4", "DOCKER_HOST": "tcp://old:4"}, []string{"tcp://old:4"}},
	} {
		d := Discovery{
			Env:   func(name string) string { return c.env[name] },
			Home:  "/home/ann",
			UID:   7,
			FS:    files,
			Known: c.env["KNOWN"],
		}

		if got := d.Candidates(); !slices.Equal(got, c.want) {
			t.Errorf("with %v: %q, want %q", c.env, got, c.want)
		}
	}
}

func TestNoEngineIsSaidClearly(t *testing.T) {
	nowhere := Discovery{Env: func(string) string { return "" }, Home: "/nobody", FS: fstest.MapFS{}}
	if _, err := Connect(t.Context(), nowhere, ""); !errors.Is(err, ErrNoEngine) {
		t.Errorf("%v", err)
	}

	socket := filepath.Join(t.TempDir(), "engine.sock")
	_, err := Connect(t.Context(), nowhere, "unix://"+socket)
	if !errors.Is(err, ErrNoEngine) || !strings.Contains(err.Error(), socket) {
		t.Errorf("%v", err)
	}
}

package platform

import (
	"maps"
	"strings"
	"testing"
)

func TestDifference(t *testing.T) {
	has := map[string]string{
		"docker.image":                          "web:1",
		"docker.image-id":                       "sha256:1",
		"docker.ports":                          "80:80, 443:443",
		"docker.packages":                       "curl, git",
		"docker.agent":                          "/old",
		"docker.option.env.ROBOCONF_PEERS":      "db",
		"docker.option.env.ROBOCONF_PROGRAM_57": "a",
	}

	for _, c := range []struct{ key, value, want string }{
		{"docker.image", "web:latest", ""},
		{"docker.ports", "443:443,80:80", ""},
		{"docker.agent", "/new", ""},
		{"docker.packages", "curl, git, of-a-recipe", ""},
		{"docker.option.env.ROBOCONF_PEERS", "db,cache", ""},
		{"wait.ready", "5m", ""},
		{"docker.image-id", "sha256:2", "its image changed"},
		{"machine.ports", "80:80", "its ports changed"},
		{"docker.mount./data", "data:/data", "its volumes changed"},
		{"docker.option.run.memory", "1g", "docker.option.run.memory changed"},
		{"docker.option.env.ROBOCONF_PROGRAM_57", "b", "the settings of its program changed"},
	} {
		wanted := maps.Clone(has)
		wanted[c.key] = c.value
		if got := Difference(has, wanted, []string{"git"}); got.String() != c.want {
			t.Errorf("%s = %s: %q, want %q", c.key, c.value, got, c.want)
		}
	}

	if got := Difference(has, has, []string{"jq"}); got.String() != ImageChanged {
		t.Errorf("with another declared package: %q", got)
	}

	if got := Difference(map[string]string{},
		map[string]string{"docker.image": "own"}, nil); got.String() != ImageChanged {
		t.Errorf("with an image in the target: %q", got)
	}
}

func TestLeftVolumes(t *testing.T) {
	has := map[string]string{
		"machine.volumes": "cache:/cache, db:/db",
		"docker.mount./a": "old:/a",
		"docker.mount./b": "b:/b",
		"docker.mount./c": "/src:/c",
	}

	wanted := map[string]string{
		"docker.volumes":   "cache:/cache",
		"docker.mount./db": "pg:/db",
		"docker.mount./a":  "new:/a",
		"docker.mount./b":  "b:/b:ro",
	}

	if got := strings.Join(LeftVolumes(has, wanted), " "); got != "db:/db old:/a" {
		t.Errorf("left: %s", got)
	}
}

func TestWritableVolumes(t *testing.T) {
	volumes := WritableVolumes(map[string]string{
		"docker.mount./conf": "/etc/shop:/conf:ro", "docker.mount./data": "data:/data", "machine.volumes": "own:/own",
		"machine.ports": "8080:80", "docker.aliases": "web",
	})

	var folders []string
	for _, v := range volumes {
		folders = append(folders, v.Target)
	}
	if got := strings.Join(folders, " "); got != "/own /data" {
		t.Errorf("got %q, want the two that are not read-only", got)
	}
}

func TestOnlyAnotherDebianReplacesAMachine(t *testing.T) {
	for _, c := range []struct{ image, release, want string }{
		{"", "12", ""}, {"own", "13", ""}, {"", "13", "its system changes from Debian 12 to Debian 13"},
	} {
		wanted := map[string]string{"docker.image": c.image, "docker.debian": c.release}
		if got := Difference(map[string]string{"docker.image": c.image}, wanted, nil); got.String() != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestLeftHostPaths(t *testing.T) {
	has := map[string]string{"docker.mount./a": "/aa:/a", "docker.mount./b": "/bb:/b:ro", "docker.mount./c": "/cc:/c"}
	wanted := map[string]string{"docker.mount./a": "project-aa:/a", "docker.mount./d": "/cc:/d"}
	if got := strings.Join(LeftHostPaths(has, wanted), " "); got != "/aa" {
		t.Errorf("left: %s", got)
	}
}

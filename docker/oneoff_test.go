package docker

import (
	"slices"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"

	"github.com/roboconf/workbench/runtime/agentd/dbscan"
	"github.com/roboconf/workbench/runtime/target"
)

func machineToCopy() machineContainer {
	key := target.Key{Domain: "lab", App: "shop", Scope: "/web", Gen: 1}
	labels := key.Labels()
	labels["traefik.enable"] = "true"

	return machineContainer{key: key, InspectResponse: container.InspectResponse{
		Image: "sha256:1",
		Config: &container.Config{
			Hostname: "web", Entrypoint: []string{"/.roboconf/agent", "--drain=2s"}, Labels: labels,
			Env: []string{"TOKEN=secret"},
		},
		HostConfig: &container.HostConfig{
			NetworkMode:   "lab",
			PortBindings:  network.PortMap{network.MustParsePort("80/tcp"): {{HostPort: "8000"}}},
			RestartPolicy: container.RestartPolicy{Name: container.RestartPolicyAlways},
			Mounts: []mount.Mount{
				{Type: mount.TypeVolume, Source: "rows", Target: "/rows"},
				{Type: mount.TypeVolume, Source: "pg", Target: "/pg"},
				{Type: mount.TypeVolume, Source: strings.Repeat("a", 64), Target: "/cache"},
				{Type: mount.TypeBind, Source: "/srv/shop", Target: "/app"},
				{Type: mount.TypeBind, Source: "/srv/shop/data", Target: "/data"},
				{Type: mount.TypeBind, Source: "/var/run/docker.sock", Target: "/sock"},
				{Type: mount.TypeBind, Source: "/state/web", Target: userDataPath, ReadOnly: true},
			},
		},
	}}
}

func TestOneOffContainerGetsNoRequestsAndNoSecrets(t *testing.T) {
	machine := machineToCopy()
	o := oneOffOptions(machine, target.OneOff{Path: "/web/web", Command: []string{"ls"}}, []string{"/pg"})

	if o.HostConfig.PortBindings != nil || o.NetworkingConfig != nil || o.Config.Hostname != "" ||
		o.Config.Labels["traefik.enable"] != "" {
		t.Errorf("requests can find it: %+v, %+v", o.Config, o.HostConfig)
	}
	if slices.Contains(o.Config.Env, "TOKEN=secret") || o.HostConfig.LogConfig.Type != "none" {
		t.Errorf("the engine keeps its variables %v, or its output with %v", o.Config.Env, o.HostConfig.LogConfig)
	}
	if !o.HostConfig.AutoRemove || !o.Config.StdinOnce || !o.HostConfig.RestartPolicy.IsNone() {
		t.Errorf("it outlasts its client: %+v, %+v", o.Config, o.HostConfig)
	}
	if o.Config.Image != machine.Image || o.HostConfig.NetworkMode != "lab" {
		t.Errorf("it has the image %s and the network %s", o.Config.Image, o.HostConfig.NetworkMode)
	}

	want := slices.Clone(machineToCopy().HostConfig.Mounts[:6])
	want[1].ReadOnly = true
	want[2].Source = ""
	if !slices.Equal(o.HostConfig.Mounts, want) {
		t.Errorf("it mounts %+v, want %+v", o.HostConfig.Mounts, want)
	}
}

func TestOneOffContainerIsNoMachineAndOnlyAWriterForOtherDeployments(t *testing.T) {
	machine := machineToCopy()
	labels := oneOffOptions(machine, target.OneOff{}, nil).Config.Labels
	if _, isMachine := target.KeyOf(labels); isMachine || labels[LabelDomain] != "" {
		t.Errorf("it has the labels of a machine: %v", labels)
	}

	for domain, want := range map[string]int{"lab": 0, "other": 1} {
		inv := newInventory(target.Key{Domain: domain}, Owner{}, nil, []container.Summary{{Labels: labels}})
		if len(inv.containers) != want {
			t.Errorf("the deployment %s sees %d other containers, want %d", domain, len(inv.containers), want)
		}
	}
}

func TestOneOffContainerCannotWriteTheDataOfAServer(t *testing.T) {
	folders := dataFolders(machineToCopy().HostConfig.Mounts, Owner{Source: "/srv/shop/roboconf"})
	if want := []string{"/rows", "/pg", "/data"}; !slices.Equal(folders, want) {
		t.Fatalf("the folders with data are %v, want %v", folders, want)
	}

	for _, c := range []struct {
		name     string
		found    []dbscan.Result
		isServer bool
		want     string
	}{
		{"a program with SQLite", []dbscan.Result{{Database: "/rows/app.db"}, {}, {}}, false, ""},
		{"a server under another name", []dbscan.Result{{}, {Database: "/pg/16/PG_VERSION"}, {}}, false, "/pg"},
		{"a server with a folder for dumps", []dbscan.Result{{}, {Database: "/pg/PG_VERSION"}, {}}, true, "/pg"},
		{"a server with unknown files", []dbscan.Result{{}, {}, {}}, true, "/rows /pg /data"},
	} {
		if got := strings.Join(serverFolders(folders, c.found, c.isServer), " "); got != c.want {
			t.Errorf("%s: %q is read-only, want %q", c.name, got, c.want)
		}
	}
}

func TestTestsGetNoWritableVolumeOfTheLab(t *testing.T) {
	got := withEmptyVolumes([]mount.Mount{
		{Type: mount.TypeVolume, Source: "uploads", Target: "/uploads", VolumeOptions: &mount.VolumeOptions{NoCopy: true}},
		{Type: mount.TypeVolume, Source: "models", Target: "/models", ReadOnly: true},
		{Type: mount.TypeBind, Source: "/src/shop", Target: "/app"},
	})

	if got[0].Source != "" || got[0].VolumeOptions != nil || got[1].Source != "models" || got[2].Source != "/src/shop" {
		t.Errorf("the mounts are %+v", got)
	}
}

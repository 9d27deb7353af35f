package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/model/load"
)

// What the import writes for the handler of containers can be read by it.
func TestComposeOptionsAreOptionsOfContainers(t *testing.T) {
	const text = `
services:
  all:
    image: x
    ports: ["80", "8000-8010:81", "82:82/udp", "[::1]:83:83/sctp"]
    cap_add: [NET_ADMIN]
    cgroup_parent: parent
    cpu_period: 1000
    cpu_quota: 500
    cpu_rt_period: 1000
    cpu_rt_runtime: 500
    cpu_shares: 2
    cpus: 0.5
    cpuset: "0,1"
    device_cgroup_rules: ["c 1:3 mr"]
    devices: ["/dev/fuse", "/dev/null:/dev/none:r"]
    dns: [9.9.9.9]
    dns_opt: [ndots:1]
    dns_search: [example.org]
    extra_hosts: ["a:1.2.3.4"]
    group_add: [mail]
    mem_limit: 64m
    mem_reservation: 32m
    mem_swappiness: 10
    memswap_limit: 128m
    oom_kill_disable: true
    oom_score_adj: 10
    pids_limit: 100
    pid: host
    ipc: host
    uts: host
    cgroup: host
    privileged: true
    read_only: true
    annotations: {a: b}
    runtime: runc
    security_opt: ["no-new-privileges:true"]
    shm_size: 64m
    storage_opt: {size: 1G}
    sysctls: {net.core.somaxconn: 1024}
    tmpfs: ["/run:size=64m,mode=755", /tmp]
    ulimits: {nofile: {soft: 1024, hard: 2048}, core: 0, nproc: 10}
    volumes: ["data:/var/lib/data", "./other data:/other"]
volumes: {data: {}}
`

	file := filepath.Join(t.TempDir(), "compose.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	app, err := compose.Read(t.Context(), file, "demo")
	if err != nil {
		t.Fatal(err)
	}

	properties := map[string]string{}
	for _, f := range app.Files {
		if strings.HasSuffix(f.Name, load.RecipeFile) {
			p, err := load.ParseProperties(f.Text)
			if err != nil {
				t.Fatal(err)
			}

			for _, e := range p.Entries {
				if name, ok := strings.CutPrefix(e.Key, "option."); ok {
					properties["docker.option.run."+name] = e.Value
				}
			}
		}
	}

	const options = "docker.option.run."
	found := 0
	for key := range properties {
		if strings.HasPrefix(key, options) {
			found++
		}
	}

	if wrong := new(docker.Handler).Check(properties); found != strings.Count(text, "\n    ")-3 || len(wrong) > 0 {
		t.Errorf("%d options, %v in %v", found, wrong, properties)
	}
}

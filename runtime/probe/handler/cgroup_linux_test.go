package handler

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

// PRB-27: in a container, its control group is measured. Files are NAME=TEXT, with @ for the mount of the groups, and #
// for a digit that grows by 1 in 10 s.
func TestSystemInContainers(t *testing.T) {
	const (
		host = "proc/meminfo=MemTotal: 1000 kB MemAvailable: 920 kB;proc/loadavg=15.00 1 1;" +
			"proc/stat=cpu #00 0 #00 #00 #00 0 0 0 #00 0;proc/7/schedstat=1 #0000000000 1;"
		v1 = "@memory/tasks=7;@memory/memory.usage_in_bytes=81000;" +
			"@memory/memory.stat=inactive_file 1 hierarchical_memory_limit 100000 total_inactive_file 10000;" +
			"@cpuacct/tasks=7 8;@cpuacct/cpuacct.usage=#000000000;" +
			"@cpu/tasks=7;@cpu/cpu.cfs_quota_us=50000;@cpu/cpu.cfs_period_us=100000;"
		v2 = "@cgroup.controllers=;@cgroup.type=domain;@cgroup.procs=;@a.service/cgroup.threads=7;@memory.current=81000;" +
			"@memory.max=100000;@memory.stat=inactive_file 10000;@cpu.stat=usage_usec #000000;@cpu.max=50000 100000;"
		root            = "@cgroup.controllers=;@cgroup.procs=;"
		ofHost, limited = "8.0 8.0 NaN 50.0 15.0 15.0 ", "71.0 71.0 NaN 20.0 NaN 1.1 "
	)

	for _, c := range []struct{ name, files, want string }{
		{"version 1", v1, limited},
		{"version 2", v2, limited},
		{"version 1 without quota", v1 + "@cpu/cpu.cfs_quota_us=-1", "71.0 71.0 NaN 2.5 NaN 1.1 "},
		{"version 2 without limits", v2 + "@memory.max=max;@cpu.max=max 100000", "6.9 6.9 NaN 2.5 NaN 1.1 "},
		{"all groups visible", root + strings.ReplaceAll(v2, "@", "@c/") + ".dockerenv=;proc/1/cgroup=0::/c", limited},
		{"no group visible", ".dockerenv=;proc/1/cgroup=0::/", "! ! ! ! ! ! "},
		{"no controller for memory", strings.ReplaceAll(v2, "@memory", "@io"), "! ! NaN 20.0 NaN 1.1 "},
		{"host, version 1", v1 + "@memory/release_agent=;@cpuacct/release_agent=", ofHost},
		{"host, version 2", root, ofHost},
		{"host from an image", root + ".dockerenv=;proc/1/cgroup=0::/init.scope", ofHost},
	} {
		got := ""
		for _, resource := range []string{"memory", "cpu", "load"} {
			files := fstest.MapFS{}
			m := resourceMeter{root: files, processors: 4}
			for i := range int64(2) {
				all := strings.NewReplacer("@", cgroupMount+"/", "#", fmt.Sprint(i+1)).Replace(host + c.files)
				for file := range strings.SplitSeq(strings.TrimSuffix(all, ";"), ";") {
					name, text, _ := strings.Cut(file, "=")
					files[name] = &fstest.MapFile{Data: []byte(text)}
				}

				if n, err := m.measure(time.Unix(10*i, 0), resource); err != nil {
					got += "! "
				} else {
					got += fmt.Sprintf("%.1f ", n)
				}
			}
		}

		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

package handler

import (
	"testing"
	"testing/fstest"
	"time"
)

func TestHostUsageHasTheLimitOfTheContainer(t *testing.T) {
	for _, c := range []struct {
		quota   string
		allowed int
		limit   float64
	}{{"20000 100000", 2, 0.2}, {"max 100000", 2, 0}, {"max 100000", 1, 1}, {"400000 100000", 2, 0}} {
		k := &kernelReader{root: fstest.MapFS{
			"proc/stat":                        {Data: []byte("cpu 100 0 50 900 7 0 50 0\ncpu0 1\ncpu1 1\nctxt 5\n")},
			"sys/fs/cgroup/cgroup.controllers": {},
			"sys/fs/cgroup/cgroup.type":        {},
			"sys/fs/cgroup/cpu.max":            {Data: []byte(c.quota)},
		}}

		if got := k.hostUsage(c.allowed); got != (HostUsage{Cores: 2, Time: 2 * time.Second, Limit: c.limit}) {
			t.Errorf("%s on %d CPUs: got %+v", c.quota, c.allowed, got)
		}
	}
}

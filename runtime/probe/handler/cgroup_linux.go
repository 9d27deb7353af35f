package handler

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
)

// kernelReader reads /proc and /sys for one measurement, and keeps the first error. The files of control groups are
// described in Linux, admin-guide/cgroup-v2 and admin-guide/cgroup-v1.
type kernel struct {
	root fs.FS
	err  error
}

const cgroupMount = "sys/fs/cgroup"

func (k *kernel) fail(err error) {
	if k.err == nil {
		k.err = err
	}
}

func (k *kernel) has(name string) bool {
	_, err := fs.Stat(k.root, name)
	return err == nil
}

// readWords returns the words of a file, or nothing if it cannot be read.
func (k *kernel) words(name string) []string {
	text, _ := fs.ReadFile(k.root, name)
	return strings.Fields(string(text))
}

// readNumber returns the number after a key in a file, or the first number if key is "".
func (k *kernel) number(name, key string) float64 {
	text, err := fs.ReadFile(k.root, name)
	k.fail(err)

	words := strings.Fields(string(text))
	at := slices.Index(words, key) + 1
	n := numberAt(words, at)
	if math.IsNaN(n) || (key != "" && at == 0) {
		k.fail(fmt.Errorf("/%s has no number %s", name, key))
	}

	return n
}

// numberAt returns a word as a number. It returns NaN if the word is missing or is a text, such as max for no limit.
func numberAt(words []string, at int) float64 {
	if at < len(words) {
		if n, err := strconv.ParseFloat(words[at], 64); err == nil {
			return n
		}
	}
	return math.NaN()
}

func (k *kernel) unified() bool { return k.has(cgroupMount + "/cgroup.controllers") }

// cgroupDir returns the directory of the container's control group for a controller, or "" outside of containers.
//
// Engines mount the group of a container in place of the root group. Only the real root has release_agent in version 1,
// and only the real root lacks cgroup.type in version 2. A container that sees all groups uses the group of its first
// process.
func (k *kernel) cgroup(controller string) string {
	mount := cgroupMount + "/" + controller
	if k.unified() {
		mount = cgroupMount
		controller = ""
	}

	switch {
	case k.has(mount+"/cgroup.type") || (k.has(mount+"/tasks") && !k.has(mount+"/release_agent")):
		return mount
	case !k.has(".dockerenv") && !k.has("run/.containerenv"):
		return ""
	}

	for _, line := range k.words("proc/1/cgroup") { // ID:CONTROLLERS:PATH (cgroups(7))
		parts := strings.SplitN(line, ":", 3)
		if len(parts) < 3 || !slices.Contains(strings.Split(parts[1], ","), controller) {
			continue
		}

		if dir := path.Join(mount, strings.TrimSuffix(parts[2], "/init.scope")); k.has(dir + "/cgroup.procs") {
			if dir == mount {
				return "" // a virtual machine that was made from the image of a container
			}
			return dir
		}
	}

	k.fail(errors.New("this is a container, but its control group is not in /" + mount))
	return ""
}

// groupMemoryBytes returns the used memory of a group in bytes. Like docker stats, it leaves out the inactive file
// cache.
func (k *kernel) groupUsed(dir string) float64 {
	if k.unified() {
		return k.number(dir+"/memory.current", "") - k.number(dir+"/memory.stat", "inactive_file")
	}
	return k.number(dir+"/memory.usage_in_bytes", "") - k.number(dir+"/memory.stat", "total_inactive_file")
}

// groupMemoryPercent returns the used part of the memory of a group.
func (k *kernel) groupMemory(dir string, total float64) float64 {
	used := k.groupUsed(dir)
	limit := numberAt(k.words(dir+"/memory.max"), 0)
	if !k.unified() {
		limit = k.number(dir+"/memory.stat", "hierarchical_memory_limit")
	}
	if limit > 0 {
		total = min(total, limit)
	}

	return percent(used, total)
}

// groupCPUTime returns the CPU time that a group has used, in seconds.
func (k *kernel) groupTime(dir string) float64 {
	if k.unified() {
		return k.number(dir+"/cpu.stat", "usage_usec") / 1e6
	}
	return k.number(dir+"/cpuacct.usage", "") / 1e9
}

// groupCPUQuota returns how many of the CPUs the quota of the container allows.
func (k *kernel) groupProcessors(all float64) float64 {
	dir := k.cgroup("cpu")
	quota := k.words(dir + "/cpu.max")
	if !k.unified() {
		quota = append(k.words(dir+"/cpu.cfs_quota_us"), k.words(dir+"/cpu.cfs_period_us")...)
	}

	if share := numberAt(quota, 0) / numberAt(quota, 1); share > 0 {
		return min(all, share)
	}

	return all
}

// groupWaitTimes returns how long each thread of a group has waited for a CPU, in seconds. That is the second field of
// /proc/ID/schedstat (Linux, scheduler/sched-stats). Threads and groups that disappear in the meantime are left out.
func (k *kernel) groupWaits(dir string) map[string]float64 {
	waits := map[string]float64{}
	k.fail(fs.WalkDir(k.root, dir, func(name string, _ fs.DirEntry, _ error) error {
		if base := path.Base(name); base == "tasks" || base == "cgroup.threads" {
			for _, id := range k.words(name) {
				if n := numberAt(k.words("proc/"+id+"/schedstat"), 1); n >= 0 {
					waits[id] = n / 1e9
				}
			}
		}

		return nil
	}))

	return waits
}

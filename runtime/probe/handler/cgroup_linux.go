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
type kernelReader struct {
	root fs.FS
	err  error
}

const cgroupMount = "sys/fs/cgroup"

func (k *kernelReader) fail(err error) {
	if k.err == nil {
		k.err = err
	}
}

func (k *kernelReader) fileExists(name string) bool {
	_, err := fs.Stat(k.root, name)
	return err == nil
}

// readWords returns the words of a file, or nothing if it cannot be read.
func (k *kernelReader) readWords(name string) []string {
	text, _ := fs.ReadFile(k.root, name)
	return strings.Fields(string(text))
}

// readNumber returns the number after a key in a file, or the first number if key is "".
func (k *kernelReader) readNumber(name, key string) float64 {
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

func (k *kernelReader) isCgroupV2() bool { return k.fileExists(cgroupMount + "/cgroup.controllers") }

// cgroupDir returns the directory of the container's control group for a controller, or "" outside of containers.
//
// Engines mount the group of a container in place of the root group. Only the real root has release_agent in version 1,
// and only the real root lacks cgroup.type in version 2. A container that sees all groups uses the group of its first
// process.
func (k *kernelReader) cgroupDir(controller string) string {
	mount := cgroupMount + "/" + controller
	if k.isCgroupV2() {
		mount = cgroupMount
		controller = ""
	}

	switch {
	case k.fileExists(mount+"/cgroup.type") || (k.fileExists(mount+"/tasks") && !k.fileExists(mount+"/release_agent")):
		return mount
	case !k.fileExists(".dockerenv") && !k.fileExists("run/.containerenv"):
		return ""
	}

	for _, line := range k.readWords("proc/1/cgroup") { // ID:CONTROLLERS:PATH (cgroups(7))
		parts := strings.SplitN(line, ":", 3)
		if len(parts) < 3 || !slices.Contains(strings.Split(parts[1], ","), controller) {
			continue
		}

		if dir := path.Join(mount, strings.TrimSuffix(parts[2], "/init.scope")); k.fileExists(dir + "/cgroup.procs") {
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
func (k *kernelReader) groupMemoryBytes(dir string) float64 {
	if k.isCgroupV2() {
		return k.readNumber(dir+"/memory.current", "") - k.readNumber(dir+"/memory.stat", "inactive_file")
	}
	return k.readNumber(dir+"/memory.usage_in_bytes", "") - k.readNumber(dir+"/memory.stat", "total_inactive_file")
}

// groupMemoryPercent returns the used part of the memory of a group.
func (k *kernelReader) groupMemoryPercent(dir string, total float64) float64 {
	used := k.groupMemoryBytes(dir)
	limit := numberAt(k.readWords(dir+"/memory.max"), 0)
	if !k.isCgroupV2() {
		limit = k.readNumber(dir+"/memory.stat", "hierarchical_memory_limit")
	}
	if limit > 0 {
		total = min(total, limit)
	}

	return percent(used, total)
}

// groupCPUTime returns the CPU time that a group has used, in seconds.
func (k *kernelReader) groupCPUTime(dir string) float64 {
	if k.isCgroupV2() {
		return k.readNumber(dir+"/cpu.stat", "usage_usec") / 1e6
	}
	return k.readNumber(dir+"/cpuacct.usage", "") / 1e9
}

// groupCPUQuota returns how many of the CPUs the quota of the container allows.
func (k *kernelReader) groupCPUQuota(all float64) float64 {
	dir := k.cgroupDir("cpu")
	quota := k.readWords(dir + "/cpu.max")
	if !k.isCgroupV2() {
		quota = append(k.readWords(dir+"/cpu.cfs_quota_us"), k.readWords(dir+"/cpu.cfs_period_us")...)
	}

	if share := numberAt(quota, 0) / numberAt(quota, 1); share > 0 {
		return min(all, share)
	}

	return all
}

// groupWaitTimes returns how long each thread of a group has waited for a CPU, in seconds. That is the second field of
// /proc/ID/schedstat (Linux, scheduler/sched-stats). Threads and groups that disappear in the meantime are left out.
func (k *kernelReader) groupWaitTimes(dir string) map[string]float64 {
	waits := map[string]float64{}
	k.fail(fs.WalkDir(k.root, dir, func(name string, _ fs.DirEntry, _ error) error {
		if base := path.Base(name); base == "tasks" || base == "cgroup.threads" {
			for _, id := range k.readWords(name) {
				if n := numberAt(k.readWords("proc/"+id+"/schedstat"), 1); n >= 0 {
					waits[id] = n / 1e9
				}
			}
		}

		return nil
	}))

	return waits
}

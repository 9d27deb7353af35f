package redis

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/disk"
)

// processStatus maps each field of proc_pid_status(5) to the first word of its value. It is empty if the process has
// exited.
type processStatus map[string]string

func readProcess(id string) processStatus {
	p := processStatus{}
	text, _ := os.ReadFile("/proc/" + id + "/status")
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 1 {
			p[strings.TrimSuffix(words[0], ":")] = words[1]
		}
	}

	return p
}

// findServers returns the Redis servers that run on the machine. It leaves out sentinels, which have no data, and the
// children that write a dump.
func findServers() (list []server, _ error) {
	all, err := os.ReadDir("/proc")
	for _, entry := range all {
		p := readProcess(entry.Name())
		dir := "/proc/" + entry.Name()
		if !execwire.NeedsFlush(p["Name"]) {
			continue
		}

		title, _ := os.ReadFile(dir + "/cmdline") // empty if the process has exited
		s := server{name: p["Name"], title: string(title), checkRoom: p.checkRoom}
		isChild := strings.Contains(s.title, "-rdb-") || strings.Contains(s.title, "-aof-")
		if s.title == "" || strings.Contains(s.title, "[sentinel]") ||
			(isChild && readProcess(p["PPid"])["Name"] == s.name) {
			continue
		}

		p.asOwner(func() { // if this is refused, the server is asked
			s.dir, _ = os.Readlink(dir + "/cwd")
			open, _ := filepath.Glob(dir + "/fd/*")
			s.hasAppendOnlyFile = slices.ContainsFunc(open, func(link string) bool {
				file, _ := os.Readlink(link)
				return filepath.Ext(file) == ".aof"
			})
		})

		list = append(list, s)
	}

	return list, err
}

// asOwner calls a function with the file permissions of the process. Root in a container lacks CAP_SYS_PTRACE, so it
// cannot read the links of other accounts (ptrace(2), PTRACE_MODE_READ_FSCREDS).
func (p processStatus) asOwner(do func()) {
	uid, _ := strconv.Atoi(p["Uid"]) // the kernel writes numbers
	gid, _ := strconv.Atoi(p["Gid"])
	done := make(chan struct{})
	go func() {
		defer close(done)

		runtime.LockOSThread() // the thread ends with the goroutine

		// These system calls report no errors (setfsuid(2)).
		_ = syscall.Setfsgid(gid)
		_ = syscall.Setfsuid(uid)
		do()
	}()

	<-done
}

// checkRoom returns an error if the process could not write a dump of the given size to dir. It checks the free space
// if that is known, then creates and removes a temporary file with the permissions of the process.
func (p processStatus) checkRoom(dir string, bytes uint64) (err error) {
	if dir == "" {
		return i18n.Errorf("its folder is not known")
	}

	if free, known := disk.Free(dir); known && free < bytes {
		return i18n.Errorf("%s has %d MiB free, and a dump may need %d MiB", dir, free>>20, bytes>>20+1)
	}

	p.asOwner(func() {
		f, failed := os.CreateTemp(dir, "temp-*.rdb")
		if failed != nil {
			err = i18n.Errorf("it cannot write to %s: %w", dir, errors.Unwrap(failed))
			return
		}
		err = errors.Join(f.Close(), os.Remove(f.Name()))
	})

	return err
}

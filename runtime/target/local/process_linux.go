package local

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/procmark"
)

// inspect returns one process without its environment.
func inspect(pid int) (process, bool) {
	p, err := stat(pid)
	return p, err == nil
}

// stat reads /proc/PID/stat.
func stat(pid int) (process, error) {
	text, err := readFile("/proc/"+strconv.Itoa(pid)+"/stat", make([]byte, 512))
	if err != nil {
		return process{}, err
	}
	return fromStat(pid, text)
}

// readFile reads a file of /proc into a buffer and grows it if necessary. It avoids the overhead of os.File, because
// a table of a thousand processes needs two thousand files.
func readFile(path string, into []byte) ([]byte, error) {
	f, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	defer syscall.Close(f) // it was only read

	into = into[:cap(into)]
	for n := 0; ; {
		got, err := syscall.Read(f, into[n:])
		switch {
		case err == syscall.EINTR:
			continue
		case err != nil:
			return nil, err
		case got <= 0:
			return into[:n], nil
		}

		n += got
		if n == len(into) {
			into = append(into, make([]byte, len(into))...)
		}
	}
}

// fromStat parses the content of stat. The name is in parentheses and may itself contain spaces and parentheses, so
// the last closing one counts.
func fromStat(pid int, text []byte) (process, error) {
	end := bytes.LastIndexByte(text, ')')
	w := strings.Fields(string(text[end+1:]))
	const start = 19
	if end < 0 || len(w) <= start {
		return process{}, i18n.Errorf("read /proc: unexpected format")
	}

	return process{
		pid:     pid,
		state:   w[0][0],
		parent:  number(w[1]),
		group:   number(w[2]),
		session: number(w[3]),
		start:   w[start],
	}, nil
}

// table returns all processes of the host. Those with the marker in their environment are marked and include their
// command line. It does not read the environment of processes that started before oldest, which saves half of the
// time. Environments of other accounts are not readable.
func table(id, oldest string) ([]process, error) {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil, err
	}

	names, err := dir.Readdirnames(-1)
	if err = errors.Join(err, dir.Close()); err != nil {
		return nil, err
	}

	marker := markerOf(id)
	mark := procmark.Machine(id)
	all := make([]process, 0, len(names))
	buffer := make([]byte, 16<<10)
	for _, name := range names {
		pid := number(name)
		if pid == 0 {
			continue
		}

		text, err := readFile("/proc/"+name+"/stat", buffer)
		if gone(err) {
			continue
		}

		p, badly := fromStat(pid, text)
		if err = errors.Join(err, badly); err != nil {
			return nil, err
		}

		const threads = 2 // the parent of kernel threads
		if p.parent != threads && !p.dead() && !before(p.start, oldest) {
			env, err := readFile("/proc/"+name+"/environ", buffer)
			if err != nil && !errors.Is(err, fs.ErrPermission) && !gone(err) {
				return nil, err
			}

			if hasMarker(env, marker) {
				p.marked = true
				p.words = words(pid)
			} else if procmark.Of(pid).Machine() == mark { // it has overwritten its environment, or has another account
				p.marked = true
			}
		}

		all = append(all, p)
	}

	return all, nil
}

// before compares start times, which are counts of ticks since the boot.
func before(a, b string) bool { return len(a) < len(b) || (len(a) == len(b) && a < b) }

// markerOf returns what the environment of each process of a machine contains.
func markerOf(id string) []byte {
	if !strings.HasSuffix(id, anySuffix) {
		id += "\x00"
	}
	return []byte("\x00" + Marker + "=" + id)
}

func hasMarker(env, marker []byte) bool {
	return bytes.HasPrefix(env, marker[1:]) || bytes.Contains(env, marker)
}

// carries reports whether a process with the recorded pid and start time belongs to a machine, because the record may
// have been copied or changed. An unreadable environment proves nothing; an empty one is that of an ended process.
func carries(p process, rec record) bool {
	env, err := os.ReadFile("/proc/" + strconv.Itoa(p.pid) + "/environ")
	return err != nil || len(env) == 0 || hasMarker(env, markerOf(rec.ID))
}

// gone reports whether a process ended while it was read.
func gone(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH) }

func words(pid int) []string {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cmdline")
	if err != nil {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00")
}

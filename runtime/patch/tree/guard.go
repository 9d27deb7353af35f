package tree

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// These errors say why a path stays as it is. They are not failures.
var (
	errEqual   = errors.New("equal")
	errMounted = errors.New("mounted")
	errWritten = errors.New("written")
)

// maxLinks is the limit of Linux for one path (path_resolution(7)).
const maxLinks = 40

// Mounts returns the mount points of this process, except the root.
func Mounts() ([]string, error) {
	text, err := os.ReadFile("/proc/self/mounts")
	return parseMounts(string(text)), err
}

// parseMounts reads the format of getmntent(3).
func parseMounts(text string) (points []string) {
	escapes := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
	for line := range strings.Lines(text) {
		if fields := strings.Split(line, " "); len(fields) > 2 && fields[1] != "/" {
			points = append(points, escapes.Replace(fields[1]))
		}
	}
	return points
}

// resolveLinks returns where a path leads, even if that is missing. links counts the links that were followed. It does
// not follow a link that was copied, because the client names no path below its own links.
func (b *batch) resolveLinks(name string, links *int) string {
	if name == "/" {
		return name
	}

	dir := b.resolveLinks(path.Dir(name), links)
	name = path.Join(dir, path.Base(name))
	target, err := os.Readlink(name)
	if err != nil || *links >= maxLinks || b.ledger.entries[name].Origin != originSame {
		return name
	}

	*links++

	if !path.IsAbs(target) {
		target = dir + "/" + target
	}

	return b.resolveLinks(path.Clean(target), links)
}

// locate resolves the links in the folders above a path. It returns the resulting path and its file info, which is nil
// if the path is missing.
func (b *batch) locate(name string) (string, fs.FileInfo) {
	name = path.Join(b.resolveLinks(path.Dir(name), new(0)), path.Base(name))
	for dir := path.Dir(name); dir != "/"; dir = path.Dir(dir) {
		if info := lstat(dir); info == nil || !info.IsDir() {
			return name, nil
		}
	}
	return name, lstat(name)
}

// lstat is like os.Lstat, but returns nil for a missing path. It ignores other errors too, because they appear when the
// path is changed.
func lstat(name string) fs.FileInfo {
	info, _ := os.Lstat(name)
	return info
}

// isMounted reports whether a path is in a mount, or is a link into one. A volume that has a whole recipe does not
// count.
func (b *batch) isMounted(name string) bool {
	source, _ := b.options.Source(name)
	target := b.resolveLinks(name, new(0))
	return slices.ContainsFunc(b.mounts, func(point string) bool {
		return (isWithin(name, point) || isWithin(target, point)) && !isWithin(source, point)
	})
}

// checkRemovable returns an error that says why a path, or something below it, must stay.
func (b *batch) checkRemovable(top string) error {
	return filepath.Walk(top, func(name string, info fs.FileInfo, err error) error {
		switch {
		case err != nil:
			return err
		case name != top && b.isMounted(name):
			return errMounted
		case info.IsDir() && info.Name() == pythonCache:
			return fs.SkipDir
		case !info.IsDir() && b.isWrittenByProgram(name, info):
			return errWritten
		}

		return nil
	})
}

// isWrittenByProgram reports whether the program has written a file.
func (b *batch) isWrittenByProgram(name string, info fs.FileInfo) bool {
	inherited := b.inherited[name] && b.ledger.entries[name].Origin != originAdopted
	if inherited || lstat(name+"-wal") != nil { // SQLite writes there first (sqlite.org/wal.html)
		return true
	}

	if e, ok := b.ledger.entries[name]; ok {
		return !e.Has(stampOf(info))
	}

	source, since := b.options.Source(name)
	if source == "" {
		since = b.firstAgentStart
	}

	// An image may have times in the future, and entry points change owners, so both times must be recent. A
	// modification time of a whole second was set explicitly, and does not come from the clock.
	modified := info.ModTime()
	changed := changeTime(info)
	return modified.After(since) && changed.After(since) && (modified.Nanosecond() != 0 || changed.Nanosecond() == 0)
}

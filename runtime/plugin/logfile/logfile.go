// Package logfile writes the output of recipes to files.
//
// Each call has its own file (PL-72): logs/PATH/TIME-OPERATION.log. The oldest files of an instance are deleted when
// there are too many.
package logfile

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/files"
)

// Folder describes the folder with the logs of an agent.
type Folder struct {
	Path  string // such as DATA/logs
	Count int    // maximum number of files for each instance; 20 when zero
	Bytes int64  // maximum size of the files of each instance; 16 MiB when zero
}

// File is the log of one call. Its methods may be called from several goroutines.
type File struct {
	mu         sync.Mutex
	f          *os.File
	w          *bufio.Writer
	err        error // the first error; later lines are lost
	afterClose func() error
}

// Create creates the log of a call that begins now. The files of an instance sort by time.
func (d Folder) Create(instance string, op lifecycle.Operation, now time.Time) (*File, error) {
	dir := filepath.Join(d.Path, files.EncodePath(instance))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create the log folder of %s: %w", instance, err)
	}

	for n := range 1000 {
		// If two calls begin in the same millisecond, the later one gets the next free time.
		stamp := now.Add(time.Duration(n) * time.Millisecond).UTC().Format("20060102T150405.000")
		f, err := os.OpenFile(filepath.Join(dir, stamp+"-"+op.String()+".log"),
			os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if errors.Is(err, os.ErrExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("create the log of %s %s: %w", op, instance, err)
		}

		return &File{f: f, w: bufio.NewWriterSize(f, 4<<10), afterClose: func() error { return d.rotate(dir) }}, nil
	}

	return nil, fmt.Errorf("create the log of %s %s: %w", op, instance, os.ErrExist)
}

// Path returns the path of the file.
func (l *File) Path() string { return l.f.Name() }

// Line writes a line. It is the Log function of a plugin.Call. Lines of the error output get a mark (PL-72).
func (l *File) Line(line plugin.Line) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.err != nil {
		return
	}

	if line.Stream == "err" {
		_, l.err = l.w.WriteString("-- ERROR -- ")
	}

	if _, err := l.w.WriteString(line.Text); l.err == nil {
		l.err = err
	}

	if err := l.w.WriteByte('\n'); l.err == nil {
		l.err = err
	}
}

// Close writes the result of the call, closes the file and deletes the oldest files of the instance if there are too
// many. It returns the first error of all writes, because a full disk must not make the recipe fail.
func (l *File) Close(r plugin.Result) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	end := "success"
	if r.Failed() {
		end = r.Error
	}

	_, err := fmt.Fprintf(l.w, "-- %s --\n", end)
	if err := errors.Join(l.err, err, l.w.Flush(), l.f.Close(), l.afterClose()); err != nil {
		return fmt.Errorf("write %s: %w", l.f.Name(), err)
	}

	return nil
}

// rotate deletes the oldest logs of a folder, but never the newest one.
func (d Folder) rotate(dir string) error {
	entries, err := os.ReadDir(dir) // sorted, so by time
	if err != nil {
		return err
	}

	count := d.Count
	limit := d.Bytes
	if count <= 0 {
		count = 20
	}
	if limit <= 0 {
		limit = 16 << 20
	}

	kept := 0
	size := int64(0)
	for i, e := range slices.Backward(entries) {
		info, bad := e.Info()
		if bad != nil || !strings.HasSuffix(e.Name(), ".log") {
			continue
		}

		kept++
		size += info.Size()
		if (kept > count || size > limit) && i < len(entries)-1 {
			err = errors.Join(err, os.Remove(filepath.Join(dir, e.Name())))
		}
	}

	return err
}

// Remove deletes the logs of an instance. Missing logs are not an error.
func (d Folder) Remove(instance string) error {
	if err := os.RemoveAll(filepath.Join(d.Path, files.EncodePath(instance))); err != nil {
		return fmt.Errorf("delete the logs of %s: %w", instance, err)
	}
	return nil
}

package launch

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
)

// maxLogSize is the maximum size of the log file. One older file is kept.
const maxLogSize = 2 << 20

// logWriter writes to a log file of limited size and to a second writer.
type logWriter struct {
	mu     sync.Mutex
	path   string
	f      *os.File
	size   int64
	mirror io.Writer
}

func openLog(path string, mirror io.Writer) (*logWriter, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, fmt.Errorf("make the folder of the agent: %w", err)
	}
	l := &logWriter{path: path, mirror: mirror}
	return l, l.open()
}

func (l *logWriter) open() error {
	f, err := os.OpenFile(l.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("open the log: %w", err)
	}

	info, err := f.Stat()
	if err != nil {
		return errors.Join(fmt.Errorf("open the log: %w", err), f.Close())
	}

	l.size = info.Size()
	l.f = f
	return nil
}

// Write writes a line to the file and to the second writer. Both get the line even if one fails, for instance because
// the disk is full.
func (l *logWriter) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.size > maxLogSize {
		if err := errors.Join(l.f.Close(), os.Rename(l.path, l.path+".1"), l.open()); err != nil {
			l.size = 0 // continue with the open file, if any
		}
	}

	n, err := l.f.Write(line)
	l.size += int64(n)
	_, other := l.mirror.Write(line)

	return len(line), errors.Join(err, other)
}

// Close closes the file.
func (l *logWriter) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.f.Close()
}

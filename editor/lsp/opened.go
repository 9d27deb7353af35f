package lsp

import (
	"io/fs"
	"strings"
	"time"
)

// memoryFile is a text that can be read like a file.
type memoryFile struct {
	*strings.Reader
	info memoryFileInfo
}

// Stat returns the name and size of the text.
func (o *memoryFile) Stat() (fs.FileInfo, error) { return o.info, nil }

// Close does nothing.
func (o *memoryFile) Close() error { return nil }

// memoryFileInfo describes a text as a file.
type memoryFileInfo struct {
	name string
	size int64
}

func (i memoryFileInfo) Name() string     { return i.name }
func (i memoryFileInfo) Size() int64      { return i.size }
func (memoryFileInfo) Mode() fs.FileMode  { return 0o644 }
func (memoryFileInfo) ModTime() time.Time { return time.Time{} }
func (memoryFileInfo) IsDir() bool        { return false }
func (memoryFileInfo) Sys() any           { return nil }

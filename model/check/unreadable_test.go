package check_test

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
)

// unreadable is a file system in which one file cannot be opened.
type unreadable struct {
	fstest.MapFS
	name string
}

func (u unreadable) Open(name string) (fs.File, error) {
	if name == u.name {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
	}
	return u.MapFS.Open(name)
}

func (u unreadable) ReadFile(name string) ([]byte, error) {
	if name == u.name {
		_, err := u.Open(name)
		return nil, err
	}
	return u.MapFS.ReadFile(name)
}

// closed is a file system with a folder whose files cannot even be found.
type closed struct {
	fstest.MapFS
	folder string
}

func (c closed) Stat(name string) (fs.FileInfo, error) {
	if strings.HasPrefix(name, c.folder+"/") {
		return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrPermission}
	}
	return c.MapFS.Stat(name)
}

// A file in a folder without permission is not called missing.
func TestClosedFolder(t *testing.T) {
	_, found := check.Dir(closed{withFiles(nil), "instances"}, load.Options{})
	same(t, inFolders(found, "instances"), "", []string{
		"i:1:1 P_IO_ERROR (stat instances/model.instances: permission denied)",
	})
}

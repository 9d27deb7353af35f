package handler

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/runtime/probe"
)

// newFileCheck returns a Func that measures whether a file or folder exists, and deletes it if the check says so
// (PRB-20).
func newFileCheck(c *probe.Check, instance *Instance) Func {
	name := c.Source
	if rest, ok := strings.CutPrefix(name, "%TMP%"); ok {
		name = os.TempDir() + rest
	}

	name = instance.absPath(name)
	return func(context.Context) ([]probe.Measurement, error) {
		_, err := os.Stat(name)
		if errors.Is(err, fs.ErrNotExist) {
			return singleResult(boolMeasurement(false), name+" does not exist")
		}
		if err != nil {
			return nil, err
		}

		if !c.Delete {
			return singleResult(boolMeasurement(true), name+" exists")
		}

		if err := instance.deleteFile(name); err != nil {
			return nil, err
		}

		return singleResult(boolMeasurement(true), name+" existed and was deleted")
	}
}

// deleteFile deletes a file, or a folder with its content. It must be in the directory of the instance or in a folder
// of Deletable. Links cannot lead out of these.
func (instance *Instance) deleteFile(name string) error {
	parent, err := filepath.EvalSymlinks(filepath.Dir(name))
	if err != nil {
		return err
	}

	for _, dir := range append([]string{instance.Dir}, instance.Deletable...) {
		dir, err := filepath.EvalSymlinks(dir)
		if err != nil {
			continue // it does not exist, so the file is not in it
		}

		inner, err := filepath.Rel(dir, filepath.Join(parent, filepath.Base(name)))
		if err != nil || inner == "." || !filepath.IsLocal(inner) {
			continue
		}

		root, err := os.OpenRoot(dir)
		if err != nil {
			return err
		}

		return errors.Join(root.RemoveAll(inner), root.Close())
	}

	return fmt.Errorf("%s is not deleted: it is neither in the directory of the instance nor in a temporary folder; "+
		"the setting probe-delete-anywhere of the agent allows it", name)
}

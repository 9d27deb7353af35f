package scaffold

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
)

// emptyFiles are the files of an application that has one machine type and no software.
var emptyFiles = map[string]string{
	"descriptor/application.properties": "name = Empty\nversion = 1.0\ndsl-id = roboconf-1.0\n\ngraph-entry-point = main.graph\n",
	"descriptor/application.rollout":    rollout.Starter,
	"graph/main.graph":                  "# What all machines have in common.\nVM {\n\tinstaller: target;\n}\n",
	"graph/VM/target.properties":        "id = empty-docker\nname = Containers for the empty sample\nhandler = docker\n",
}

// CreateEmpty creates an application without software and names it after its folder. The folder may already exist and
// contain other files, such as a source tree.
func CreateEmpty(dir string) error {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return err
	}

	if _, statErr := os.Stat(dir); statErr != nil {
		err = createEmpty(dir, filepath.Base(abs))
	} else {
		err = addEmpty(abs)
	}

	if err != nil {
		return i18n.Errorf("create %s: %w", dir, err)
	}

	return nil
}

func createEmpty(dir, name string) error {
	return createAtomically(dir, name, func(tmp string) error {
		if err := writeFiles(tmp, emptyFiles); err != nil {
			return err
		}
		return personalizeSample(tmp, "empty", name)
	})
}

// addEmpty adds the folders of an empty model to an existing folder.
func addEmpty(dir string) error {
	for _, name := range append([]string{"scheduler"}, modelFolders...) {
		if _, err := os.Lstat(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			return i18n.Errorf("it has %s already, a name that the model needs; "+
				"roboconf init keeps the model in a folder of its own", name)
		}
	}

	tmp, err := os.MkdirTemp(dir, ".roboconf-new-*")
	if err != nil {
		return errors.Unwrap(err)
	}
	defer os.RemoveAll(tmp)

	model := filepath.Join(tmp, "model")
	err = createEmpty(model, filepath.Base(dir))
	for _, name := range []string{"graph", "instances", "descriptor"} {
		if err == nil {
			err = os.Rename(filepath.Join(model, name), filepath.Join(dir, name))
		}
	}

	return err
}

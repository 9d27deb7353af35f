// Package jsonfile stores a value in a private JSON file with a format version.
package jsonfile

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

// Read returns the value in a file, or the zero value if the file does not exist. It fails if the field "version" is
// greater than newest.
func Read[T any](file string, newest int) (value T, err error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return value, nil
	} else if err != nil {
		return value, err
	}

	var head struct{ Version int }
	if json.Unmarshal(text, &head) == nil && head.Version > newest {
		return value, i18n.Errorf("%s has the format %d, of a newer version of roboconf; use that one",
			file, head.Version)
	}

	if err := json.Unmarshal(text, &value); err != nil {
		return value, i18n.Errorf("%s is damaged; restore it or delete it: %w", file, err)
	}

	return value, nil
}

// Write replaces a file atomically. It creates the folder if necessary.
func Write[T any](file string, value T) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}

	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}

	return atomicfile.Write(file, append(text, '\n'), 0o600)
}

// Package settings reads the properties files of recipes.
//
// It trims keys and values like package model/properties, which the editor uses.
package settings

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/codec/javaprops"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Entry is a line of a properties file.
type Entry = javaprops.Entry

// maxFileSize is the maximum size of a properties file in bytes.
const maxFileSize = 1 << 20

// Read reads a properties file; found is false when it does not exist.
func Read(path string) (entries []Entry, found bool, err error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, i18n.Errorf("read settings: %w", err)
	}
	defer f.Close()

	data, err := io.ReadAll(io.LimitReader(f, maxFileSize+1))
	if err != nil {
		return nil, false, i18n.Errorf("read settings: %w", err)
	}
	if len(data) > maxFileSize {
		return nil, false, i18n.Errorf("read settings: %s has more than %d bytes", path, maxFileSize)
	}

	text, _ := textfile.Decode(data)
	return Parse(text), true, nil
}

// Parse parses the text of a properties file. Every text is valid. Entries are in their order, and a key may occur
// twice.
func Parse(text string) []Entry {
	entries, _ := javaprops.Decode(text) // invalid escape sequences are used as they are written
	for i, e := range entries {
		e.Value = strings.TrimRightFunc(e.Value, func(c rune) bool { return c <= ' ' })
		entries[i].Key = textfile.Trim(e.Key)
		entries[i].Value = textfile.Trim(e.Value)
	}
	return entries
}

// File is the name of the file with the settings of a recipe.
const File = "recipe.properties"

// Line returns the line number of a key in the settings of the recipe in dir, or 0 if the key is not there.
func Line(dir, key string) (line int) {
	entries, _, _ := Read(filepath.Join(dir, File)) // Timeout reports errors
	for _, e := range entries {
		if strings.EqualFold(e.Key, key) {
			line = e.Line
		}
	}
	return line
}

// Value returns the value of a key in the settings of the recipe in dir, or "" if the key is not there.
func Value(dir, key string) (value string) {
	entries, _, _ := Read(filepath.Join(dir, File)) // Timeout reports errors
	for _, e := range entries {
		if e.Key == key || (strings.HasPrefix(key, "timeout.") && strings.EqualFold(e.Key, key)) {
			value = e.Value
		}
	}
	return value
}

// Timeout returns the time limit of an operation from the file recipe.properties in the directory of the instance
// (PL-70). set is false when the file contains none. A number without a unit means seconds.
func Timeout(dir string, op lifecycle.Operation) (limit time.Duration, set bool, err error) {
	entries, _, err := Read(filepath.Join(dir, File))
	if err != nil {
		return 0, false, err
	}

	for _, e := range entries {
		if !strings.EqualFold(e.Key, "timeout."+op.String()) {
			continue
		}

		limit, set = model.ParseDuration(e.Value)
		if !set {
			return 0, false, i18n.Errorf("read %s in recipe.properties, line %d: %q is not a duration up to 24h, "+
				"such as 90s or 15m", e.Key, e.Line, e.Value)
		}
	}

	return limit, set, nil // the last entry wins, as in every properties file
}

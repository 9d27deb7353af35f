package main

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/samples"
	"github.com/roboconf/workbench/tui"
)

// tour returns the guided tour, which uses the lamp sample. A marker file records that the user took it.
func (p userConfig) tour() *tui.Tour {
	t := &tui.Tour{Open: tourCopy, Take: func() error { return nil }}
	if p.sessions != "" {
		file := filepath.Join(filepath.Dir(p.sessions), "toured")
		_, err := os.Stat(file)
		t.Taken = err == nil
		t.Take = func() error { return replace(file, nil) }
	}
	return t
}

// tourPrefix starts the name of the temporary folder of a tour.
const tourPrefix = "roboconf-tour-"

// tourCopy creates a temporary copy of the sample for the tour.
func tourCopy() (string, error) {
	lamp, err := samples.Find("lamp")
	if err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp("", tourPrefix)
	if err != nil {
		return "", fmt.Errorf("begin the tour: %w", err)
	}
	dir = filepath.Join(dir, lamp.Name)
	return dir, createFrom(dir, lamp, "")
}

package kits

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/kitfile"
	"github.com/roboconf/workbench/cmd/roboconf/internal/userconfig"
	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/trust"
)

// loadedKits records the paths of the projects and exercises that a user's kits have unpacked, so that doctor finds
// them from any folder.
type loadedKits struct {
	Version int      `json:"version"`
	Paths   []string `json:"paths"` // a folder is a project, a file has exercises

	file string
}

const recordVersion = 1

func readRecord() (loadedKits, error) {
	home, err := userconfig.DataHome(os.Getenv)
	if err != nil {
		return loadedKits{}, err
	}

	file := filepath.Join(home, "kits.json")
	r, err := jsonfile.Read[loadedKits](file, recordVersion)
	r.Version = recordVersion
	r.file = file

	return r, err
}

// addAndSave adds the entries of a kit that was unpacked into dir, and writes the record.
func (r loadedKits) addAndSave(dir string, x kitfile.Index) error {
	for _, name := range x.Entries() {
		r.Paths = append(r.Paths, trust.Folder(filepath.Join(dir, name)))
	}
	r.Paths = slices.Compact(slices.Sorted(slices.Values(r.Paths)))
	return jsonfile.Write(r.file, r)
}

// InUse reports whether the user has loaded a kit, and a survey has found something that runs without network.
func InUse(survey []Readiness) bool {
	r, err := readRecord()
	return err == nil && appdir.IsRegular(r.file) &&
		slices.ContainsFunc(survey, func(r Readiness) bool { return r.Runs })
}

// removeRecord removes the record of the loaded kits.
func removeRecord() error {
	r, err := readRecord()
	if err != nil || !appdir.IsRegular(r.file) {
		return err
	}
	return os.Remove(r.file)
}

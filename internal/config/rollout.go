package config

import (
	"io/fs"
	"path"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
)

// RolloutPath returns the file that replaces model.RolloutFile in an environment.
func RolloutPath(environment string) string { return Environments + "/" + environment + rollout.Ext }

// Rollouts returns the paths of the rollout files. The first is the application's file in the folder base, which may be
// missing. The files of the environments follow. fsys may be nil.
func Rollouts(fsys fs.FS, base string) []string {
	files := []string{path.Join(base, model.RolloutFile)}
	if fsys != nil {
		for _, name := range namesWithExtension(fsys, Environments, rollout.Ext) {
			files = append(files, RolloutPath(name))
		}
	}
	return files
}

package deployment

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
)

// ModelFolder is the name of the folder that has the model of a project.
const ModelFolder = "roboconf"

// ProjectOf returns the folder that the paths of images start at, for the absolute folder of a model.
func ProjectOf(source string) string {
	if filepath.Base(source) == ModelFolder {
		return filepath.Dir(source)
	}
	return source
}

// LockPath returns the file with the last build of an application for an environment. root is that of Root.
func LockPath(root, source, environment string) string {
	if real, err := absolute(source); err == nil {
		source = real
	}
	sum := sha256.Sum256([]byte(In(source, environment)))
	return filepath.Join(filepath.Dir(root), "builds", fmt.Sprintf("%x.json", sum[:12]))
}

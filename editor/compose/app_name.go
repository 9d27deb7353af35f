package compose

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/compose-spec/compose-go/v2/loader"
)

// projectNameForFolder returns the name that Compose gives to a project in dir by default.
func projectNameForFolder(dir string) string {
	return cmp.Or(loader.NormalizeProjectName(filepath.Base(dir)), "app")
}

// applicationName returns the name of a new application for a project in dir. Compose drops non-ASCII letters from the
// name of a folder. A hash is added in that case, because projects with the same name share their data on a server.
func applicationName(project, dir string) string {
	folder := filepath.Base(dir)
	lostLetters := strings.ContainsFunc(folder, func(r rune) bool { return r > unicode.MaxASCII })
	isFromFolder := project == projectNameForFolder(dir)

	if project != "" && unicode.IsDigit(rune(project[0])) { // Compose allows that, but a model does not
		project = "app-" + project
	}

	if !lostLetters || !isFromFolder {
		return project
	}

	sum := sha256.Sum256([]byte(folder))

	return fmt.Sprintf("%s-%x", strings.TrimRight(project, "-_"), sum[:3])
}

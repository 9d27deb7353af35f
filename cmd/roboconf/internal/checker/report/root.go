package report

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

// rootDir is the absolute folder that paths in reports are relative to: GITHUB_WORKSPACE in a GitHub workflow,
// otherwise the current folder.
type rootDir string

func rootFolder() rootDir {
	if workspace := os.Getenv("GITHUB_WORKSPACE"); filepath.IsAbs(workspace) {
		return rootDir(filepath.Clean(workspace))
	}

	dir, err := os.Getwd()
	if err != nil {
		return "" // paths are then absolute
	}

	return rootDir(dir)
}

// relative returns the path relative to the root, with slashes. It returns false if the path is outside of the root.
func (r rootDir) relative(path string) (string, bool) {
	abs, err := filepath.Abs(path)
	if err != nil || r == "" {
		return "", false
	}

	rel, err := filepath.Rel(string(r), abs)
	if err != nil || rel == ".." || strings.HasPrefix(rel, ".."+string(filepath.Separator)) {
		return "", false
	}

	return filepath.ToSlash(rel), true
}

// uri returns the URI of the root.
func (r rootDir) uri() string { return fileURI(string(r)) + "/" }

// fileURI returns the file URI of an absolute path.
func fileURI(path string) string {
	slashed := filepath.ToSlash(path)
	if !strings.HasPrefix(slashed, "/") {
		slashed = "/" + slashed // C:/ on Windows
	}
	return strings.TrimSuffix((&url.URL{Scheme: "file", Path: slashed}).String(), "/")
}

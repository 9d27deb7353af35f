package kits

import (
	"context"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/kitfile"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

var (
	// privateNamePattern matches files with variables or logins, and the files that describe the trainer's servers.
	privateNamePattern = regexp.MustCompile(
		`(^|/)(\.env\.[^/]*|[^/]*\.env|\.envrc|\.netrc|\.pypirc|\.git-credentials|\.roboconf/(targets|environments)/.*)$`)
	exampleNamePattern = regexp.MustCompile(`(^|[.-])(example|sample|template|dist)(\.env)?$`)
	privateTextPattern = regexp.MustCompile(`(\A\s*|-----\s+|"private_key":\s*")-----BEGIN [A-Z ]*PRIVATE KEY|` +
		`(?m)^(//\S+:)?_(auth|authToken|password)=[^$]`)
)

// copyProject copies the files that git sees, except for private files, and returns the names of the files that it left
// out. without has paths to skip, relative to the project.
func copyProject(ctx context.Context, from, to string, without ...string) (left []string, err error) {
	files, err := gitfiles.Files(ctx, from, without...)
	if err != nil {
		return nil, err
	}

	ofLab := labFiles(from)
	for _, f := range files {
		copied := false
		private := privateNamePattern.MatchString(f.Name) && !exampleNamePattern.MatchString(path.Base(f.Name))
		if !private && !slices.Contains(ofLab, f.Name) && path.Ext(f.Name) != ".kit" {
			if copied, err = copyIfPublic(f, filepath.Join(from, f.Name), filepath.Join(to, f.Name)); err != nil {
				return nil, err
			}
		}

		if !copied {
			left = append(left, f.Name)
		}
	}

	return left, nil
}

// labFiles returns the env files that the model of a project only uses in the lab.
func labFiles(dir string) (names []string) {
	if t, err := template.Read(appdir.ModelOf(dir)); err == nil { // an error is reported later, for the copy
		for _, spec := range t.Images {
			for _, name := range image.LabFiles(spec.Values[image.KeyEnvFiles]) {
				names = append(names, path.Clean(name))
			}
		}
	}

	return names
}

// copyIfPublic copies a file, unless it contains a key or is a link that leads out of its project.
func copyIfPublic(f gitfiles.File, from, to string) (copied bool, err error) {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return false, err
	}

	if f.Info.Mode()&fs.ModeSymlink != 0 {
		target, err := os.Readlink(from)
		if err != nil || !kitfile.StaysInside(f.Name, target) {
			return false, err
		}
		return true, os.Symlink(target, to)
	}

	text, err := os.ReadFile(from)
	if err != nil || privateTextPattern.Match(text[:min(len(text), 16<<10)]) {
		return false, err
	}

	return true, os.WriteFile(to, text, kitfile.Permissions(f.Info.Mode()))
}

package harden

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/model/image"
)

var (
	// codeFile matches the names of source files, dependency lists and Dockerfiles.
	codeFile = regexp.MustCompile(`\.(py|[cm]?js|ts|rb|php|go|java|kt|cs|rs|ex|prisma|properties)$|Dockerfile|` +
		`^(package\.json|requirements\.txt|Gemfile|pom\.xml)$`)
	// storageSigns matches embedded databases, the file uploads of common frameworks, and the volumes of a Dockerfile.
	storageSigns = regexp.MustCompile(`(?m)(?i:sqlite|jdbc:h2:file|lowdb|tinydb|bbolt|request\.files|upload_(folder|dir))|` +
		`MEDIA_ROOT|multer|move_uploaded_file|UploadFile|FormFile|MultipartFile|has_(one|many)_attached|^VOLUME\s`)
	// ignoredFolder matches the folders that contain no code of the running program.
	ignoredFolder = regexp.MustCompile(`^(\..+|node_modules|vendor|venv|tests?|roboconf)$`)
)

// findUndeclaredStorage looks for a sign that the image of a component stores data that its recipe does not declare. It
// returns the file whose code seems to store data, or the name of an image or folder whose code cannot be read. It
// returns "" if there is no such sign.
func (a Application) findUndeclaredStorage(component string) (found string) {
	const maxFiles, maxFileSize = 3000, 1 << 18

	spec := a.Snapshot.Result.Images[component]
	if spec == nil {
		return ""
	}

	build := spec.Values[image.KeyBuild]
	if build == "" {
		return spec.Values[image.KeyImage]
	}

	project := filepath.Join(a.Dir, a.Snapshot.Result.Base)
	if abs, err := filepath.Abs(project); err == nil && filepath.Base(abs) == image.ModelFolder {
		project = filepath.Dir(abs)
	}

	files := os.DirFS(filepath.Join(project, build))
	count := 0
	err := fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		count++
		switch {
		case err != nil:
			return err
		case count > maxFiles:
			return fs.ErrInvalid
		case e.IsDir() && ignoredFolder.MatchString(e.Name()):
			return fs.SkipDir
		case !e.Type().IsRegular() || !codeFile.MatchString(e.Name()):
			return nil
		}

		if info, err := e.Info(); err != nil || info.Size() > maxFileSize {
			return err
		}

		code, err := fs.ReadFile(files, name)
		if storageSigns.Match(code) {
			found = filepath.ToSlash(filepath.Join(build, name))
			return fs.SkipAll
		}

		return err
	})
	if err != nil {
		return strings.TrimSuffix(build, "/") + "/"
	}

	return found
}

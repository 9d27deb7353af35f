package build

import (
	"io/fs"
	"os"
	"regexp"

	"github.com/roboconf/workbench/model/packages"
)

var imageKeyPattern = regexp.MustCompile(`(?m)(^|\r)\W*(image|build|env-files)\b`)

// MayHaveImages reports whether a recipe in the folder of an application seems to name an image or env files. It is
// much faster than loading the model, so that a save in any other application costs nothing.
func MayHaveImages(dir string) (found bool) {
	fsys := os.DirFS(dir)
	for _, start := range []string{"graph", packages.Dir, "src/main/model"} {
		// Errors are ignored here, because the plan reports them.
		_ = fs.WalkDir(fsys, start, func(name string, d fs.DirEntry, err error) error {
			if err == nil && d.Name() == "recipe.properties" {
				text, _ := fs.ReadFile(fsys, name)
				found = found || imageKeyPattern.Match(text)
			}
			return nil
		})
	}

	return found
}

package build

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
)

// uploadFolderPattern matches the path of a folder for uploads. It does not match paths with wildcards.
var uploadFolderPattern = regexp.MustCompile(`^([\w-]+/)*(uploads?|media|mediafiles|attachments)$`)

// addUploadVolumes gives a volume to each upload folder inside a copied mount, such as .:/app. Otherwise uploads would
// exist only in one container, so that no backup would contain them and no temporary replica could share them.
func (c *component) addUploadVolumes(layer *mountLayer, mount image.Volume, files []gitfiles.File) {
	for _, name := range uploadFolders(c.workTree, files) {
		source := filepath.Join(c.workTree, filepath.FromSlash(name))
		below, err := filepath.Rel(mount.Source, source)
		if err != nil || below == "." || !filepath.IsLocal(below) {
			continue
		}

		target := path.Join(mount.Target, filepath.ToSlash(below))
		isOtherMount := func(folder string) bool { return isWithin(folder, target) && !isWithin(folder, mount.Target) }
		if slices.ContainsFunc(c.mountTargets, isOtherMount) {
			continue
		}

		volume := "project-" + slug(name)
		c.containerProperties[model.DockerMountPrefix+target] = volume + ":" + target
		c.mountTargets = append(c.mountTargets, target)
		layer.copies = append(layer.copies, [2]string{emptyFolder, target})
		// A Dockerfile may have copied the uploads of the lab.
		layer.removedPaths = append(layer.removedPaths, target)
		c.notes = append(c.notes, fmt.Sprintf("the volume %s keeps the uploads in %s", volume, c.displayPath(source)))
	}
}

// uploadFolders returns the upload folders that have no committed content: folders that a .gitignore names, and folders
// that contain only a placeholder. It only reads tracked files, so that each clone gets the same volumes.
func uploadFolders(tree string, files []gitfiles.File) []string {
	var folders []string
	for _, f := range files {
		if !f.Tracked || hasContent(f) {
			continue
		}

		folders = append(folders, path.Dir(f.Name))
		if path.Base(f.Name) != ".gitignore" {
			continue
		}

		// A read error is reported later, when the file is copied.
		text, _ := os.ReadFile(filepath.Join(tree, filepath.FromSlash(f.Name)))
		for line := range strings.Lines(string(text)) {
			pattern := strings.Trim(strings.TrimRight(strings.TrimSpace(line), "*"), "/")
			folders = append(folders, path.Join(path.Dir(f.Name), pattern))
		}
	}

	folders = slices.DeleteFunc(folders, func(folder string) bool {
		isCommitted := func(f gitfiles.File) bool {
			return f.Tracked &&
				hasContent(f) && strings.HasPrefix(f.Name, folder+"/")
		}
		return !uploadFolderPattern.MatchString(folder) || slices.ContainsFunc(files, isCommitted)
	})

	return slices.Compact(slices.Sorted(slices.Values(folders)))
}

package build

import (
	"context"
	"path"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/model/image"
)

// The lab writes its data into mounted folders, and git does not always ignore those files. A release must not get
// them.
var (
	// The suffixes after the dash are listed in "Temporary Files Used By SQLite".
	databaseFilePattern = regexp.MustCompile(`\.(sqlite3?|db)(-wal|-shm|-journal)?$`)
	dataFolderPattern   = regexp.MustCompile(`(data|uploads?|media|storage|logs?)$`)
)

func isLabDatabase(f gitfiles.File) bool {
	return !f.Tracked && databaseFilePattern.MatchString(f.Name)
}

// isLabData reports whether the mounted folder source, which contains files, holds data that the lab has written. All
// components that mount the folder get the same answer.
func (p *project) isLabData(source string, files []gitfiles.File) bool {
	isOfProject := func(f gitfiles.File) bool {
		return (f.Tracked && hasContent(f)) ||
			sourceFilePattern.MatchString(f.Name)
	}
	if source == p.Project || slices.ContainsFunc(files, isOfProject) {
		return false
	}

	for _, c := range p.sortedComponents() {
		for _, v := range c.bindMounts {
			forData := dataFolderPattern.MatchString(source) || c.isImageVolume(v.Target)
			if forData && !v.ReadOnly && realPath(v.Source) == source {
				return true
			}
		}
	}

	return false
}

func (c *component) isImageVolume(target string) bool {
	return slices.ContainsFunc(c.imageConfig.Volumes, func(folder string) bool {
		return path.Join("/", folder) == target
	})
}

// keepWrittenFiles makes the files that the program writes to a copied mount outlive its container.
// The engine does not list changes below a volume of the image.
func (c *component) keepWrittenFiles(l *mountLayer, v image.Volume) {
	if c.isImageVolume(v.Target) { // the engine lists no changes there
		c.anonymousVolumes = append(c.anonymousVolumes, v.Target)
	} else {
		l.keptTargets = append(l.keptTargets, v.Target)
	}
}

// builtInDatabases returns the paths below the target of a mount to which a Dockerfile may have copied databases of the
// lab.
func (c *component) builtInDatabases(ctx context.Context, v image.Volume, all []gitfiles.File) (list []string) {
	if !c.built {
		return nil
	}

	names := ignoredByGit(ctx, v.Source)
	for _, f := range c.filesAt(v.Source, all) {
		if name, err := filepath.Rel(v.Source, filepath.Join(c.workTree, f.Name)); err == nil && !f.Tracked {
			names = append(names, filepath.ToSlash(name))
		}
	}

	for _, name := range names {
		if databaseFilePattern.MatchString(name) {
			list = append(list, path.Join(v.Target, name))
		}
	}

	return list
}

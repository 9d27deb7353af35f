package build

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/build/route"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// maxHashedFileSize is the size above which a mounted file is compared by its size and time, not by its content.
const maxHashedFileSize = 4 << 20

// mountedFile is a file of this host that a job reads through a mount.
type mountedFile struct {
	hostPath      string
	containerPath string
	info          fs.FileInfo
}

func (c *component) isJob() bool { return c.Template.App.Graph.Policy(c.name).Job }

// mountUse classifies a mounted folder as code, as the input of a job, or as a job's own folder. hasWorkDir says
// whether the folder contains the working directory of the program.
func (c *component) mountUse(v image.Volume, hasWorkDir bool) route.Use {
	dir := realPath(v.Source)
	mountsIt := func(other *component) bool {
		return !other.isJob() &&
			slices.ContainsFunc(other.bindMounts, func(b image.Volume) bool { return realPath(b.Source) == dir })
	}

	hasProject := isWithin(dir, realPath(c.Project))
	hasSharedCode := hasWorkDir && (c.build != nil || len(c.dependencies) > 0)

	switch {
	case !c.isJob() || hasProject || hasSharedCode || slices.ContainsFunc(c.sortedComponents(), mountsIt):
		return route.Code
	case v.ReadOnly:
		return route.JobInput
	default:
		return route.JobFolder
	}
}

// isInputFile reports whether the mount of a single file is an input of a job. A writable file only counts if it is
// code, because it may be the job's database.
func (c *component) isInputFile(v image.Volume) bool {
	return c.isJob() && c.mayHaveInputs(v) && (v.ReadOnly || route.IsCode(v.Source))
}

// mayHaveInputs reports whether a mount is a real bind mount of a path that belongs to the project or contains its
// migrations. Other paths of the host, such as /etc or a socket, change for unrelated reasons.
func (c *component) mayHaveInputs(v image.Volume) bool {
	if _, replaced := c.replacedMounts[v.Target]; replaced {
		return false
	}

	return isWithin(c.workTree, realPath(v.Source)) || route.IsMigration(filepath.Base(v.Source)+"/")
}

func (c *component) isJobWithMountedInputs() bool {
	return c.isJob() && slices.ContainsFunc(c.bindMounts, c.mayHaveInputs)
}

// lockMountedFiles adds the digest of the files that a job mounts to locked, so that the job runs again when they
// change. As in live reload, a job that seems to delete data is left alone, and noteDeletions warns about it.
func (c *component) lockMountedFiles(ctx context.Context, locked *template.Locked) {
	if !c.isJobWithMountedInputs() {
		return
	}

	routes := c.routes()
	own := routes[slices.IndexFunc(routes, func(r *route.Route) bool { return r.Component == c.name })]
	if own.Setup.Deletes {
		return
	}

	files := c.mountedFiles(ctx, own)
	digest := digestMountedFiles(files)

	if c.ranWithoutDigest(files, digest) {
		locked.AdoptedMounts = digest
		return
	}

	locked.Properties[template.MountsKey] = digest
}

// ranWithoutDigest reports whether the previous lock has the job without a digest, as earlier versions wrote it, and
// the files of the job have not changed since.
func (c *component) ranWithoutDigest(files []mountedFile, digest string) bool {
	info, err := os.Stat(c.Previous)
	if err != nil {
		return false
	}

	var lock template.Lock
	text, err := os.ReadFile(c.Previous)
	if err != nil || json.Unmarshal(text, &lock) != nil {
		return false
	}

	previous, wasLocked := lock.Components[c.name]
	switch {
	case !wasLocked || previous.Properties[template.MountsKey] != "":
		return false
	case previous.AdoptedMounts != "":
		return previous.AdoptedMounts == digest
	}

	return !slices.ContainsFunc(files, func(f mountedFile) bool { return f.info.ModTime().After(info.ModTime()) })
}

// mountedFiles returns the input files of a job, sorted by their path in the container.
func (c *component) mountedFiles(ctx context.Context, r *route.Route) []mountedFile {
	var files []mountedFile
	for _, v := range c.bindMounts {
		source := realPath(v.Source)
		info, err := os.Stat(source)

		switch {
		// Skip the mount. The engine creates a folder that is missing.
		case err != nil || !c.mayHaveInputs(v):
		case info.IsDir():
			files = append(files, c.inputFilesInFolder(ctx, v, r)...)
		case info.Mode().IsRegular() && c.isInputFile(v):
			files = append(files, mountedFile{source, v.Target, info})
		}
	}

	slices.SortFunc(files, func(a, b mountedFile) int { return cmp.Compare(a.containerPath, b.containerPath) })

	return files
}

// inputFilesInFolder returns the input files in a mounted folder. These are the files that git sees, except files that
// programs may write.
func (c *component) inputFilesInFolder(ctx context.Context, v image.Volume, r *route.Route) []mountedFile {
	dir := realPath(v.Source)

	// Listing an ignored folder directly would return its files. If the job can write to that folder, they are its
	// output, so the listing starts at the work tree.
	root := dir
	if !v.ReadOnly && isWithin(c.workTree, dir) {
		root = c.workTree
	}

	listed, err := gitfiles.Query{Dir: root, Also: c.Source}.Files(ctx)
	if err != nil && root != dir {
		root = dir
		listed, err = gitfiles.Query{Dir: root, Also: c.Source}.Files(ctx)
	}

	if err != nil {
		c.Progress(i18n.Textf("%s does not run again when a file in %s changes: %v", c.name, c.displayPath(dir), err))
		return nil
	}

	var files []mountedFile
	for _, f := range listed {
		file := filepath.Join(root, f.Name)
		name, isInside := route.Inside(dir, file)
		isOfModel := c.Source != c.Project && isWithin(c.Source, file) && !isWithin(c.Source, dir)
		isCommitted := f.Tracked && !databaseFilePattern.MatchString(name)

		if isInside && !isOfModel && r.IsInput(dir, name, isCommitted) {
			files = append(files, mountedFile{file, path.Join(v.Target, name), f.Info})
		}
	}

	return files
}

// digestMountedFiles returns a digest of the container paths and the contents of files.
func digestMountedFiles(files []mountedFile) string {
	sum := sha256.New()
	for _, f := range files {
		// Writing to a hash never fails.
		_, _ = io.WriteString(sum, f.containerPath+"\x00"+f.fingerprint()+"\x00")
	}

	return fmt.Sprintf("%.8x", sum.Sum(nil))
}

// fingerprint returns a text that changes with the content of a file, or with the target of a link.
func (f mountedFile) fingerprint() string {
	if f.info.Mode()&fs.ModeSymlink != 0 {
		// A link that has disappeared also gets a different fingerprint.
		target, _ := os.Readlink(f.hostPath)

		return target
	}

	if f.info.Size() <= maxHashedFileSize {
		if content, err := os.ReadFile(f.hostPath); err == nil {
			return fmt.Sprintf("%x", sha256.Sum256(content))
		}
	}

	return fmt.Sprint(f.info.Size(), f.info.ModTime().UnixNano())
}

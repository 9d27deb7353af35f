package hostimage

import (
	"archive/tar"
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/internal/i18n"
)

// Options configures an archive.
type Options struct {
	// Documents includes manuals, documentation and translations, which recipes do not need.
	Documents bool
	// Progress is called often with the current state; it may be nil.
	Progress func(Summary)
}

// Summary describes the content of an archive.
type Summary struct {
	Packages, Files int
	Bytes           int64
	// Skipped lists files that could not be read, usually because of missing permissions.
	Skipped []string
}

// Write writes the named packages as a tar archive of a complete file system. Cancelling the context stops it. The
// same packages produce the same archive.
func (h *Host) Write(ctx context.Context, w io.Writer, packages []string, o Options) (Summary, error) {
	if err := h.CheckFullyInstalled(packages); err != nil {
		return Summary{}, err
	}

	buffer := bufio.NewWriterSize(w, 1<<20)
	a := &archive{host: h, tar: tar.NewWriter(buffer), written: map[string]bool{}, options: o}
	if err := a.writeFileSystem(ctx, packages); err != nil {
		return a.summary, i18n.Errorf("write the packages of this host: %w", err)
	}

	if err := a.tar.Close(); err != nil {
		return a.summary, i18n.Errorf("end the archive: %w", err)
	}

	if err := buffer.Flush(); err != nil {
		return a.summary, i18n.Errorf("end the archive: %w", err)
	}

	return a.summary, nil
}

// archive writes the files of a host, and generated entries, to a tar archive. It writes each path at most once.
type archive struct {
	host    *Host
	tar     *tar.Writer
	written map[string]bool
	options Options
	summary Summary
}

// generatedModTime is the modification time of generated entries.
var generatedModTime = time.Unix(0, 0)

// writeFileSystem writes the files of the packages, and then everything that a working system needs besides them.
func (a *archive) writeFileSystem(ctx context.Context, packages []string) error {
	if err := a.writeSkeleton(); err != nil {
		return err
	}

	for _, name := range packages {
		if err := ctx.Err(); err != nil {
			return err
		}

		if err := a.writePackage(name); err != nil {
			return err
		}

		a.summary.Packages++

		if a.options.Progress != nil {
			a.options.Progress(a.summary)
		}
	}

	if err := a.writeAlternatives(); err != nil {
		return err
	}

	if err := a.copyGeneratedFiles(packages); err != nil {
		return err
	}

	if err := a.writeAccounts(); err != nil {
		return err
	}

	if err := a.writeLoginConfig(); err != nil {
		return err
	}

	if err := a.writePublicMirrors(); err != nil {
		return err
	}

	if err := a.writeBaseFiles(); err != nil {
		return err
	}

	if err := a.writeRuntimeFolders(); err != nil {
		return err
	}

	return a.writeDpkgDatabase(packages)
}

// writeSkeleton writes the links of a merged usr and the folders that belong to no package.
func (a *archive) writeSkeleton() error {
	for _, dir := range []string{
		"usr", "etc", "var", "var/lib", "var/lib/dpkg", "var/lib/dpkg/info",
		"run", "dev", "proc", "sys", "root", "home", "opt", "srv", "mnt",
	} {
		if err := a.writeFolder(dir, 0o755); err != nil {
			return err
		}
	}

	for _, dir := range []string{"tmp", "var/tmp"} {
		if err := a.writeFolder(dir, 0o1777); err != nil {
			return err
		}
	}

	for _, top := range slices.Sorted(maps.Keys(a.host.mergedUsr)) {
		linkTarget := a.host.mergedUsr[top]
		if err := a.writeFolder(linkTarget, 0o755); err != nil {
			return err
		}

		if err := a.writeSymlink(top, linkTarget); err != nil {
			return err
		}
	}

	return nil
}

func (a *archive) writeFolder(name string, mode int64) error {
	if a.written[name] {
		return nil
	}
	a.written[name] = true
	return a.tar.WriteHeader(&tar.Header{
		Typeflag: tar.TypeDir,
		Name:     name + "/",
		Mode:     mode,
		ModTime:  generatedModTime,
	})
}

func (a *archive) writeSymlink(name, linkTarget string) error {
	if a.written[name] {
		return nil
	}

	a.written[name] = true
	return a.tar.WriteHeader(&tar.Header{
		Typeflag: tar.TypeSymlink,
		Name:     name,
		Linkname: linkTarget,
		Mode:     0o777,
		ModTime:  generatedModTime,
	})
}

func (a *archive) writeTextFile(name, text string, mode int64) error {
	if a.written[name] {
		return nil
	}

	a.written[name] = true

	header := tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: mode, ModTime: generatedModTime}
	return tarfile.AddBytes(a.tar, header, []byte(text))
}

// documentationDirs lists the folders that are left out unless Options.Documents is set. Recipes do not need them.
var documentationDirs = []string{
	"usr/share/doc/", "usr/share/man/", "usr/share/info/",
	"usr/share/locale/", "usr/share/lintian/", "usr/share/linda/",
}

// writePackage writes the files of one package.
func (a *archive) writePackage(name string) error {
	files, err := a.host.packageFiles(name)
	if err != nil {
		return err
	}

	for _, file := range files {
		spare := !a.options.Documents &&
			slices.ContainsFunc(documentationDirs, func(dir string) bool { return strings.HasPrefix(file, dir) })
		if spare || a.written[file] {
			continue
		}

		if err := a.copyFile(file); err != nil {
			return err
		}
	}

	return nil
}

// copyFile copies one file, link or folder of the host into the archive, without the content of a folder. A file that
// cannot be read is recorded in Skipped.
func (a *archive) copyFile(name string) error {
	hostPath := filepath.Join(a.host.root, name)
	info, err := os.Lstat(hostPath)
	if err != nil {
		return nil // A package may list files that were removed later, such as documentation.
	}

	if err := a.writeParents(name); err != nil {
		return err
	}

	if info.IsDir() {
		return a.writeFolder(name, int64(info.Mode().Perm())|specialModeBits(info.Mode()))
	}

	var linkTarget string
	if info.Mode()&fs.ModeSymlink != 0 {
		if linkTarget, err = os.Readlink(hostPath); err != nil {
			return err
		}
	} else if !info.Mode().IsRegular() {
		return nil
	}

	return a.writeHostEntry(name, hostPath, linkTarget, info)
}

// writeParents writes the parent folders of a file that are not in the archive yet.
func (a *archive) writeParents(name string) error {
	dir := path.Dir(name)
	if dir == "." || a.written[dir] {
		return nil
	}

	if err := a.writeParents(dir); err != nil {
		return err
	}

	return a.writeFolder(dir, 0o755)
}

// specialModeBits returns the sticky, setgid and setuid bits of a mode, as a tar header encodes them.
func specialModeBits(m fs.FileMode) int64 {
	var bits int64
	if m&fs.ModeSticky != 0 {
		bits |= 0o1000
	}

	if m&fs.ModeSetgid != 0 {
		bits |= 0o2000
	}
	if m&fs.ModeSetuid != 0 {
		bits |= 0o4000
	}

	return bits
}

// writeHostEntry writes the regular file or symbolic link at hostPath to the archive under name, and updates the
// summary.
func (a *archive) writeHostEntry(name, hostPath, linkTarget string, info fs.FileInfo) error {
	header, err := tar.FileInfoHeader(info, linkTarget)
	if err != nil {
		return err
	}

	header.Name = name
	header.Uname = ""
	header.Gname = ""
	header.AccessTime = time.Time{}
	header.ChangeTime = time.Time{}

	if header.Typeflag != tar.TypeReg {
		a.written[name] = true
		return a.tar.WriteHeader(header)
	}

	file, err := os.Open(hostPath)
	if errors.Is(err, fs.ErrPermission) {
		a.summary.Skipped = append(a.summary.Skipped, "/"+name)
		return nil
	}

	if err != nil {
		return err
	}

	defer file.Close()

	if err := a.tar.WriteHeader(header); err != nil {
		return err
	}

	a.written[name] = true
	n, err := io.CopyN(a.tar, file, header.Size)
	a.summary.Files++
	a.summary.Bytes += n

	return err
}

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
	if err := h.Finished(packages); err != nil {
		return Summary{}, err
	}

	buffer := bufio.NewWriterSize(w, 1<<20)
	a := &archive{host: h, tar: tar.NewWriter(buffer), done: map[string]bool{}, options: o}
	if err := a.fill(ctx, packages); err != nil {
		return a.sum, i18n.Errorf("write the packages of this host: %w", err)
	}

	if err := a.tar.Close(); err != nil {
		return a.sum, i18n.Errorf("end the archive: %w", err)
	}

	if err := buffer.Flush(); err != nil {
		return a.sum, i18n.Errorf("end the archive: %w", err)
	}

	return a.sum, nil
}

// archive writes the files of a host, and generated entries, to a tar archive. It writes each path at most once.
type archive struct {
	host    *Host
	tar     *tar.Writer
	done    map[string]bool
	options Options
	sum     Summary
}

// generatedModTime is the modification time of generated entries.
var made = time.Unix(0, 0)

// writeFileSystem writes the files of the packages, and then everything that a working system needs besides them.
func (a *archive) fill(ctx context.Context, packages []string) error {
	if err := a.skeleton(); err != nil {
		return err
	}

	for _, name := range packages {
		if err := ctx.Err(); err != nil {
			return err
		}

		if err := a.pack(name); err != nil {
			return err
		}

		a.sum.Packages++

		if a.options.Progress != nil {
			a.options.Progress(a.sum)
		}
	}

	if err := a.alternatives(); err != nil {
		return err
	}

	if err := a.certificates(packages); err != nil {
		return err
	}

	if err := a.accounts(); err != nil {
		return err
	}

	if err := a.logins(); err != nil {
		return err
	}

	if err := a.mirrors(); err != nil {
		return err
	}

	if err := a.installed(); err != nil {
		return err
	}

	if err := a.runtime(); err != nil {
		return err
	}

	return a.records(packages)
}

// writeSkeleton writes the links of a merged usr and the folders that belong to no package.
func (a *archive) skeleton() error {
	for _, dir := range []string{
		"usr", "etc", "var", "var/lib", "var/lib/dpkg", "var/lib/dpkg/info",
		"run", "dev", "proc", "sys", "root", "home", "opt", "srv", "mnt",
	} {
		if err := a.folder(dir, 0o755); err != nil {
			return err
		}
	}

	for _, dir := range []string{"tmp", "var/tmp"} {
		if err := a.folder(dir, 0o1777); err != nil {
			return err
		}
	}

	for _, top := range slices.Sorted(maps.Keys(a.host.mergedUsr)) {
		to := a.host.mergedUsr[top]
		if err := a.folder(to, 0o755); err != nil {
			return err
		}

		if err := a.link(top, to); err != nil {
			return err
		}
	}

	return nil
}

func (a *archive) folder(name string, mode int64) error {
	if a.done[name] {
		return nil
	}
	a.done[name] = true
	return a.tar.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: mode, ModTime: made})
}

func (a *archive) link(name, to string) error {
	if a.done[name] {
		return nil
	}

	a.done[name] = true
	return a.tar.WriteHeader(&tar.Header{
		Typeflag: tar.TypeSymlink,
		Name:     name,
		Linkname: to,
		Mode:     0o777,
		ModTime:  made,
	})
}

func (a *archive) text(name, text string, mode int64) error {
	if a.done[name] {
		return nil
	}

	a.done[name] = true

	header := tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: mode, ModTime: made}
	return tarfile.AddBytes(a.tar, header, []byte(text))
}

// documentationDirs lists the folders that are left out unless Options.Documents is set. Recipes do not need them.
var needless = []string{
	"usr/share/doc/", "usr/share/man/", "usr/share/info/",
	"usr/share/locale/", "usr/share/lintian/", "usr/share/linda/",
}

// writePackage writes the files of one package.
func (a *archive) pack(name string) error {
	files, err := a.host.files(name)
	if err != nil {
		return err
	}

	for _, file := range files {
		spare := !a.options.Documents &&
			slices.ContainsFunc(needless, func(dir string) bool { return strings.HasPrefix(file, dir) })
		if spare || a.done[file] {
			continue
		}

		if err := a.copy(file); err != nil {
			return err
		}
	}

	return nil
}

// copyFile copies one file, link or folder of the host into the archive, without the content of a folder. A file that
// cannot be read is recorded in Skipped.
func (a *archive) copy(name string) error {
	where := filepath.Join(a.host.root, name)
	info, err := os.Lstat(where)
	if err != nil {
		return nil // A package may list files that were removed later, such as documentation.
	}

	if err := a.parents(name); err != nil {
		return err
	}

	if info.IsDir() {
		return a.folder(name, int64(info.Mode().Perm())|special(info.Mode()))
	}

	var to string
	if info.Mode()&fs.ModeSymlink != 0 {
		if to, err = os.Readlink(where); err != nil {
			return err
		}
	} else if !info.Mode().IsRegular() {
		return nil
	}

	return a.entry(name, where, to, info)
}

// writeParents writes the parent folders of a file that are not in the archive yet.
func (a *archive) parents(name string) error {
	dir := path.Dir(name)
	if dir == "." || a.done[dir] {
		return nil
	}

	if err := a.parents(dir); err != nil {
		return err
	}

	return a.folder(dir, 0o755)
}

// specialModeBits returns the sticky, setgid and setuid bits of a mode, as a tar header encodes them.
func special(m fs.FileMode) int64 {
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
func (a *archive) entry(name, where, to string, info fs.FileInfo) error {
	header, err := tar.FileInfoHeader(info, to)
	if err != nil {
		return err
	}

	header.Name = name
	header.Uname = ""
	header.Gname = ""
	header.AccessTime = time.Time{}
	header.ChangeTime = time.Time{}

	if header.Typeflag != tar.TypeReg {
		a.done[name] = true
		return a.tar.WriteHeader(header)
	}

	file, err := os.Open(where)
	if errors.Is(err, fs.ErrPermission) {
		a.sum.Skipped = append(a.sum.Skipped, "/"+name)
		return nil
	}

	if err != nil {
		return err
	}

	defer file.Close()

	if err := a.tar.WriteHeader(header); err != nil {
		return err
	}

	a.done[name] = true
	n, err := io.CopyN(a.tar, file, header.Size)
	a.sum.Files++
	a.sum.Bytes += n

	return err
}

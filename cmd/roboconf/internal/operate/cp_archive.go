package operate

import (
	"archive/tar"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/internal/i18n"
)

// This file packs and unpacks the archives of roboconf cp. An archive has one file or folder at its top. The name "."
// stands for the contents of a folder.

var (
	errFolderOntoFile = i18n.Errorf("a folder cannot replace a file")
	errNoSuchFolder   = i18n.Errorf("the destination folder does not exist")
)

// pack writes an archive in which a local file or folder has the given name. It only follows a link if that is the
// source itself. It returns the special files that it has left out.
func pack(to io.Writer, source, name string) (skipped []string, err error) {
	if source, err = filepath.EvalSymlinks(source); err != nil {
		return nil, err
	}

	archive := tar.NewWriter(to)
	err = filepath.WalkDir(source, func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		relative, err := filepath.Rel(source, file)
		inArchive := path.Join(name, filepath.ToSlash(relative))
		switch {
		case err != nil || inArchive == ".": // the destination keeps its permissions
			return err
		case entry.Type()&^(fs.ModeDir|fs.ModeSymlink) != 0:
			skipped = append(skipped, file)
			return nil
		}

		return packEntry(archive, file, inArchive)
	})
	if err != nil {
		return nil, err
	}

	return skipped, archive.Close()
}

// packEntry adds a file, a link or an empty folder to an archive.
func packEntry(archive *tar.Writer, file, name string) error {
	info, err := os.Lstat(file)
	if err != nil {
		return err
	}

	header := &tar.Header{Name: name, Mode: int64(info.Mode().Perm()), ModTime: info.ModTime()}
	switch {
	case info.IsDir():
		header.Typeflag = tar.TypeDir
		return archive.WriteHeader(header)

	case !info.Mode().IsRegular():
		header.Typeflag = tar.TypeSymlink
		if header.Linkname, err = os.Readlink(file); err != nil {
			return err
		}
		return archive.WriteHeader(header)
	}

	content, err := os.Open(file)
	if err != nil {
		return err
	}
	defer content.Close()

	header.Size = info.Size()
	if err = tarfile.Add(archive, header, content); errors.Is(err, io.EOF) {
		return i18n.Errorf("%s became shorter while it was read", file)
	}

	return err
}

// unpack extracts the file or folder top of an archive to a local destination. The archive comes from a container, so
// neither its names nor its links can make it write outside of the copy. It returns the special files that it has left
// out.
func unpack(from io.Reader, top, destination string) (skipped []string, err error) {
	var u *unpacker
	archive := tar.NewReader(from)
	for header, err := range tarfile.Entries(archive) {
		if err != nil {
			return nil, err
		}

		if u == nil {
			if u, err = newUnpacker(header, top, destination); err != nil {
				return nil, err
			}
			defer u.root.Close()
		}

		if err := u.extract(header, archive); err != nil {
			return nil, err
		}
	}

	if u == nil {
		return nil, io.ErrUnexpectedEOF
	}

	return u.skipped, nil
}

// unpacker writes the entries of an archive below root.
type unpacker struct {
	root *os.Root
	top  string
	// topInRoot is "." for a folder, which is the root itself, and otherwise the name of the only file.
	topInRoot string
	skipped   []string
}

// newUnpacker prepares the destination for an archive that begins with the entry first.
func newUnpacker(first *tar.Header, top, destination string) (*unpacker, error) {
	isDir := first.Typeflag == tar.TypeDir
	parent, name := destination, top

	switch info, err := os.Stat(destination); {
	case err == nil && info.IsDir():
	case err == nil && isDir:
		return nil, errFolderOntoFile
	case err == nil && !info.Mode().IsRegular():
		return nil, i18n.Errorf("%s is neither a file nor a folder", destination)
	case !isDir && os.IsPathSeparator(destination[len(destination)-1]):
		return nil, errNoSuchFolder
	default:
		parent, name = filepath.Dir(filepath.Clean(destination)), filepath.Base(destination)
	}

	root, err := os.OpenRoot(parent)
	if err != nil || !isDir {
		return &unpacker{root: root, top: top, topInRoot: name}, err
	}
	defer root.Close()

	if err := makeFolder(root, name, first); err != nil {
		return nil, err
	}

	folder, err := root.OpenRoot(name)
	return &unpacker{root: folder, top: top, topInRoot: "."}, err
}

// place returns the path below the root for a name in the archive, or an error if the name is not part of the copy.
func (u *unpacker) place(name string) (string, error) {
	clean := path.Clean(name)
	if clean == u.top {
		return u.topInRoot, nil
	}

	rest, isBelow := strings.CutPrefix(clean, u.top+"/")
	if u.top == "." {
		rest, isBelow = clean, true
	}

	if !isBelow || u.topInRoot != "." || !filepath.IsLocal(rest) {
		return "", i18n.Errorf("the container has sent %q, which is outside of the copied folder", name)
	}

	return filepath.FromSlash(rest), nil
}

// extract writes one entry. A file replaces an existing one only when it is complete.
func (u *unpacker) extract(header *tar.Header, content io.Reader) error {
	name, err := u.place(header.Name)
	if err != nil {
		return err
	}

	draft := filepath.Join(filepath.Dir(name), ".roboconf-"+rand.Text())
	defer func() { _ = u.root.Remove(draft) }() // it is gone after a success

	switch header.Typeflag {
	case tar.TypeDir:
		return makeFolder(u.root, name, header)
	case tar.TypeReg, tar.TypeGNUSparse:
		err = u.writeFile(draft, header, content)
	case tar.TypeSymlink:
		err = u.root.Symlink(header.Linkname, draft)
	case tar.TypeLink:
		err = u.link(header.Linkname, draft)
	default:
		u.skipped = append(u.skipped, path.Clean(header.Name))
		return nil
	}

	if err != nil {
		return err
	}

	return u.root.Rename(draft, name)
}

// makeFolder creates a folder unless it exists. Its owner may always write to it, because its files come next.
func makeFolder(root *os.Root, name string, header *tar.Header) error {
	return root.MkdirAll(name, fs.FileMode(header.Mode).Perm()|0o700)
}

func (u *unpacker) writeFile(name string, header *tar.Header, content io.Reader) error {
	file, err := u.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fs.FileMode(header.Mode).Perm())
	if err != nil {
		return err
	}

	_, err = io.Copy(file, content)
	if err = errors.Join(err, file.Close()); err != nil {
		return err
	}

	return u.root.Chtimes(name, header.ModTime, header.ModTime)
}

// link creates a hard link to an earlier entry of the archive.
func (u *unpacker) link(entry, name string) error {
	existing, err := u.place(entry)
	if err != nil {
		return err
	}

	return u.root.Link(existing, name)
}

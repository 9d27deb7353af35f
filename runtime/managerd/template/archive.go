package template

import (
	"archive/zip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/runtime/sources"
)

// These are the limits of an archive (MG-14).
const (
	MaxEntries  = recipe.MaxApplicationEntries
	MaxUnpacked = recipe.MaxApplicationBytes
)

// These are the limits of the files of a push. They leave room for a source folder of the maximum size.
const (
	MaxPushedEntries = MaxEntries + 3*recipe.MaxFiles
	MaxPushed        = MaxUnpacked + sources.MaxStored
)

// Unpack writes the content of a zip archive into a new folder (MG-14). It rejects entries outside of the folder,
// absolute names, links, too many entries and too many bytes. After an error, the caller must remove the folder.
func Unpack(archive *zip.Reader, dir string) error {
	return unpackWithLimits(archive, dir, MaxEntries, MaxUnpacked)
}

// unpackWithLimits extracts a zip archive into dir. entries limits the number of its entries, and bytes their total
// extracted size. It refuses unsafe names, links, special files and duplicates, and leaves the files that it has
// written before an error.
func unpackWithLimits(archive *zip.Reader, dir string, entries int, bytes int64) error {
	if len(archive.File) > entries {
		return i18n.Errorf("the archive has %d entries, more than %d", len(archive.File), entries)
	}

	root, err := os.OpenRoot(dir)
	if err != nil {
		return i18n.Errorf("open %s: %w", dir, err)
	}
	defer root.Close()

	seen := map[string]bool{}
	for _, f := range archive.File {
		name := strings.TrimSuffix(f.Name, "/")
		switch {
		case !recipe.ValidName(name) || strings.HasPrefix(f.Name, "/"):
			return i18n.Errorf("the archive has an entry %q: names must be relative, inside the archive, "+
				"without backslashes or control characters", f.Name)
		case f.Mode()&fs.ModeSymlink != 0:
			return i18n.Errorf("the archive has a link, %s: replace it with the file", f.Name)
		case f.Mode()&fs.ModeType&^fs.ModeDir != 0:
			return i18n.Errorf("the archive has an entry %s that is neither file nor folder", f.Name)
		case seen[strings.ToLower(name)] && !f.Mode().IsDir():
			return i18n.Errorf("the archive has two entries %s, or names that differ only in letter case", f.Name)
		}

		seen[strings.ToLower(name)] = true

		if f.Mode().IsDir() {
			if err := mkdirAll(root, name); err != nil {
				return err
			}
			continue
		}

		n, err := extractFile(root, f, name, bytes)
		if err != nil {
			return err
		}

		bytes -= n
	}

	return nil
}

func mkdirAll(root *os.Root, name string) error {
	if err := root.MkdirAll(filepath.FromSlash(name), 0o755); err != nil {
		return i18n.Errorf("make %s: %w", name, err)
	}
	return nil
}

// extractFile writes one entry of an archive, and fails if it has more than remaining bytes. It counts the bytes that
// it writes, because the size in the header may be wrong.
func extractFile(root *os.Root, f *zip.File, name string, remaining int64) (n int64, err error) {
	if dir := path.Dir(name); dir != "." {
		if err := mkdirAll(root, dir); err != nil {
			return 0, err
		}
	}

	in, err := f.Open()
	if err != nil {
		return 0, i18n.Errorf("unpack %s: %w", f.Name, err)
	}
	defer in.Close()

	mode := fs.FileMode(0o644)
	if f.Mode()&0o111 != 0 {
		mode = 0o755
	}

	out, err := root.OpenFile(filepath.FromSlash(name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return 0, i18n.Errorf("unpack %s: %w", f.Name, err)
	}
	defer func() { err = errors.Join(err, out.Close()) }()

	n, err = io.Copy(out, io.LimitReader(in, remaining+1))
	switch {
	case err != nil:
		return n, i18n.Errorf("unpack %s: %w", f.Name, err)
	case n > remaining:
		return n, i18n.Errorf("the archive holds more than %d MiB unpacked", MaxUnpacked>>20)
	}

	return n, nil
}

package hostimage

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// ErrIncomplete means that a file system lacks programs of essential packages.
var ErrIncomplete = i18n.Errorf("essential programs are missing")

// Essential lists programs of the essential packages of Debian. Without them, dpkg and the scripts of packages fail.
var Essential = []string{
	"bash", "diff", "dpkg", "dpkg-deb", "find", "grep", "gzip",
	"ldconfig", "rm", "sed", "sh", "start-stop-daemon", "tar",
}

// programFolders are the folders in which packages have their programs.
var programFolders = []string{"/bin", "/sbin", "/usr/bin", "/usr/sbin"}

// CopyChecked copies a tar archive of a file system. If a program of Essential is missing, it returns ErrIncomplete
// and does not write the end of the archive.
func CopyChecked(to io.Writer, from io.Reader) error {
	missing := slices.Clone(Essential)
	var header bytes.Buffer // The reader consumes the end of an archive like a header.
	out := &struct{ io.Writer }{}
	archive := tar.NewReader(io.TeeReader(from, out))
	for {
		out.Writer = &header

		entry, err := archive.Next()
		ended := errors.Is(err, io.EOF)
		switch {
		case ended && len(missing) > 0:
			return i18n.Errorf("%w: %s", ErrIncomplete, strings.Join(missing, ", "))
		case ended:
			_, err := io.Copy(to, io.MultiReader(&header, from))
			return err
		case err != nil:
			return err
		}

		if name := path.Join("/", entry.Name); slices.Contains(programFolders, path.Dir(name)) {
			missing = slices.DeleteFunc(missing, func(program string) bool { return program == path.Base(name) })
		}

		if _, err := header.WriteTo(to); err != nil {
			return err
		}

		out.Writer = to

		if _, err := io.Copy(io.Discard, archive); err != nil {
			return err
		}
	}
}

package packages

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"strings"

	"github.com/roboconf/workbench/model/textfile"
)

// Sum returns the checksum of the files below a folder. Hidden files, permissions and carriage returns before line
// ends do not count, because editors and version control change them.
func Sum(fsys fs.FS, dir string) (string, error) {
	list := sha256.New()
	err := fs.WalkDir(fsys, dir, func(name string, d fs.DirEntry, err error) error {
		switch hidden := err == nil && name != dir && textfile.IsHidden(d.Name()); {
		case hidden && d.IsDir():
			return fs.SkipDir
		case err != nil || hidden || d.IsDir():
			return err
		case !d.Type().IsRegular():
			return fmt.Errorf("%s is not a regular file", name)
		}

		data, err := fs.ReadFile(fsys, name)
		if bytes.IndexByte(data, 0) < 0 && bytes.IndexByte(data, '\r') >= 0 {
			data = bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n"))
		}

		fmt.Fprintf(list, "%x %q\n", sha256.Sum256(data), strings.TrimPrefix(name, dir+"/"))
		return err
	})

	return fmt.Sprintf("sha256:%x", list.Sum(nil)), err
}

package gitfiles

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// These are the limits for one source folder.
const (
	MaxFiles = 100_000
	MaxBytes = 2 << 30
)

// LimitError is the error for a source above MaxFiles or MaxBytes.
type LimitError struct {
	Dir    string
	BySize bool // MaxBytes is exceeded, not MaxFiles
	// Largest is the file or folder with the largest share. The name of a folder ends with a slash.
	Largest string
	// Share is the number of files in Largest, or its size in bytes if BySize is set.
	Share int64
}

func (e *LimitError) Error() string { return e.Words().String() }

// Words returns the text of the error.
func (e *LimitError) Words() i18n.Text {
	limit := i18n.Textf("%d files", MaxFiles)
	share := i18n.Textf("%d", e.Share)
	if e.BySize {
		limit = i18n.Textf("%d GiB", MaxBytes>>30)
		share = i18n.Textf("%d MiB", e.Share>>20)
	}

	return i18n.Textf("%s has more than %s, and %s has %s of them; list what the program does not need in %s",
		e.Dir, limit, e.Largest, share, IgnoreFile)
}

// checkLimits returns a *LimitError if the files exceed MaxFiles or MaxBytes.
func checkLimits(dir string, files []File) error {
	var size int64
	for _, f := range files {
		size += f.Info.Size()
	}

	if len(files) <= MaxFiles && size <= MaxBytes {
		return nil
	}

	e := &LimitError{Dir: dir, BySize: len(files) <= MaxFiles}

	// Descend as long as one entry accounts for nearly all of its folder, so that the error names web/node_modules/ and
	// not web/.
	for {
		shares := map[string]int64{}
		var largest string
		for _, f := range files {
			rest, below := strings.CutPrefix(f.Name, e.Largest)
			if !below {
				continue
			}

			entry := f.Name
			if end := strings.IndexByte(rest, '/'); end >= 0 {
				entry = f.Name[:len(e.Largest)+end+1]
			}

			if e.BySize {
				shares[entry] += f.Info.Size()
			} else {
				shares[entry]++
			}

			if largest == "" || shares[entry] > shares[largest] {
				largest = entry
			}
		}

		if shares[largest] < e.Share*9/10 {
			return e
		}

		e.Largest = largest
		e.Share = shares[largest]

		if !strings.HasSuffix(largest, "/") {
			return e
		}
	}
}

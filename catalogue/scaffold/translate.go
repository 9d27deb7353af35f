package scaffold

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model/diag"
)

// translatedPatterns match the files of a new application that may contain generated comments. Packages are left out,
// because the lock file has their checksums.
var translatedPatterns = strings.Fields(`.gitattributes README.md packages.lock *Dockerfile* descriptor/* graph/* graph/*/*
	instances/* commands/* rules.autonomic/* probes/* scenarios/*`)

// Translate translates the generated comments of a newly created application.
func Translate(dir string, lang diag.Language) error {
	if lang == diag.English {
		return nil
	}

	for _, pattern := range translatedPatterns {
		names, _ := fs.Glob(os.DirFS(dir), pattern) // the patterns are valid
		for _, name := range names {
			if err := translateFile(filepath.Join(dir, name), lang); err != nil {
				return err
			}
		}
	}

	return nil
}

func translateFile(file string, lang diag.Language) error {
	info, err := os.Lstat(file)
	if err != nil || !info.Mode().IsRegular() {
		return err
	}

	text, err := os.ReadFile(file)
	if translated := locale.File(lang, string(text)); err == nil && translated != string(text) {
		return atomicfile.Write(file, []byte(translated), info.Mode().Perm())
	}

	return err
}

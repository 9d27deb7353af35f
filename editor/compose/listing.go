package compose

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/textfile"
)

// The variables that select the files of a project ("Pre-defined environment variables" in the manual of Compose).
const (
	FileVariable      = "COMPOSE_FILE"
	separatorVariable = "COMPOSE_PATH_SEPARATOR"
)

// Listing holds the Compose files that the variable COMPOSE_FILE selects. They replace the files with default names.
type Listing struct {
	// Files are merged in order. They are relative to the project and have slashes. Nil means that the variable is
	// unset.
	Files []string
	// FromShell reports whether the variable comes from the shell rather than from .env.
	FromShell bool
}

// ReadListing returns the files that COMPOSE_FILE makes docker compose read in a folder. The shell's variable takes
// precedence over .env. shell may be nil.
func ReadListing(dir string, shell func(name string) (string, bool)) (Listing, error) {
	if shell == nil {
		shell = func(string) (string, bool) { return "", false }
	}

	dotenv, err := readComposeSettings(filepath.Join(dir, ".env"), shell)
	if err != nil {
		return Listing{}, err
	}
	lookup := lookupShellFirst(shell, dotenv)

	root, err := filepath.Abs(dir)
	if err != nil {
		return Listing{}, err
	}

	var listing Listing
	_, listing.FromShell = shell(FileVariable)
	value, _ := lookup(FileVariable)
	separator, _ := lookup(separatorVariable)
	for name := range strings.SplitSeq(value, cmp.Or(separator, string(os.PathListSeparator))) {
		if filepath.IsAbs(name) {
			name = relativePath(root, name)
		}
		if name != "" {
			listing.Files = append(listing.Files, filepath.ToSlash(filepath.Clean(name)))
		}
	}

	return listing, nil
}

// readComposeSettings returns the variables of a .env file if it may select Compose files. Any other .env is not
// parsed, because a project without Compose may have a .env in another dialect.
func readComposeSettings(file string, shell func(string) (string, bool)) (types.Mapping, error) {
	settings := types.Mapping{}
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		return settings, nil
	}

	text, _ := normalizeText(textfile.ReadFile(file)) // the conversion reports a file that it needs and cannot read
	if !strings.Contains(text, FileVariable) && !strings.Contains(text, separatorVariable) {
		return settings, nil
	}
	return settings, readEnvFile(file, "", settings, lookupShellFirst(shell, settings))
}

// lookupShellFirst returns a function that looks up a variable in the shell, then in the variables of a file.
func lookupShellFirst(shell func(string) (string, bool), file types.Mapping) func(string) (string, bool) {
	return func(name string) (string, bool) {
		if value, found := shell(name); found {
			return value, true
		}
		return file.Resolve(name)
	}
}

// Check returns an error if one of the files is missing from the project in dir.
func (l Listing) Check(dir string) error {
	for _, name := range l.Files {
		if isFile(filepath.Join(dir, filepath.FromSlash(name))) {
			continue
		}

		if l.FromShell {
			return i18n.Errorf("%s in the shell names %s, which is not a file; correct or unset the variable",
				FileVariable, name)
		}

		return i18n.Errorf("%s in .env names %s, which is not a file; correct or remove that line", FileVariable, name)
	}

	return nil
}

// OwnListing is like ReadListing, but for a folder that the user did not ask to convert. The shell's variable is the
// same in every folder, so it only counts if its first file is inside dir.
func OwnListing(dir string, shell func(name string) (string, bool)) (Listing, error) {
	listing, err := ReadListing(dir, shell)
	if err != nil || !listing.FromShell || len(listing.Files) == 0 {
		return listing, err
	}

	first := filepath.FromSlash(listing.Files[0])
	if filepath.IsLocal(first) && isFile(filepath.Join(dir, first)) {
		return listing, nil
	}

	return ReadListing(dir, func(name string) (string, bool) {
		if name == FileVariable {
			return "", false
		}
		return shell(name)
	})
}

// Package config reads the properties files in the folder .roboconf of an application.
//
// The checks and the commands that deploy get their values and findings from the same functions, so they agree. The
// tables of keys come from package targetkeys.
package config

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// These are the paths of the configuration files and folders, relative to the application.
const (
	Folder          = ".roboconf"
	Environments    = Folder + "/environments"
	Targets         = Folder + "/targets"
	Prices          = Folder + "/prices"
	PreferencesFile = Folder + "/preferences" + Ext
	Ext             = ".properties"

	// InitRecord only exists in a model that roboconf init has generated.
	InitRecord = Folder + "/init.json"

	// LoadFile describes the requests of a load test, and CapacityFile holds its last result.
	LoadFile     = Folder + "/load" + Ext
	CapacityFile = Folder + "/capacity.json"
)

// IsEnvironmental reports whether a file matters only for a push to an environment.
func IsEnvironmental(file string) bool {
	return slices.Contains([]string{Environments, Targets, Prices}, path.Dir(file))
}

// IsOutsideLab reports whether a change of a file leaves a running lab as it is.
func IsOutsideLab(file string) bool {
	return IsEnvironmental(file) || file == LoadFile || file == CapacityFile
}

// Path returns the path of the properties file with the given name in a folder such as Targets.
func Path(folder, name string) string { return folder + "/" + name + Ext }

// Names returns the names of the properties files in a folder, sorted and without their extension.
func Names(fsys fs.FS, folder string) []string { return namesWithExtension(fsys, folder, Ext) }

func namesWithExtension(fsys fs.FS, folder, ext string) (names []string) {
	// A missing folder has no names.
	entries, _ := fs.ReadDir(fsys, folder)
	for _, e := range entries {
		if name, ok := strings.CutSuffix(e.Name(), ext); ok && !e.IsDir() && !textfile.IsHidden(e.Name()) {
			names = append(names, name)
		}
	}
	return names
}

func parseFile(fsys fs.FS, file string) (*properties.File, error) {
	text, _, err := textfile.Read(fsys, file)
	if err != nil {
		return nil, err
	}
	return properties.Parse(text), nil
}

// Preferences reads the preferences. Without the file they are empty.
func Preferences(fsys fs.FS) (*properties.Values, error) {
	f, err := parseFile(fsys, PreferencesFile)
	if errors.Is(err, fs.ErrNotExist) {
		f = properties.Parse("")
		err = nil
	}

	if err != nil {
		return nil, err
	}

	return ParsePreferences(f.Text()), nil
}

// ParsePreferences is like Preferences, but takes the text of the file.
func ParsePreferences(text string) *properties.Values {
	return properties.Schema{Keys: schemaKeys(targetkeys.Preferences)}.Read(PreferencesFile, properties.Parse(text))
}

// Strays returns findings about the files and folders in .roboconf that nothing reads.
func Strays(fsys fs.FS) (found []diag.Problem) {
	// A missing folder has no strays.
	entries, _ := fs.ReadDir(fsys, Folder)
	known := []string{
		"check", "profile", "init.json", "preferences" + Ext, "lab" + Ext, "environments/", "targets/", "prices/",
		"load" + Ext, "capacity.json",
	}
	for _, e := range entries {
		switch name := entryName(e); {
		case name == "environments/", name == "targets/":
			found = append(found, straysIn(fsys, path.Join(Folder, name))...)
		case name == "prices/":
			found = append(found, strayPrices(fsys)...)
		case slices.Contains(known, name), slices.Contains(known, e.Name()+"/"), isIgnored(name):
		// A push copies these files to the host of a manager.
		case strings.Contains(name, ".embedded.agent"):
		default:
			found = append(found, strayFinding(Folder, name, similarFileNames(name, known)))
		}
	}

	return found
}

// entryName returns the name of a directory entry. The name of a folder ends with a slash.
func entryName(e fs.DirEntry) string {
	if e.IsDir() {
		return e.Name() + "/"
	}
	return e.Name()
}

// isIgnored reports whether a file is clearly not meant for this program: a hidden file, a backup or a document.
func isIgnored(name string) bool {
	return strings.HasPrefix(name, ".") || strings.HasSuffix(name, "~") || strings.HasSuffix(name, ".md") ||
		strings.HasPrefix(strings.ToUpper(name), "README")
}

// straysIn returns findings about the entries of a folder that are neither properties files nor rollout files of
// environments.
func straysIn(fsys fs.FS, folder string) (found []diag.Problem) {
	// A push finds no files in an unreadable folder either.
	entries, _ := fs.ReadDir(fsys, folder)
	for _, e := range entries {
		name := entryName(e)
		ext := Ext
		if folder == Environments && path.Ext(name) != Ext && strings.Contains(strings.ToLower(name), ".rol") {
			ext = rollout.Ext
		}

		if !strings.HasSuffix(name, ext) && !isIgnored(name) {
			var meant []string
			if !e.IsDir() {
				meant = []string{stem(name) + ext}
			}
			found = append(found, strayFinding(folder, name, meant))
		}
	}

	return found
}

// stem returns the part of a file or folder name before its first dot.
func stem(name string) string {
	stem, _, _ := strings.Cut(strings.TrimSuffix(name, "/"), ".")
	return stem
}

// similarFileNames returns the known names that are similar to a name, ignoring extensions.
func similarFileNames(name string, known []string) (names []string) {
	for _, k := range known {
		if stem(k) == stem(name) || len(near.Names(stem(name), []string{stem(k)})) > 0 {
			names = append(names, k)
		}
	}
	return names
}

// strayFinding returns the finding for a file that nothing reads. suggestions lists the names that the user may have
// meant.
func strayFinding(folder, name string, suggestions []string) diag.Problem {
	r := properties.NewReport(path.Join(folder, name), properties.Parse(""))
	p := r.Add(diag.XUnknownConfigFile, source.Span{}, newDetail(diag.KindFile, r.Name))
	r.Mention(p, suggestions)
	return *p
}

func newDetail(kind diag.DetailKind, text string) diag.Detail {
	return diag.Detail{Kind: kind, Text: text}
}

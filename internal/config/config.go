// Package config reads the properties files in the folder .roboconf of an application.
//
// The checks and the commands that deploy get their values and findings from the same functions, so they agree. The
// tables of keys are those of targetkeys.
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

// The files and folders, relative to the application.
const (
	Folder          = ".roboconf"
	Environments    = Folder + "/environments"
	Targets         = Folder + "/targets"
	Prices          = Folder + "/prices"
	PreferencesFile = Folder + "/preferences" + Ext
	Ext             = ".properties"
)

// IsEnvironmental reports whether a file matters only for a push to an environment.
func IsEnvironmental(file string) bool {
	return slices.Contains([]string{Environments, Targets, Prices}, path.Dir(file))
}

// Path returns the file with a name in a folder such as Targets.
func Path(folder, name string) string { return folder + "/" + name + Ext }

// Names returns the names of the properties files in a folder, sorted and without their extension.
func Names(fsys fs.FS, folder string) []string { return namesWith(fsys, folder, Ext) }

func namesWith(fsys fs.FS, folder, ext string) (names []string) {
	entries, _ := fs.ReadDir(fsys, folder) // without the folder there are none
	for _, e := range entries {
		if name, ok := strings.CutSuffix(e.Name(), ext); ok && !e.IsDir() && !textfile.IsHidden(e.Name()) {
			names = append(names, name)
		}
	}
	return names
}

func parse(fsys fs.FS, file string) (*properties.File, error) {
	text, _, err := textfile.Read(fsys, file)
	if err != nil {
		return nil, err
	}
	return properties.Parse(text), nil
}

// Preferences reads the preferences. Without the file they are empty.
func Preferences(fsys fs.FS) (*properties.Values, error) {
	f, err := parse(fsys, PreferencesFile)
	if errors.Is(err, fs.ErrNotExist) {
		f = properties.Parse("")
		err = nil
	}

	if err != nil {
		return nil, err
	}

	return ParsePreferences(f.Text()), nil
}

// ParsePreferences is Preferences for the text of the file.
func ParsePreferences(text string) *properties.Values {
	return properties.Schema{Keys: keysOf(targetkeys.Preferences)}.Read(PreferencesFile, properties.Parse(text))
}

// Strays returns the findings about files and folders that nothing reads.
func Strays(fsys fs.FS) (found []diag.Problem) {
	entries, _ := fs.ReadDir(fsys, Folder) // without the folder there are none
	known := []string{
		"check", "profile", "init.json", "preferences" + Ext, "lab" + Ext, "environments/", "targets/", "prices/",
	}
	for _, e := range entries {
		switch name := nameOf(e); {
		case name == "environments/", name == "targets/":
			found = append(found, straysIn(fsys, path.Join(Folder, name))...)
		case name == "prices/":
			found = append(found, strayPrices(fsys)...)
		case slices.Contains(known, name), slices.Contains(known, e.Name()+"/"), isIgnored(name):
		case strings.Contains(name, ".embedded.agent"): // a push brings these to the host of a manager
		default:
			found = append(found, stray(Folder, name, nearFiles(name, known)))
		}
	}

	return found
}

// nameOf returns the name of a file, or that of a folder with a slash.
func nameOf(e fs.DirEntry) string {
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

// straysIn reports what is not a properties file in a folder, nor the rollout file of an environment.
func straysIn(fsys fs.FS, folder string) (found []diag.Problem) {
	entries, _ := fs.ReadDir(fsys, folder) // an unreadable folder has no files for a push either
	for _, e := range entries {
		name := nameOf(e)
		ext := Ext
		if folder == Environments && path.Ext(name) != Ext && strings.Contains(strings.ToLower(name), ".rol") {
			ext = rollout.Ext
		}

		if !strings.HasSuffix(name, ext) && !isIgnored(name) {
			var meant []string
			if !e.IsDir() {
				meant = []string{stem(name) + ext}
			}
			found = append(found, stray(folder, name, meant))
		}
	}

	return found
}

func stem(name string) string {
	stem, _, _ := strings.Cut(strings.TrimSuffix(name, "/"), ".")
	return stem
}

// nearFiles returns the known names that are similar to a name. Extensions do not count.
func nearFiles(name string, known []string) (names []string) {
	for _, k := range known {
		if stem(k) == stem(name) || len(near.Names(stem(name), []string{stem(k)})) > 0 {
			names = append(names, k)
		}
	}
	return names
}

func stray(folder, name string, meant []string) diag.Problem {
	r := properties.NewReport(path.Join(folder, name), properties.Parse(""))
	p := r.Add(diag.XUnknownConfigFile, source.Span{}, detail(diag.KindFile, r.Name))
	r.Mention(p, meant)
	return *p
}

func detail(kind diag.DetailKind, text string) diag.Detail {
	return diag.Detail{Kind: kind, Text: text}
}

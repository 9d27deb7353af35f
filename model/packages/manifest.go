package packages

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
)

// Files and folders of an application.
const (
	Dir      = "packages" // has a folder for each package
	LockFile = "packages.lock"
)

// Files of a package.
const (
	ManifestFile = "package.properties"
	GraphFile    = "graph/main.graph"
	ExampleFile  = "example.instances"
	PageFile     = "README.md"
)

// The keys of ManifestFile.
const (
	KeyName        = "name"
	KeyVersion     = "version"
	KeyDescription = "description"
	KeyRequires    = "requires"
)

// Manifest is the content of ManifestFile.
type Manifest struct {
	Name        string
	Version     Version
	Description string
	Requires    []Requirement
}

// Requirement names a package that another one needs.
type Requirement struct {
	Name    string
	Minimum Version
	// Source is the git repository and folder that the package comes from, or "" for a built-in package.
	Source string
	Span   source.Span
}

var validName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,62}$`)

// IsName reports whether name is a valid package name. The folder of a package has the same name.
func IsName(name string) bool { return validName.MatchString(name) }

var schema = properties.Schema{Filled: true, Keys: []properties.Key{
	{Name: KeyName, Type: nameType},
	{Name: KeyVersion, Type: versionType},
	{Name: KeyDescription, Prose: true},
	{Name: KeyRequires, Type: requiresType, Misnomers: []string{"depend", "needs"}},
}}

func nameType(value string) (string, *properties.Invalid) {
	if !IsName(value) {
		return "", &properties.Invalid{Reason: diag.Say("write small letters, digits and -, with a letter first")}
	}
	return value, nil
}

func versionType(value string) (string, *properties.Invalid) {
	if _, err := ParseVersion(value); err != nil {
		return "", &properties.Invalid{Reason: diag.Say("write three numbers, such as 1.2.0")}
	}
	return value, nil
}

func requiresType(value string) (string, *properties.Invalid) {
	if _, ok := parseRequirements(value); !ok {
		return "", &properties.Invalid{
			Reason: diag.Say("write names with their lowest versions, such as base 1.0, search 2.1"),
		}
	}
	return value, nil
}

// parseRequirements parses a value of KeyRequires. Its items are NAME VERSION, or NAME VERSION SOURCE.
func parseRequirements(value string) (list []Requirement, ok bool) {
	for item := range strings.SplitSeq(value, ",") {
		words := strings.Fields(item)
		if len(words) == 0 {
			continue
		}
		if len(words) < 2 || len(words) > 3 || !IsName(words[0]) {
			return nil, false
		}

		minimum, err := ParseVersion(words[1])
		if err != nil {
			return nil, false
		}

		list = append(list, Requirement{Name: words[0], Minimum: minimum, Source: strings.Join(words[2:], "")})
	}

	return list, true
}

// ReadManifest reads the text of a ManifestFile. file is its path in findings. Invalid values are left out.
func ReadManifest(file, text string) (Manifest, []diag.Problem) {
	v := schema.Read(file, properties.Parse(text))
	for _, key := range []string{KeyName, KeyVersion} {
		if _, there := v.File.Find(key); !there && !v.Misspelt(key) {
			v.Missing(key)
		}
	}

	m := Manifest{Name: v.Valid(KeyName), Description: v.Valid(KeyDescription)}
	m.Version, _ = ParseVersion(v.Valid(KeyVersion)) // the schema has reported an invalid one

	m.Requires, _ = parseRequirements(v.Valid(KeyRequires))
	e, _ := v.File.Find(KeyRequires)
	for i := range m.Requires {
		m.Requires[i].Span = e.ValueSpan
	}

	return m, v.Problems
}

// Owner returns the name of the folder of Dir that has a file, and the name of the file in it. file is relative to the
// application. name is "" for a file elsewhere.
func Owner(file string) (name, inside string) {
	rest, below := strings.CutPrefix(file, Dir+"/")
	name, inside, deeper := strings.Cut(rest, "/")
	if !below || !deeper {
		return "", ""
	}

	return name, inside
}

package template

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/textfile"
)

// Target is a target definition in the folder of a machine component.
type Target struct {
	ID        string
	Component string
	File      string // relative to the application
	Text      string // as the user wrote it, without the line with the id (TG-6)
	// Default marks the target that is associated with the component, because it is named target.properties or is the
	// only target (TG-4).
	Default bool
	// Scripts is the folder with the target's scripts and resources, relative to the application, or "" if there is
	// none.
	Scripts string
}

// Properties returns the parsed Text, with the id.
func (t Target) Properties() map[string]string {
	set := map[string]string{"id": t.ID}
	for _, e := range properties.Parse(t.Text).Entries {
		set[e.Key] = e.Value
	}
	return set
}

// DockerHandler is the handler of the targets with which a model describes its machines.
const DockerHandler = "docker"

// DockerTarget returns the target with which a model describes the machines of a component, or the zero value if there
// is none.
func DockerTarget(targets []Target, component string) (found Target) {
	for _, t := range targets {
		describes := t.Component == component &&
			strings.EqualFold(strings.TrimSpace(t.Properties()["handler"]), DockerHandler)
		if describes && (found.Component == "" || t.Default) {
			found = t
		}
	}

	return found
}

// Targets returns the target definitions of an application, sorted by file. It fails if a definition is invalid.
func Targets(fsys fs.FS, g *model.Graph) ([]Target, error) {
	fsys, err := load.Model(fsys)
	if err != nil {
		return nil, i18n.Errorf("open the folder of the model: %w", err)
	}

	var list []Target
	files := map[string]string{} // by id
	for _, c := range g.Components() {
		if !g.IsMachine(c) {
			continue
		}

		dir := path.Join("graph", c.Name)
		names, err := fs.Glob(fsys, dir+"/*.properties")
		if err != nil {
			return nil, i18n.Errorf("look for targets in %s: %w", dir, err)
		}

		names = slices.DeleteFunc(names, func(name string) bool { return textfile.IsStray(path.Base(name)) })
		for _, name := range names {
			t, err := readTarget(fsys, name)
			if err != nil {
				return nil, err
			}

			if other, taken := files[t.ID]; taken {
				return nil,
					i18n.Errorf("read %s: %s has the same id %q; give each target its own id", name, other, t.ID)
			}

			files[t.ID] = name
			t.Component = c.Name
			t.Default = len(names) == 1 || path.Base(name) == "target.properties"
			list = append(list, t)
		}
	}

	slices.SortFunc(list, func(x, y Target) int { return strings.Compare(x.File, y.File) })
	return list, nil
}

// InheritedTarget returns the DockerTarget of a component or, if it has none, of the nearest component that it extends
// (MOD-55).
func InheritedTarget(g *model.Graph, targets []Target, component string) Target {
	if c := g.Component(component); c != nil {
		for _, super := range g.Supers(c) {
			if t := DockerTarget(targets, super.Name); t.Component != "" {
				return t
			}
		}
	}

	return Target{}
}

// readTarget reads and parses the properties file of a target. If a folder has the same name without .properties, it
// becomes the Scripts of the target.
func readTarget(fsys fs.FS, name string) (Target, error) {
	text, _, err := textfile.Read(fsys, name)
	if err != nil {
		return Target{}, i18n.Errorf("read %s: %w", name, err)
	}

	t, err := ParseTarget(name, text)
	if err != nil {
		return Target{}, err
	}

	t.File = name

	if dir := strings.TrimSuffix(name, ".properties"); isFolder(fsys, dir) {
		t.Scripts = dir
	}

	return t, nil
}

// ParseTarget parses a target definition (TG-1). origin names the definition in error messages.
func ParseTarget(origin, text string) (Target, error) {
	file := properties.Parse(text)
	id, ok := file.Find("id")
	switch {
	case !ok || id.Value == "":
		return Target{}, i18n.Errorf("read %s: the target has no id; add a line such as \"id = my-machines\"", origin)
	case !ValidID(id.Value):
		return Target{}, i18n.Errorf("read %s: %q cannot be the id of a target: use at most 100 letters, digits, "+
			"dots, dashes and underscores, beginning with a letter or a digit", origin, id.Value)
	case file.Value("handler") == "":
		return Target{}, i18n.Errorf("read %s: the target %s has no handler; add a line such as \"handler = local\"",
			origin, id.Value)
	}

	return Target{ID: id.Value, Text: withoutKey(file, "id")}, nil
}

func isFolder(fsys fs.FS, name string) bool {
	info, err := fs.Lstat(fsys, name)
	return err == nil && info.IsDir()
}

// withoutKey returns the text without the lines of a key. Comments and order are kept (MG-40).
func withoutKey(file *properties.File, key string) string {
	var b strings.Builder
	text := file.Text()
	for _, line := range file.Lines {
		if line.Kind != properties.Property || line.Entry.Key != key {
			b.WriteString(text[line.Span.Start:line.Span.End])
		}
	}

	return b.String()
}

// ValidID reports whether a text can be the id of a target. The id is also used as a folder name (D-17).
func ValidID(id string) bool {
	plain := func(c byte) bool { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') }
	for i := range len(id) {
		if !plain(id[i]) && (i == 0 || !strings.ContainsRune("._- ", rune(id[i]))) {
			return false
		}
	}
	return id != "" && len(id) <= 100 && !strings.HasSuffix(id, ".") && !strings.HasSuffix(id, " ")
}

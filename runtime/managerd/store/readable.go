package store

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/codec/javaprops"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// File is a file of the readable export. Its name is relative to the folder of the store, with slashes.
type File struct {
	Name string
	Data []byte
}

// Readable returns the data of an application as files for users: its descriptor, its bindings, and its instances with
// their states. The files are only an export, and are never loaded. Readable only reads m, so it is fast; the caller
// should write the files with Export in another goroutine.
func Readable(m *manager.Manager, app string) []File {
	about, ok := m.Summary(app)
	if !ok {
		return nil
	}

	dir := "applications/" + app

	descriptor := formatProperties([][2]string{
		{"application-name", app},
		{"application-description", about.Description},
		{"template-name", about.Template.Name},
		{"template-version", about.Template.Version},
	})

	var bound [][2]string
	for _, prefix := range slices.Sorted(maps.Keys(about.Bindings)) {
		bound = append(bound, [2]string{prefix, strings.Join(about.Bindings[prefix], ", ")})
	}

	return []File{
		{dir + "/descriptor/application.properties", descriptor},
		{dir + "/descriptor/application-bindings.properties", formatProperties(bound)},
		{dir + "/instances/current.instances", formatInstances(m, app)},
	}
}

// ReadableTargets returns the data of all targets as files for users: their definition, associations, hints, usage and
// creator. A File without data means that the file is to be deleted. public must return the properties of a target
// without its secrets (TG-161), because the original text of a target with secrets must stay in the store.
func ReadableTargets(m *manager.Manager, public func(manager.Target) map[string]string) []File {
	associations := map[string][][2]string{}
	add := func(name, version string, list []manager.Association) {
		for _, a := range list {
			associations[a.Target] = append(associations[a.Target], [2]string{elementKey(name, version, a.Element), ""})
		}
	}

	for _, app := range m.Apps() {
		add(app, "", m.Associations(app))
	}

	for _, id := range m.Templates() {
		add(id.Name, id.Version, m.TemplateAssociations(id))
	}

	var files []File
	for _, t := range m.Targets() {
		var hints, usage [][2]string
		for _, h := range m.Hints(t.ID) {
			name := h.App
			version := ""
			if name == "" {
				name = h.Template.Name
				version = h.Template.Version
			}
			hints = append(hints, [2]string{elementKey(name, version, ""), ""})
		}

		for _, u := range m.MachinesOnTarget(t.ID) {
			usage = append(usage, [2]string{elementKey(u.App, "", u.Path), t.ID})
		}

		creator := ""
		if t.Creator.Name != "" {
			creator = t.Creator.String() + "\n"
		}

		dir := "targets/" + t.ID + "/"
		files = append(
			files,
			File{dir + "target.properties", targetDefinition(t, public(t))},
			File{dir + "associations.properties", formatProperties(associations[t.ID])},
			File{dir + "hints.properties", formatProperties(hints)},
			File{dir + "usage.properties", formatProperties(usage)},
			File{dir + "created.from", []byte(creator)},
		)
	}

	return files
}

// elementKey returns the properties key of an association, a hint or a usage.
func elementKey(name, version, element string) string {
	orNull := func(s string) string {
		if s == "" {
			return "null"
		}
		return s
	}
	return name + "::" + orNull(version) + "::" + orNull(element)
}

// targetDefinition returns the original text of a target. If that text is unknown or contains secrets, it returns the
// public properties instead.
func targetDefinition(t manager.Target, shown map[string]string) []byte {
	if t.Text != "" && maps.Equal(t.Properties, shown) {
		return []byte(t.Text)
	}

	var pairs [][2]string
	for _, k := range slices.Sorted(maps.Keys(shown)) {
		pairs = append(pairs, [2]string{k, shown[k]})
	}

	return formatProperties(pairs)
}

// formatProperties formats key and value pairs as Java properties.
func formatProperties(pairs [][2]string) []byte {
	var b bytes.Buffer
	for _, p := range pairs {
		b.WriteString(javaprops.Encode(p[0], p[1], ""))
	}
	return b.Bytes()
}

// formatInstances returns the content of instances/current.instances: the instances and their run-time data, in the
// instance language.
func formatInstances(m *manager.Manager, app string) []byte {
	states := map[string]manager.Status{}
	for _, s := range m.Statuses(app) {
		states[s.Path] = s
	}

	var b bytes.Buffer
	b.WriteString("# Written by the manager for users. Changes have no effect: the data is in " + fileName + ".\n")
	for _, root := range m.Instances(app) {
		b.WriteByte('\n')
		writeInstance(&b, app, root, "", 0, states)
	}

	return b.Bytes()
}

// writeInstance writes an instance and its descendants in the instance language.
func writeInstance(
	b *bytes.Buffer, app string, i *model.Instance, parentPath string, depth int, states map[string]manager.Status,
) {
	tabs := strings.Repeat("\t", depth)
	at := parentPath + "/" + i.Name
	line := func(name, value string) {
		if !isExpressible(value) {
			fmt.Fprintf(b, "%s\t# %s: see %s, this language cannot express its value\n", tabs, name, fileName)
			return
		}
		fmt.Fprintf(b, "%s\t%s: %s;\n", tabs, name, value)
	}

	fmt.Fprintf(b, "%sinstance of %s {\n", tabs, i.Component)
	line("name", i.Name)

	if len(i.Channels) > 0 {
		line("channels", strings.Join(i.Channels, ", "))
	}

	for _, o := range i.Overrides {
		line(o.Name, quoteIfNeeded(o.Value))
	}

	for _, k := range slices.Sorted(maps.Keys(i.Data)) {
		line("data."+k, i.Data[k])
	}

	s := states[at]
	if s.State != lifecycle.NotDeployed {
		line("instance-state", s.State.String())
	}

	if data := runtimeData(app, depth, s); data != "" {
		line("instance-data", data)
	}

	for _, c := range i.Children {
		b.WriteByte('\n')
		writeInstance(b, app, c, at, depth+1, states)
	}

	fmt.Fprintf(b, "%s}\n", tabs)
}

// isExpressible reports whether the instance language can express a value. In that language, a value ends at a
// semicolon, a comment or the end of the line.
func isExpressible(value string) bool { return !strings.ContainsAny(value, "\r\n;#{}\x00") }

// quoteIfNeeded adds quotes to a value that would otherwise change when it is parsed (DSL-63, DSL-64).
func quoteIfNeeded(value string) string {
	if value != strings.TrimSpace(value) || (len(value) >= 2 && value[0] == '"' && value[len(value)-1] == '"') {
		return `"` + value + `"`
	}
	return value
}

// runtimeData returns the run-time data of an instance. Values that contain a comma are omitted, because the language
// cannot express them.
func runtimeData(app string, depth int, s manager.Status) string {
	var pairs []string
	add := func(key, value string) {
		if value != "" && isExpressible(value) && !strings.Contains(value, ",") {
			pairs = append(pairs, key+" = "+value)
		}
	}

	if depth == 0 {
		add("application.name", app)
	}
	if s.Dying {
		add("delete.when.not.deployed", "true")
	}

	add("ip.address", s.Address)

	if s.Failure != nil {
		add("last.problem", s.Failure.Message)
	}

	add("machine.id", s.MachineID)

	if !s.Running.IsZero() {
		add("running.from", strconv.FormatInt(s.Running.UnixMilli(), 10))
	}

	return strings.Join(pairs, ", ")
}

// Export writes the files whose content has changed, each one atomically and durably (MG-50), and deletes the files
// that have no data. The caller should batch frequent changes.
func (s *Store) Export(files []File) error {
	for _, f := range files {
		if err := s.exportFile(f); err != nil {
			return i18n.Errorf("export %s: %w", f.Name, err)
		}
	}
	return nil
}

// exportFile writes an exported file atomically, or deletes it if f has no data. It creates missing folders, and leaves
// a file with the same content untouched.
func (s *Store) exportFile(f File) error {
	name, err := s.exportPath(f.Name)
	if err != nil {
		return err
	}

	if len(f.Data) == 0 {
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}

	if old, err := os.ReadFile(name); err == nil && bytes.Equal(old, f.Data) {
		return nil
	}

	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}

	return atomicfile.Write(name, f.Data, 0o600)
}

// exportPath returns the path of an exported file, or an error if the file is outside of the export folders.
func (s *Store) exportPath(name string) (string, error) {
	if !filepath.IsLocal(filepath.FromSlash(name)) || path.Clean(name) != name ||
		(!strings.HasPrefix(name, "applications/") && !strings.HasPrefix(name, "targets/")) {
		return "", i18n.Errorf("%q is not a name for an export", name)
	}
	return filepath.Join(s.dir, filepath.FromSlash(name)), nil
}

// Unexport deletes the exported files of a removed application or target. name is "applications/" or "targets/",
// followed by its name.
func (s *Store) Unexport(name string) error {
	dir, err := s.exportPath(name)
	if err == nil {
		err = os.RemoveAll(dir)
	}

	if err != nil {
		return i18n.Errorf("remove the export %s: %w", name, err)
	}

	return nil
}

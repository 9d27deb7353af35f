package refactor

import (
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// checkNewInstanceName checks the new name of an instance, declared or created by a command file.
func (r *renamer) checkNewInstanceName() error {
	if r.name.Owner != "" || !r.hasCount() {
		r.newName = strings.TrimSpace(r.newName)
	}

	if !model.IsFlexID(r.newName) {
		return i18n.Errorf("this is not a valid name of an instance: it starts with a letter or _, " +
			"then has letters, digits, spaces, _, - or dots")
	}

	if hidden := names.Hidden(r.Snapshot, r.name); len(hidden) > 0 {
		return i18n.Errorf("%s leads to it by a variable, which would lead nowhere; write the name there first",
			r.formatPlace(hidden[0]))
	}

	if at, bare := r.unquotedProfilePlace(); bare && strings.Contains(r.newName, " ") {
		return i18n.Errorf("%s writes its path without quotes, which a name with a blank needs; add them first",
			r.formatPlace(at))
	}

	above := path.Dir(r.name.Text)

	if r.name.Owner != "" {
		return r.checkFreePath(path.Join(above, r.newName), r.name.Owner)
	}

	for _, level := range r.placements() {
		for _, name := range level.newNames {
			for _, i := range level.siblings {
				if i.Name == name {
					return i18n.Errorf("the instance %s already exists", level.parentPath+"/"+name)
				}
			}

			if err := r.checkFreePath(level.parentPath+"/"+name, ""); err != nil {
				return err
			}
		}
	}

	return nil
}

// unquotedProfilePlace returns the first occurrence in the application's profile whose path is not in quotes.
func (r *renamer) unquotedProfilePlace() (source.Place, bool) {
	for _, u := range r.uses {
		if u.Place.File != ".roboconf/profile" {
			continue
		}

		text, _ := r.Text(u.Place.File)
		line := text[strings.LastIndexByte(text[:u.Place.Span.Start], '\n')+1 : u.Place.Span.Start]
		if !strings.Contains(line, "\"") {
			return u.Place, true
		}
	}

	return source.Place{}, false
}

// checkFreePath returns an error if a command file creates the path, or mentions it although it does not exist.
func (r *renamer) checkFreePath(at, owner string) error {
	if owner != "" && model.Find(r.Result.App.Instances, at) != nil {
		return i18n.Errorf("the instance %s already exists", at)
	}

	if err := r.checkUnused(names.Name{Kind: names.Instance, Text: at}); err != nil {
		return err
	}

	for _, file := range r.Result.All {
		if strings.HasSuffix(file, ".commands") && (owner == "" || file == owner) {
			if err := r.checkUnused(names.Name{Kind: names.Instance, Owner: file, Text: at}); err != nil {
				return err
			}
		}
	}

	return nil
}

// hasCount reports whether the block of the instance has a count.
func (r *renamer) hasCount() bool {
	i := model.Find(r.Result.App.Instances, r.name.Text)
	return i != nil && i.Count > 1
}

// placement is a place in the tree where the block of the instance creates instances. There are several if an ancestor
// has a count.
type placement struct {
	parentPath string
	newNames   []string // the new names of the instances
	siblings   []*model.Instance
}

// placements returns all places where the block creates instances.
func (r *renamer) placements() (found []placement) {
	first := model.Find(r.Result.App.Instances, r.name.Text)
	if first == nil {
		return nil
	}

	var scan func(above string, list []*model.Instance)
	scan = func(above string, list []*model.Instance) {
		l := placement{parentPath: above}
		for _, i := range list {
			if i.File == first.File && i.Base == first.Base && i.Header == first.Header {
				l.newNames = append(l.newNames, r.newName+replicaIndex(i))
			} else {
				l.siblings = append(l.siblings, i)
			}
			scan(above+"/"+i.Name, i.Children)
		}

		if len(l.newNames) > 0 {
			found = append(found, l)
		}
	}

	scan("", r.Result.App.Instances)
	return found
}

// replicaIndex returns the index in the name of a replica.
func replicaIndex(i *model.Instance) string {
	if i.Count < 2 {
		return ""
	}
	return i.Name[len(i.Name)-len(strconv.Itoa(i.Count)):]
}

// checkSimpleName checks the names of commands, rules, events, targets and variables of commands.
func (r *renamer) checkSimpleName() error {
	if r.newName == "" {
		return i18n.Errorf("the name is empty")
	}

	bad := ""
	words := []string(nil)
	switch r.name.Kind {
	case names.Command:
		bad = "/\\;#\"$<>:|?*"
		words = []string{"end"}

	case names.Rule:
		bad = "\""
		if r.hasRuleFile(r.name.Text) {
			bad = "\"/\\<>:|?*"
		}

	case names.Event, names.Quantity:
		bad = " []()@#\"{}"
		words = []string{"and", "or", "when", "then", "end", "rule"}

		if strings.Contains(r.newName, "//") || strings.Contains(r.newName, "/*") {
			bad += "/"
		}
		if slices.ContainsFunc(r.uses, func(u names.Use) bool { return path.Ext(u.Place.File) == rollout.Ext }) {
			bad += ",%;'"
		}

	case names.Target:
		bad = "\\#$"

	case names.Script:
		bad = "=()#$\\"
	}

	if i := strings.IndexFunc(r.newName, func(c rune) bool { return c < ' ' || strings.ContainsRune(bad, c) }); i >= 0 {
		return i18n.Errorf("%q cannot stand in such a name", r.newName[i:i+1])
	}

	if slices.ContainsFunc(words, func(w string) bool { return strings.EqualFold(w, r.newName) }) {
		return i18n.Errorf("this is a keyword")
	}
	if r.name.Kind == names.Command && strings.EqualFold(path.Ext(r.newName), ".commands") {
		return i18n.Errorf("a command is called without the extension of its file")
	}
	if r.name.Kind == names.Script {
		return r.checkScriptVariableName()
	}

	return r.checkUnused(names.Name{Kind: r.name.Kind, Owner: r.name.Owner, Text: r.newName})
}

// reservedVariables are the names with a fixed meaning in commands.
var reservedVariables = []string{
	"UUID", "MILLI_TIME", "NANO_TIME", "SMART_INDEX", "EXISTING_INDEX", "FORMATTED_TIME", "PARAMETER",
}

func (r *renamer) checkScriptVariableName() error {
	word, _, _ := strings.Cut(r.newName, " ")
	if slices.Contains(reservedVariables, word) {
		return i18n.Errorf("the platform gives a value to this variable")
	}

	if err := r.checkUnused(names.Name{Kind: names.Script, Owner: r.name.Owner, Text: r.newName}); err != nil {
		return err
	}

	if text, _ := r.Text(r.name.Owner); strings.Contains(text, "$("+r.newName+")") {
		return i18n.Errorf("%s mentions a variable of that name already; correct it first", r.name.Owner)
	}

	return nil
}

// checkPrefixName checks the new name of an external prefix.
func (r *renamer) checkPrefixName() error {
	if !model.IsTypeName(r.newName) {
		return i18n.Errorf("this is not a valid prefix: it starts with a letter or _, then has letters, digits, _ or -")
	}

	for _, k := range []names.Kind{names.Prefix, names.Component, names.Facet} {
		if err := r.checkUnused(names.Name{Kind: k, Text: r.newName}); err != nil {
			return err
		}
	}

	for _, other := range r.Snapshot.Beside {
		if g := other.Result.App.Graph; g.Component(r.newName) != nil || g.Facet(r.newName) != nil {
			return i18n.Errorf("%s has a type of that name", other.Result.App.Descriptor.Name)
		}
	}

	return nil
}

// checkAliasName checks the new name of an external export.
func (r *renamer) checkAliasName() error {
	if !model.IsID(r.newName) {
		return i18n.Errorf("this is not a valid name of a variable: it starts with a letter or _, then has letters, digits, _, - or dots")
	}
	return r.checkUnused(names.Name{Kind: names.Alias, Owner: r.name.Owner, Text: r.newName})
}

// checkFileName checks the new name of a graph or instances file.
func (r *renamer) checkFileName() error {
	to := r.newFilePath()
	switch {
	case !strings.EqualFold(path.Ext(to), path.Ext(r.name.Text)):
		return i18n.Errorf("the extension %s says what the file holds; keep it", path.Ext(r.name.Text))
	case strings.ContainsAny(r.newName, ";#\\\r\n"):
		return i18n.Errorf("an import could not name the file: ; # and \\ have a meaning there")
	case !strings.HasPrefix(to, names.Root(r.Snapshot, r.name.Text)+"/"):
		return i18n.Errorf("the file must stay below %s", names.Root(r.Snapshot, r.name.Text))
	case textfile.IsHidden(path.Base(to)) || strings.Contains(to, "/."):
		return i18n.Errorf("hidden files are ignored")
	case r.Result.Recipe && r.entryFileAfterRename(to) != r.entryFileAfterRename(""):
		return i18n.Errorf("a recipe without descriptor begins with main.graph, else with its first file: it would begin with another one")
	}

	return r.checkUnused(names.Name{Kind: names.File, Text: to})
}

// entryFileAfterRename returns the entry file that a recipe without a descriptor (MOD-18) has after the file is renamed
// to the path to. If to is "", it returns the current entry file. The renamed file is returned under its old name.
func (r *renamer) entryFileAfterRename(to string) string {
	root := projectPath(r.Result, "graph")
	entries := map[string]string{}
	for _, file := range r.Result.All {
		now := file
		if file == r.name.Text && to != "" {
			now = to
		}
		if path.Dir(now) == root && strings.EqualFold(path.Ext(now), ".graph") {
			entries[path.Base(now)] = file
		}
	}

	if main, there := entries["main.graph"]; there {
		return main
	}

	for _, name := range slices.Sorted(maps.Keys(entries)) {
		return entries[name]
	}

	return ""
}

// newFilePath returns the new path of a file.
func (r *renamer) newFilePath() string {
	if strings.Contains(r.newName, "/") {
		return path.Join(names.Root(r.Snapshot, r.name.Text), r.newName)
	}
	return path.Join(path.Dir(r.name.Text), r.newName)
}

// relocate returns the edit that writes the new location of a file in an import or an entry of the descriptor. If the
// folder does not change, it stays as written.
func (r *renamer) relocate(at source.Place, from, to string) source.Edit {
	text, _ := r.Text(at.File)
	written := at.Span.Of(text)
	if path.Dir(from) == path.Dir(to) && path.Base(written) == path.Base(from) {
		at.Span.Start = at.Span.End - len(path.Base(written))
		return source.Edit{Place: at, With: path.Base(to)}
	}

	return source.Edit{Place: at, With: strings.TrimPrefix(to, names.Root(r.Snapshot, from)+"/")}
}

package environ

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
)

// Tree contains the data of templates (PL-45). Its values are strings, numbers, booleans, Trees and lists of Trees.
type Tree = map[string]any

// Context returns the data of a recipe as a tree for templates. It uses the names of the historical Roboconf
// platform, so that templates which iterate over importLists still work.
func Context(c *plugin.Call) Tree {
	v := &c.View
	t := Tree{
		"instance": Tree{
			"name":              v.Name,
			"path":              v.Path,
			"cleanPath":         Clean(v.Path),
			"reversedCleanPath": CleanReversed(v.Path),
			"component":         v.Component,
			"application":       c.Who.App,
			"scope":             c.Who.Scope,
		},
		"exports":     variableTrees(v.Exports),
		"importLists": importLists(v.Imports),
	}

	ancestors := make([]Tree, len(v.Ancestors))
	for i, a := range v.Ancestors {
		ancestors[i] = Tree{
			"component": a.Component,
			"name":      lastPathElement(a.Path),
			"path":      a.Path,
			"exports":   variableTrees(a.Exports),
		}
	}

	t["ancestors"] = ancestors
	if ch := c.Change; c.Op == lifecycle.Update && ch != nil {
		t["update"] = Tree{
			"status":       ch.Status.String(),
			"prefix":       ch.Prefix,
			"instancePath": ch.Path,
			"vars":         byLocalName(ch.Vars),
		}
	}

	return t
}

// Config returns the data for the files in templates/. The tree contains the variables of env, the exports and the
// first import of each prefix under their full names, a list for each imported prefix, and the names that Context
// defines.
func Config(c *plugin.Call, env Environ) Tree {
	t := Context(c)
	for _, v := range env.Vars {
		name, value, _ := strings.Cut(v, "=")
		if _, taken := t[name]; !taken {
			t[name] = value
		}
	}

	for _, p := range c.View.Imports {
		list := make([]Tree, len(p.From))
		for i, imp := range p.From {
			list[i] = Tree{
				"instancePath": imp.Path,
				"instanceName": lastPathElement(imp.Path),
				"cleanPath":    Clean(imp.Path),
				"index":        i,
				"first":        i == 0,
				"last":         i == len(p.From)-1,
			}
			maps.Copy(list[i], byLocalName(imp.Vars))
			setFullNames(list[i], imp.Vars)
		}

		t[p.Prefix] = list
		if len(list) > 0 {
			setFullNames(t, p.From[0].Vars)
		}
	}

	setFullNames(t, c.View.Exports)
	return t
}

func setFullNames(t Tree, vars []model.Variable) {
	for _, v := range importedVariables(vars) {
		t[v.Name] = v.Value.Text
	}
}

// variableTrees returns a tree for each variable that has a value.
func variableTrees(vars []model.Variable) []Tree {
	list := make([]Tree, 0, len(vars))
	for _, v := range vars {
		if _, local := model.SplitName(v.Name); v.Value.Set {
			list = append(list, Tree{"name": v.Name, "localName": local, "value": v.Value.Text})
		}
	}
	return list
}

func byLocalName(vars []model.Variable) Tree {
	t := make(Tree, len(vars))
	for _, v := range importedVariables(vars) {
		if _, taken := t[v.local]; !taken {
			t[v.local] = v.Value.Text
		}
	}
	return t
}

// importLists returns a sorted list with an entry for each prefix that has an import.
func importLists(all []agent.Imports) []Tree {
	sorted := slices.Clone(all)
	sort.Slice(sorted, func(i, j int) bool { return sorted[i].Prefix < sorted[j].Prefix })

	lists := make([]Tree, 0, len(all))
	for _, p := range sorted {
		if len(p.From) == 0 {
			continue
		}

		imports := make([]Tree, len(p.From))
		for i, imp := range p.From {
			imports[i] = Tree{
				"exportedVars": variableTrees(imp.Vars),
				"instancePath": imp.Path,
				"instanceName": lastPathElement(imp.Path),
				"index":        i,
				"first":        i == 0,
				"last":         i == len(p.From)-1,
				"vars":         byLocalName(imp.Vars),
			}
		}

		lists = append(lists, Tree{"prefix": p.Prefix, "imports": imports})
	}

	return lists
}

// lastPathElement returns the name of the instance at a path.
func lastPathElement(path string) string {
	for i := len(path) - 1; i >= 0; i-- {
		if path[i] == '/' {
			return path[i+1:]
		}
	}
	return path
}

// JSON returns the data of a recipe as the content of a JSON file (PL-41). The content is the tree of Context with more
// data about the call, and ends with a line break.
func JSON(c *plugin.Call) ([]byte, error) {
	t := Context(c)
	t["action"] = c.Op.String()
	t["filesDir"] = filepath.Join(c.Dir, "files")
	t["domain"] = c.Who.Domain
	t["request"] = c.Who.Request
	t["data"] = c.View.Data

	prefixes := make([]string, len(c.View.Imports))
	for i, p := range c.View.Imports {
		prefixes[i] = p.Prefix
	}

	t["prefixes"] = prefixes // all declared prefixes, even without an import
	text, err := json.MarshalIndent(t, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("encode the data of the recipe as JSON: %w", err)
	}

	return append(text, '\n'), nil
}

// Write writes the result of JSON to the file c.Context, or to a new temporary file if c.Context is empty. Only the
// agent's user can read the file. The function remove deletes it (PL-41).
func Write(c *plugin.Call) (path string, remove func(), err error) {
	text, err := JSON(c)
	if err != nil {
		return "", nil, err
	}

	var f *os.File
	if c.Context == "" {
		f, err = os.CreateTemp("", "roboconf-*.json") // created with mode 0600
	} else {
		_ = os.Remove(c.Context) // left by a crash; a link at this path must not be followed
		f, err = os.OpenFile(c.Context, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	}

	if err != nil {
		return "", nil, fmt.Errorf("create the file for ROBOCONF_CONTEXT_FILE: %w", err)
	}

	remove = func() { _ = os.Remove(f.Name()) } // a remaining file is replaced by the next call

	_, err = f.Write(text)
	if err = errors.Join(err, f.Close()); err != nil {
		remove()
		return "", nil, fmt.Errorf("write %s: %w", f.Name(), err)
	}

	return f.Name(), remove, nil
}

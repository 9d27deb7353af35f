package tui

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/assist"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/files"
)

// openPalette opens the palette with an initial query. The palette finds files and commands and, after a prefix,
// symbols, instances and lines.
func (m *Model) openPalette(query string) {
	m.openPaletteWith(overlay.Source{
		Hint:  "No matching files or commands.",
		Items: func(query string) []overlay.Item { return append(m.fileItems(query), m.commandItems()...) },
		Last: func(query string) []overlay.Item {
			if !strings.ContainsAny(query, "./") {
				return nil
			}
			return m.createFileItems(query)
		},
	}, query)
}

// openFilePalette opens the palette with only files, and offers to create a file that does not exist.
func (m *Model) openFilePalette() {
	m.openPaletteWith(overlay.Source{Hint: "No matching files.", Items: m.fileItems, Last: m.createFileItems}, "")
}

// createFileItems returns the item that creates the file named by query, or nil if that file exists.
func (m *Model) createFileItems(query string) []overlay.Item {
	name := files.CleanName(query)
	if name == "" || slices.Contains(m.snap.Files(), name) {
		return nil
	}

	it := overlay.Item{Title: i18n.Textf("Create the file %s", name), Do: func() []pane.Intent {
		return []pane.Intent{files.Create{Name: name}}
	}}
	if err := m.snap.CheckNewName(name); err != nil {
		it.Off = i18n.FromError(err)
	}

	return []overlay.Item{it}
}

// openPaletteWith opens the palette with an initial query. defaultSource provides the items for a query without a
// prefix.
func (m *Model) openPaletteWith(defaultSource overlay.Source, query string) {
	m.pushOverlay(overlay.NewPalette([]overlay.Source{
		defaultSource,
		{Prefix: ">", Hint: "No matching commands.", Items: func(string) []overlay.Item { return m.commandItems() }},
		{Prefix: "@", Hint: "No matching declarations.", Items: m.symbolItems, Fixed: true},
		{Prefix: "#", Hint: "No matching instances.", Items: func(string) []overlay.Item { return m.instanceItems() }},
		{Prefix: ":", Hint: "Type the number of a line.", Items: m.lineItems, Fixed: true},
	}, query))
}

// fileItems returns an item for each file. Packages have many files, so these are listed only if the query names their
// folder.
func (m *Model) fileItems(query string) []overlay.Item {
	items := make([]overlay.Item, 0, len(m.snap.All))
	for _, name := range m.snap.Files() {
		if m.snap.Result.PackageOf(name) != nil && !strings.Contains(query, packages.Dir+"/") {
			continue
		}

		var detail i18n.Text
		if m.snap.Dirty[name] {
			detail = "not saved"
		}

		items = append(items, overlay.Item{Title: i18n.Raw(name), Detail: detail, Do: func() []pane.Intent {
			return []pane.Intent{pane.Open{File: name}}
		}})
	}

	return append(items, m.runs.sourceItems(query)...)
}

// commandItems returns the actions of the focused pane, then the global actions, then the actions of the other panes.
// Several panes offer the same actions, so each title is listed once: for the focused pane, or else for the first pane
// in which it is enabled.
func (m *Model) commandItems() []overlay.Item {
	var items []overlay.Item
	positions := map[i18n.Text]int{}
	fixed := 0 // the number of leading items that no other pane replaces
	add := func(where i18n.Text, actions []pane.Action) {
		for _, a := range actions {
			item := overlay.Item{Title: a.Title, Detail: where, Key: a.Key, Off: a.Off, Do: a.Do, Keywords: a.Keywords}
			switch at, isListed := positions[a.Title]; {
			case !isListed:
				positions[a.Title] = len(items)
				items = append(items, item)
			case at >= fixed && items[at].Off != "" && a.Off == "":
				items[at] = item
			}
		}
	}

	focused := m.panes[m.layout.focus]
	add(focused.Title(), m.prefs.withKeys(focused.Actions()))
	add("", m.globalActions())
	fixed = len(items)

	for _, id := range paneOrder {
		if p := m.panes[id]; p != nil && p != focused {
			add(p.Title(), m.prefs.withKeys(p.Actions()))
		}
	}

	return items
}

// symbolItems returns the declarations that match a query, the best first.
func (m *Model) symbolItems(query string) []overlay.Item {
	const limit = 200
	var items []overlay.Item
	for _, found := range assist.Search(m.querySnapshot(), query, limit) {
		at := found.Place
		where := i18n.Textf("in %s", found.Container)
		items = append(items, overlay.Item{Title: i18n.Raw(found.Name), Detail: where, Do: func() []pane.Intent {
			return []pane.Intent{pane.Open{File: at.File, Span: source.Span{Start: at.Span.Start, End: at.Span.Start}}}
		}})
	}

	return items
}

// instanceItems returns an item for each instance in the files or in the run.
func (m *Model) instanceItems() []overlay.Item {
	var items []overlay.Item
	listed := map[string]bool{}
	add := func(path, component string) {
		listed[path] = true

		items = append(items, overlay.Item{
			Title:  i18n.Raw(path),
			Detail: i18n.Raw(component),
			Do: func() []pane.Intent {
				// The focus moves first, because the diagram would select the whole service.
				return []pane.Intent{pane.Focus{Pane: "instances"}, pane.Select{Instance: path}}
			},
		})
	}

	for path, instance := range model.Walk(m.snap.Result.App.Instances) {
		add(path, instance.Component)
	}

	if v := m.runs.currentView(); v != nil {
		for _, s := range v.Statuses {
			if !listed[s.Path] { // a replica that a rollout or a command has created
				add(s.Path, s.Component)
			}
		}
	}

	return items
}

// lineItems returns the item that goes to the typed line of the current file, or nil if the query is not a line number.
func (m *Model) lineItems(query string) []overlay.Item {
	file := m.editor.Place().File
	line, column, _ := strings.Cut(query, ":")
	n, err := strconv.Atoi(line)
	if err != nil || n < 1 || file == "" {
		return nil
	}

	col, err := strconv.Atoi(column)
	if err != nil {
		col = 1
	}

	return []overlay.Item{{Title: i18n.Textf("Line %s", query), Detail: i18n.Raw(file), Do: func() []pane.Intent {
		doc, err := m.ws.Read(file)
		if err != nil {
			return []pane.Intent{errorStatus(err)}
		}

		at := source.NewLines(doc.Text).Offset(source.Position{Line: n, Column: col})
		return []pane.Intent{pane.Open{File: file, Span: source.Span{Start: at, End: at}}}
	}}}
}

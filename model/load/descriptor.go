package load

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// The keys of a descriptor.
const (
	KeyName          = "name"
	KeyVersion       = "version"
	KeyDescription   = "description"
	KeyDSL           = "dsl-id"
	KeyTags          = "tags"
	KeyGraphEntry    = "graph-entry-point"
	KeyInstanceEntry = "instance-entry-point"
	KeyExportsPrefix = "exports-prefix"
	KeyExports       = "exports"
)

// legacyKeys are older names of keys; the current name takes precedence (MOD-22).
var legacyKeys = map[string][]string{
	KeyName:        {"application-name"},
	KeyVersion:     {"application-version"},
	KeyDescription: {"application-description"},
	KeyDSL:         {"application-dsl-id"},
}

// Key returns the entry for a key under its current name, or else under its legacy name (MOD-22).
func (p *Properties) Key(key string) (Entry, bool) {
	for _, k := range append([]string{key}, legacyKeys[key]...) {
		if e, ok := p.Find(k); ok {
			return e, true
		}
	}
	return Entry{}, false
}

// AskedAsRecipe reports whether the caller requested to load the folder as a reusable recipe, even if it does not look
// like one.
func (r *Result) AskedAsRecipe() bool { return r.options.Recipe }

// looksLikeRecipe reports whether the folder has a graph, but no descriptor and no instances: it is meant to be
// imported (MOD-18).
func (l *loader) looksLikeRecipe() bool {
	return l.folder.hasDir(graphDir) && !slices.ContainsFunc(l.All, func(name string) bool {
		return name == l.folder.path(descriptorFile) || l.folder.isBelow(name, instancesDir)
	})
}

// generateRecipeDescriptor generates the descriptor of a reusable recipe. The entry file is main.graph, or else the
// only graph file of the folder, or else the first graph file (DEV-35).
func (l *loader) generateRecipeDescriptor() {
	const generated = "generated"
	d := &l.App.Descriptor
	d.Name = generated
	d.DisplayName = generated
	d.Version = generated
	d.DSL = generated

	var entries []string
	for _, name := range l.All {
		if path.Dir(name) == l.folder.path(graphDir) && hasExt(name, graphLanguage.ext) {
			entries = append(entries, path.Base(name))
		}
	}

	switch {
	case slices.Contains(entries, "main.graph"):
		d.GraphEntry = "main.graph"
	case len(entries) > 0:
		d.GraphEntry = entries[0]
	default:
		l.report(diag.Problem{Code: diag.RMMissingApplicationGraphs})
	}

	if len(entries) > 1 && d.GraphEntry != "main.graph" {
		p := diag.Problem{
			Code:  diag.XAmbiguousRecipeEntry,
			Place: source.Place{File: l.folder.path(graphDir, d.GraphEntry)},
		}

		for _, other := range entries[1:] {
			at := source.Place{File: l.folder.path(graphDir, other)}
			p.Related = append(p.Related, diag.Related{Place: at, Message: diag.Say("could also be the entry file")})
		}

		l.report(p)
	}
}

// loadDescriptor reads the descriptor and reports folders that are missing (MOD-10).
func (l *loader) loadDescriptor() {
	if !l.folder.hasDir(graphDir) {
		l.report(diag.Problem{Code: diag.ProjNoGraphDir, Details: directoryDetails(l.folder.path(graphDir))})
	}

	name := l.folder.path(descriptorFile)
	switch {
	case !l.folder.hasDir(descriptorDir):
		l.report(diag.Problem{Code: diag.ProjNoDescDir, Details: directoryDetails(l.folder.path(descriptorDir))})
	case !slices.Contains(l.All, name):
		l.report(diag.Problem{Code: diag.ProjNoDescFile})
	default:
		l.readDescriptor(name)
	}
}

func directoryDetails(name string) []diag.Detail {
	return []diag.Detail{{Kind: diag.KindDirectory, Text: name}}
}

// readDescriptor reads and parses the named descriptor file, and stores it in the result. It adds findings if the file
// cannot be read or parsed, or has invalid external exports.
func (l *loader) readDescriptor(name string) {
	text, form, err := l.folder.readWithForm(name)
	var p *Properties
	if err == nil {
		l.Files[name] = &File{Name: name, Text: text, Form: form, Lines: source.NewLines(text)}
		p, err = ParseProperties(text)
	}

	if err != nil {
		l.report(diag.Problem{
			Code:    diag.ProjReadDescFile,
			Place:   l.FirstLine(name),
			Details: []diag.Detail{{Kind: diag.KindException, Text: err.Error()}},
		})
		return
	}

	l.Descriptor = p
	l.App.Descriptor = Describe(p)
	l.fillDescriptor(&l.App.Descriptor)

	if e, ok := p.Key(KeyExports); ok {
		_, bad := readExports(e)
		for _, span := range bad {
			l.report(diag.Problem{Code: diag.ProjInvalidExternalExports, Place: source.Place{File: name, Span: span}})
		}
	}
}

// Describe converts the properties of a descriptor file into a model.Descriptor.
func Describe(p *Properties) model.Descriptor {
	value := func(key string) string {
		e, _ := p.Key(key)
		return e.Value
	}

	d := model.Descriptor{
		DisplayName:   value(KeyName),
		Version:       value(KeyVersion),
		Description:   value(KeyDescription),
		DSL:           value(KeyDSL),
		GraphEntry:    value(KeyGraphEntry),
		InstanceEntry: value(KeyInstanceEntry),
		ExportsPrefix: value(KeyExportsPrefix),
		Tags:          parseTags(value(KeyTags)),
	}

	d.Name = strings.TrimSpace(PlainName(d.DisplayName))

	if d.Version == "" {
		d.Version = p.Value("application-qualifier")
	}

	if e, ok := p.Key(KeyExports); ok {
		d.Exports, _ = readExports(e)
	}

	return d
}

// parseTags converts a comma-separated list to a sorted set.
func parseTags(list string) []string {
	var out []string
	for piece := range strings.SplitSeq(list, ",") {
		piece = strings.TrimSpace(piece)
		if piece != "" {
			out = append(out, piece)
		}
	}

	slices.Sort(out)
	return slices.Compact(out)
}

// readExports parses "Type.variable as alias, ..." (MOD-130). bad contains the positions of invalid items.
func readExports(e Entry) (exports []model.Export, bad []source.Span) {
	start := 0
	for piece := range strings.SplitSeq(e.Value, ",") {
		end := start + len(piece)
		words := strings.Fields(piece)
		lead := len(piece) - len(strings.TrimLeft(piece, " \t\r\n\f"))
		trimmed := strings.TrimSpace(piece)

		span := e.Span(start+lead, start+lead+len(trimmed))
		start = end + 1
		switch {
		case len(words) == 3 && strings.EqualFold(words[1], "as"):
			exports = append(exports, model.Export{Variable: words[0], Alias: words[2], Span: span})
		case strings.TrimSpace(e.Value) != "":
			bad = append(bad, span)
		}
	}

	return exports, bad
}

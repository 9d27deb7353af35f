package refactor

import (
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

func (c *fixSearch) descriptorFile() string {
	return inProject(c.Result, "descriptor/application.properties")
}

// key offers to set a key of the descriptor, whether it exists or not.
func (c *fixSearch) key(title diag.Phrase, key, value string) {
	text, ok := c.Text(c.descriptorFile())
	if !ok || c.Result.Descriptor == nil {
		return
	}

	if e, there := c.Result.Descriptor.Key(key); there {
		sep := ""
		if e.ValueSpan.Len() == 0 {
			sep = " "
			if !strings.ContainsAny(wholeLines(text, e.KeySpan).Of(text), "=:") {
				sep = " = "
			}
		}

		c.put(title, source.Place{File: c.descriptorFile(), Span: e.ValueSpan}, sep+value)
		return
	}

	at, line := c.Result.Descriptor.Room(key, value)
	c.put(title, source.Place{File: c.descriptorFile(), Span: source.Span{Start: at, End: at}}, line)
}

// addKey returns a finder that offers to add a missing key, unless the finding has a fix.
func addKey(key string, value func(*fixSearch) string) func(*fixSearch) {
	return func(c *fixSearch) {
		if len(c.fixes) > 0 {
			return
		}

		if v := value(c); v != "" {
			c.key(diag.Say("Set %s to %s", key, v), key, v)
		}
	}
}

// replaceKey returns a finder that offers another value for a key.
func replaceKey(key string, value func(*fixSearch) string) func(*fixSearch) {
	return func(c *fixSearch) {
		if v := value(c); v != "" {
			c.key(diag.Say("Set %s to %s", key, v), key, v)
		}
	}
}

func always(value string) func(*fixSearch) string { return func(*fixSearch) string { return value } }

// applicationName returns a default name, which the user can change later.
func applicationName(c *fixSearch) string { return "application" }

// isSetByBuildTool reports whether a build tool sets a value, so that it cannot be corrected here.
func ofBuild(value string) bool { return strings.Contains(value, "${") }

// validName returns the name of the application without invalid characters.
func validName(c *fixSearch) string {
	if ofBuild(c.Result.App.Descriptor.DisplayName) {
		return ""
	}

	name := cleaned(load.PlainName(c.Result.App.Descriptor.DisplayName), "-_.() ")
	if !model.IsAppName(name) {
		return ""
	}

	return name
}

// validVersion returns a valid version with the same numbers, or else the default version.
func validVersion(c *fixSearch) string {
	if ofBuild(c.Result.App.Descriptor.Version) {
		return ""
	}

	word := strings.TrimLeft(c.Result.App.Descriptor.Version, "vV ")
	dotted := strings.NewReplacer("-", ".", "_", ".", ",", ".").Replace(word)
	for _, v := range []string{word, dotted, strings.TrimRight(word, ".-"), strings.TrimRight(word, ".") + ".0"} {
		if check.IsVersion(v) && !strings.ContainsAny(v, " =\\") {
			return v
		}
	}

	return "1.0"
}

// likelyGraphEntry returns the probable entry file: main.graph, or else the only graph file.
func graphEntry(c *fixSearch) string { return c.entry("graph", ".graph", "main.graph") }

// likelyEntryFile returns the only file of a language if there is exactly one, and otherwise the usual name.
func (c *fixSearch) entry(dir, ext, usual string) string {
	var found []string
	for _, f := range c.filesOf(dir, ext) {
		if f == usual {
			return f
		}
		found = append(found, f)
	}

	if len(found) == 1 {
		return found[0]
	}

	return usual
}

// filesOf returns the files of a language, relative to its folder.
func (c *fixSearch) filesOf(dir, ext string) (found []string) {
	root := inProject(c.Result, dir) + "/"
	for _, f := range c.Result.All {
		if inside, ok := strings.CutPrefix(f, root); ok && strings.HasSuffix(strings.ToLower(f), ext) {
			found = append(found, inside)
		}
	}
	return found
}

// exportsPrefix returns a prefix derived from the name of the application.
func exportsPrefix(c *fixSearch) string {
	prefix := asID(load.PlainName(c.Result.App.Descriptor.DisplayName))
	if prefix == "" {
		return "Application"
	}
	return prefix
}

// validPrefix returns the prefix without invalid characters.
func validPrefix(c *fixSearch) string {
	if prefix := asID(c.Result.App.Descriptor.ExportsPrefix); prefix != "" {
		return prefix
	}
	return exportsPrefix(c)
}

// fixInvalidExternalExport offers to add an alias to an external export, which is its local name.
func externalForm(c *fixSearch) {
	word := syntax.Trim(c.word(c.p.Place))
	if _, local := model.SplitName(word); model.IsID(word) && model.IsID(local) {
		c.put(diag.Say("Write %s", word+" as "+local), c.p.Place, word+" as "+local)
	}
	c.dropExternal()
}

// dropExternal offers to remove an external export.
func (c *fixSearch) dropExternal() {
	e, ok := c.Result.Descriptor.Key(load.KeyExports)
	text, read := c.Text(c.p.Place.File)
	if !ok || !read || c.p.Place.Span.Len() == 0 || !within(c.p.Place.Span, e.ValueSpan) {
		return
	}

	cut := c.p.Place.Span
	if n := strings.IndexByte(text[cut.End:e.ValueSpan.End], ','); n >= 0 {
		cut.End += n + 1
		for cut.End < e.ValueSpan.End && text[cut.End] == ' ' {
			cut.End++
		}
	} else if n := strings.LastIndexByte(text[e.ValueSpan.Start:cut.Start], ','); n >= 0 {
		cut.Start = e.ValueSpan.Start + n
	} else {
		whole := source.Span{Start: e.KeySpan.Start, End: e.ValueSpan.End}
		c.dropLine(diag.Say("Export nothing"), source.Place{File: c.p.Place.File, Span: whole})
		return
	}

	c.put(diag.Say("Remove the export"), source.Place{File: c.p.Place.File, Span: cut}, "")
}

// fixInvalidVariableName offers to rename the type of an external export if its name is invalid.
func invalidVariable(c *fixSearch) {
	prefix, _ := model.SplitName(c.detail(diag.KindVariable))
	c.renameType(prefix)
}

// fixUnknownExternalExport offers to remove an external export of an unknown variable.
func unknownExternal(c *fixSearch) { c.dropExternal() }

// fixDuplicateAlias offers a unique alias for an external export.
func takenAlias(c *fixSearch) {
	for _, e := range c.Result.App.Descriptor.Exports {
		if e.Span != c.p.Place.Span {
			continue
		}

		alias := strings.ReplaceAll(e.Variable, ".", "_")

		taken := func(name string) bool {
			for _, other := range c.Result.App.Descriptor.Exports {
				if other.Alias == name {
					return true
				}
			}
			return false
		}

		alias = model.FreeName(alias, taken)
		c.put(diag.Say("Write %s", e.Variable+" as "+alias), c.p.Place, e.Variable+" as "+alias)
	}

	c.dropExternal()
}

// descriptorKeys are the valid keys.
var descriptorKeys = []string{
	load.KeyName, load.KeyVersion, load.KeyDescription, load.KeyDSL,
	load.KeyTags, load.KeyGraphEntry, load.KeyInstanceEntry,
	load.KeyExportsPrefix, load.KeyExports,
}

// fixUnknownKey offers to correct a misspelt key, or to remove it.
func unknownKey(c *fixSearch) {
	var free []string
	for _, key := range descriptorKeys {
		if _, there := c.Result.Descriptor.Key(key); !there {
			free = append(free, key)
		}
	}

	e, ok := c.entryAt(c.p.Place)
	if !ok {
		return
	}

	c.replaceBy(source.Place{File: c.p.Place.File, Span: e.KeySpan}, c.like(e.Key, free))
	c.dropKey(diag.Say("Remove the key"), e)
}

func (c *fixSearch) dropKey(title diag.Phrase, e load.Entry) {
	whole := source.Span{Start: e.KeySpan.Start, End: max(e.KeySpan.End, e.ValueSpan.End)}
	c.dropLine(title, source.Place{File: c.p.Place.File, Span: whole})
}

// entryAt returns the key of the descriptor whose lines contain a place.
func (c *fixSearch) entryAt(at source.Place) (load.Entry, bool) {
	if c.Result.Descriptor == nil || at.File != c.descriptorFile() {
		return load.Entry{}, false
	}

	for _, e := range c.Result.Descriptor.Entries {
		whole := source.Span{Start: e.KeySpan.Start, End: max(e.KeySpan.End, e.ValueSpan.End)}
		if whole.Contains(at.Span.Start) {
			return e, true
		}
	}

	return load.Entry{}, false
}

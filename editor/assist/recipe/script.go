package recipe

import (
	"path"
	"slices"
	"strings"

	shell "mvdan.cc/sh/v3/syntax"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Script is the language of the files of recipes: scripts, templates, manifests.
type Script struct{}

var _ langquery.Language = Script{}

// Format returns the text unchanged, because this tool does not define the format of these languages.
func (Script) Format(text string) string { return text }

// parseShell returns the syntax tree of a shell script, or nil if it cannot be parsed.
func (d *document) parseShell() *shell.File {
	for _, variant := range []shell.LangVariant{shell.LangBash, shell.LangPOSIX} {
		parser := shell.NewParser(shell.Variant(variant), shell.KeepComments(true))
		if f, err := parser.Parse(strings.NewReader(d.text), ""); err == nil {
			return f
		}
	}
	return nil
}

// span returns the span of a node.
func (d *document) span(n shell.Node) source.Span {
	s := source.Span{
		Start: render.Clamp(d.text, int(n.Pos().Offset())),
		End:   render.Clamp(d.text, int(n.End().Offset())),
	}
	s.End = max(s.Start, s.End)
	return s
}

// Colors returns comments, strings and functions of shell scripts, and in every language the variables that the recipe
// gets.
func (Script) Colors(snap langquery.Snapshot, file string) []langquery.Token {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	painted := make([]langquery.Token, 0, 64)
	add := func(s source.Span, class syntax.Class, declares bool) {
		if s.Len() > 0 {
			painted = append(painted, langquery.Token{Span: s, Class: class, Declaration: declares})
		}
	}

	if d.lang == recipe.Shell {
		if f := d.parseShell(); f != nil {
			d.highlightShell(f, add)
		}
	}

	if d.lang == recipe.Manifest {
		if class, ok := recipe.ReadClass(d.text); ok {
			add(class.NameSpan, syntax.ClassType, true)
			for _, x := range class.Parameters {
				add(x.Span, syntax.ClassVariable, true)
			}
		}
	}

	for _, u := range d.variableUses() {
		add(u.Span, syntax.ClassVariable, false)
	}

	if d.lang == recipe.Template || d.lang == recipe.Config {
		found, _ := recipe.Tags(d.text)
		for _, t := range found {
			add(t.Span, syntax.ClassKeyword, false)
		}
	}

	return flattenTokens(painted)
}

// variableUses returns the variables from the agent that a script uses, in order.
func (d *document) variableUses() []recipe.Use {
	if d.lang == recipe.Other || d.lang == recipe.Manifest || d.component == nil {
		return nil
	}
	return slices.DeleteFunc(recipe.Read(d.lang, d.text).Uses, func(u recipe.Use) bool {
		return d.names.Decode(u.Name).Role == recipe.Foreign
	})
}

// highlightShell colours a shell script.
func (d *document) highlightShell(f *shell.File, add func(source.Span, syntax.Class, bool)) {
	shell.Walk(f, func(n shell.Node) bool {
		switch n := n.(type) {
		case *shell.Comment:
			add(d.span(n), syntax.ClassComment, false)
		case *shell.SglQuoted, *shell.DblQuoted:
			add(d.span(n), syntax.ClassString, false)
		case *shell.FuncDecl:
			add(d.span(n.Name), syntax.ClassName, true)
		}

		return true
	})
}

// flattenTokens returns tokens that do not overlap. Where tokens overlap, the later token wins.
func flattenTokens(painted []langquery.Token) []langquery.Token {
	type edge struct {
		at, layer int
		opens     bool
	}

	var edges []edge
	for i, t := range painted {
		edges = append(edges, edge{t.Span.Start, i, true}, edge{t.Span.End, i, false})
	}

	slices.SortFunc(edges, func(a, b edge) int {
		if a.at != b.at {
			return a.at - b.at
		}
		return a.layer - b.layer
	})

	var out []langquery.Token
	var open []int // indexes of overlapping tokens, sorted
	last := 0
	for _, e := range edges {
		if n := len(open); n > 0 && e.at > last {
			top := painted[open[n-1]]
			out = append(out, langquery.Token{
				Span:        source.Span{Start: last, End: e.at},
				Class:       top.Class,
				Declaration: top.Declaration,
			})
		}

		last = e.at
		at, known := slices.BinarySearch(open, e.layer)
		if e.opens && !known {
			open = slices.Insert(open, at, e.layer)
		} else if !e.opens && known {
			open = slices.Delete(open, at, at+1)
		}
	}

	return out
}

// Outline returns the functions of a script, the parameters of a class, or the sections of a template.
func (Script) Outline(snap langquery.Snapshot, file string) (out []langquery.Symbol) {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	switch d.lang {
	case recipe.Shell:
		if f := d.parseShell(); f != nil {
			shell.Walk(f, func(n shell.Node) bool {
				if fn, ok := n.(*shell.FuncDecl); ok {
					out = append(out, langquery.Symbol{
						Name:  fn.Name.Value,
						Kind:  langquery.KindCommand,
						Whole: d.span(fn),
						Place: d.span(fn.Name),
					})
				}

				return true
			})
		}

	case recipe.Manifest:
		class, ok := recipe.ReadClass(d.text)
		if !ok {
			return nil
		}

		s := langquery.Symbol{
			Name:  class.Name,
			Kind:  langquery.KindComponent,
			Place: class.NameSpan,
			Whole: source.Span{Start: class.NameSpan.Start, End: max(class.NameSpan.End, class.Inside.End)},
		}

		for _, x := range class.Parameters {
			s.Children = append(s.Children, langquery.Symbol{
				Name:  x.Name,
				Kind:  langquery.KindVariable,
				Whole: x.Span,
				Place: x.Span,
			})
		}

		return []langquery.Symbol{s}

	case recipe.Template, recipe.Config:
		found, _ := recipe.Tags(d.text)
		for _, t := range found {
			if t.Kind == recipe.TagSection || t.Kind == recipe.TagInverted {
				out = append(out, langquery.Symbol{
					Name:  t.Name,
					Kind:  langquery.KindSection,
					Whole: t.Span,
					Place: t.NameSpan,
				})
			}
		}
	}

	return out
}

// Folds returns the blocks of a script, and comments of several lines.
func (Script) Folds(snap langquery.Snapshot, file string) []langquery.Fold {
	d, ok := openDocument(snap, file)
	if !ok || d.lang != recipe.Shell {
		return nil
	}

	f := d.parseShell()
	if f == nil {
		return nil
	}

	var folds []langquery.Fold
	var comments []source.Span
	shell.Walk(f, func(n shell.Node) bool {
		switch n := n.(type) {
		case *shell.FuncDecl, *shell.IfClause, *shell.WhileClause, *shell.ForClause, *shell.CaseClause:
			if s := d.span(n); strings.Contains(s.Of(d.text), "\n") {
				folds = append(folds, langquery.Fold{Span: s, Kind: langquery.FoldBlock})
			}
		case *shell.Comment:
			if s := d.span(n); strings.TrimSpace(d.text[render.Line(d.text, s.Start).Start:s.Start]) == "" {
				comments = append(comments, s)
			}
		}

		return true
	})

	slices.SortFunc(comments, func(a, b source.Span) int { return a.Start - b.Start })
	folds = append(folds, render.CommentFolds(d.text, comments)...)
	slices.SortStableFunc(folds, func(a, b langquery.Fold) int { return a.Span.Start - b.Span.Start })

	return folds
}

// Hints returns nothing, because recipes have no hints.
func (Script) Hints(langquery.Snapshot, string, source.Span) []langquery.Hint { return nil }

var (
	msgRunsOn       i18n.Text = "recipe of %[2]s: %[1]d instance"
	msgRunsOnPlural i18n.Text = "recipe of %[2]s: %[1]d instances"
)

// Lenses shows the component of the recipe, and its number of instances.
func (Script) Lenses(snap langquery.Snapshot, file string) []langquery.Lens {
	d, ok := openDocument(snap, file)
	if !ok || d.component == nil || (!recipe.IsScript(d.pathInRecipe()) && d.lang != recipe.Manifest) {
		return nil
	}

	n := len(d.instances())
	return []langquery.Lens{
		{
			Span:  render.Line(d.text, 0),
			Title: locale.Count(snap.Language, n, msgRunsOn, msgRunsOnPlural, d.component.Name),
		},
	}
}

// pathInRecipe returns the path of the file in the folder of its recipe.
func (d *document) pathInRecipe() string {
	_, inside := d.Result.SplitRecipePath(d.file)
	return inside
}

// filesDirVariable is the variable with the folder of the recipe's files.
const filesDirVariable = "ROBOCONF_FILES_DIR"

// Links returns links to the recipe files that a script sources or reads from the folder of files.
func (Script) Links(snap langquery.Snapshot, file string) (links []langquery.Link) {
	d, ok := openDocument(snap, file)
	if !ok || d.component == nil || d.lang != recipe.Shell {
		return nil
	}

	add := func(s source.Span, target string) {
		if _, there := snap.Text(target); there && s.Len() > 0 {
			links = append(links, langquery.Link{Span: s, Target: target, Title: path.Base(target)})
		}
	}

	folder := strings.TrimSuffix(d.file, "/"+d.pathInRecipe())
	for at := 0; at < len(d.text); {
		line := render.Line(d.text, at)
		text := line.Of(d.text)
		for _, word := range []string{". ", "source "} {
			trimmed := strings.TrimLeft(text, " \t")
			if rest, ok := strings.CutPrefix(trimmed, word); ok {
				name := strings.TrimSpace(rest)
				start := line.Start + strings.Index(text, rest)
				add(source.Span{
					Start: start,
					End:   start + len(strings.TrimRight(rest, " \t\r")),
				}, path.Join(path.Dir(d.file), name))
			}
		}

		if n := strings.Index(text, filesDirVariable); n >= 0 {
			rest := text[n+len(filesDirVariable):]
			slash := strings.IndexByte(rest, '/')
			if slash >= 0 && strings.Trim(rest[:slash], `"}'`) == "" {
				name := rest[slash+1:]
				if end := strings.IndexFunc(name,
					func(c rune) bool { return strings.ContainsRune(" \t\r\"'`;|&<>()${}", c) }); end >= 0 {
					name = name[:end]
				}
				start := line.Start + n + len(filesDirVariable) + slash + 1
				add(source.Span{Start: start, End: start + len(name)}, path.Join(folder, "files", name))
			}
		}

		at = line.End + 1
	}

	return links
}

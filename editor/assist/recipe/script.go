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
func (p *page) parsed() *shell.File {
	for _, variant := range []shell.LangVariant{shell.LangBash, shell.LangPOSIX} {
		parser := shell.NewParser(shell.Variant(variant), shell.KeepComments(true))
		if f, err := parser.Parse(strings.NewReader(p.text), ""); err == nil {
			return f
		}
	}
	return nil
}

// span returns the span of a node.
func (p *page) span(n shell.Node) source.Span {
	s := source.Span{
		Start: render.Clamp(p.text, int(n.Pos().Offset())),
		End:   render.Clamp(p.text, int(n.End().Offset())),
	}
	s.End = max(s.Start, s.End)
	return s
}

// Colors returns comments, strings and functions of shell scripts, and in every language the variables that the recipe
// gets.
func (Script) Colors(g langquery.Snapshot, file string) []langquery.Token {
	p, ok := open(g, file)
	if !ok {
		return nil
	}

	painted := make([]langquery.Token, 0, 64)
	add := func(s source.Span, class syntax.Class, declares bool) {
		if s.Len() > 0 {
			painted = append(painted, langquery.Token{Span: s, Class: class, Declaration: declares})
		}
	}

	if p.lang == recipe.Shell {
		if f := p.parsed(); f != nil {
			p.paintShell(f, add)
		}
	}

	if p.lang == recipe.Manifest {
		if class, ok := recipe.ReadClass(p.text); ok {
			add(class.NameSpan, syntax.ClassType, true)
			for _, x := range class.Parameters {
				add(x.Span, syntax.ClassVariable, true)
			}
		}
	}

	for _, u := range p.uses() {
		add(u.Span, syntax.ClassVariable, false)
	}

	if p.lang == recipe.Template || p.lang == recipe.Config {
		found, _ := recipe.Tags(p.text)
		for _, t := range found {
			add(t.Span, syntax.ClassKeyword, false)
		}
	}

	return flat(painted)
}

// uses returns the variables from the agent that a script uses, in order.
func (p *page) uses() []recipe.Use {
	if p.lang == recipe.Other || p.lang == recipe.Manifest || p.component == nil {
		return nil
	}
	return slices.DeleteFunc(recipe.Read(p.lang, p.text).Uses, func(u recipe.Use) bool {
		return p.names.Decode(u.Name).Role == recipe.Foreign
	})
}

// paintShell colours a shell script.
func (p *page) paintShell(f *shell.File, add func(source.Span, syntax.Class, bool)) {
	shell.Walk(f, func(n shell.Node) bool {
		switch n := n.(type) {
		case *shell.Comment:
			add(p.span(n), syntax.ClassComment, false)
		case *shell.SglQuoted, *shell.DblQuoted:
			add(p.span(n), syntax.ClassString, false)
		case *shell.FuncDecl:
			add(p.span(n.Name), syntax.ClassName, true)
		}

		return true
	})
}

// flattenTokens returns tokens that do not overlap. Where tokens overlap, the later token wins.
func flat(painted []langquery.Token) []langquery.Token {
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
func (Script) Outline(g langquery.Snapshot, file string) (out []langquery.Symbol) {
	p, ok := open(g, file)
	if !ok {
		return nil
	}

	switch p.lang {
	case recipe.Shell:
		if f := p.parsed(); f != nil {
			shell.Walk(f, func(n shell.Node) bool {
				if fn, ok := n.(*shell.FuncDecl); ok {
					out = append(out, langquery.Symbol{
						Name:  fn.Name.Value,
						Kind:  langquery.KindCommand,
						Whole: p.span(fn),
						Place: p.span(fn.Name),
					})
				}

				return true
			})
		}

	case recipe.Manifest:
		class, ok := recipe.ReadClass(p.text)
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
		found, _ := recipe.Tags(p.text)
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
func (Script) Folds(g langquery.Snapshot, file string) []langquery.Fold {
	p, ok := open(g, file)
	if !ok || p.lang != recipe.Shell {
		return nil
	}

	f := p.parsed()
	if f == nil {
		return nil
	}

	var folds []langquery.Fold
	var comments []source.Span
	shell.Walk(f, func(n shell.Node) bool {
		switch n := n.(type) {
		case *shell.FuncDecl, *shell.IfClause, *shell.WhileClause, *shell.ForClause, *shell.CaseClause:
			if s := p.span(n); strings.Contains(s.Of(p.text), "\n") {
				folds = append(folds, langquery.Fold{Span: s, Kind: langquery.FoldBlock})
			}
		case *shell.Comment:
			if s := p.span(n); strings.TrimSpace(p.text[render.Line(p.text, s.Start).Start:s.Start]) == "" {
				comments = append(comments, s)
			}
		}

		return true
	})

	slices.SortFunc(comments, func(a, b source.Span) int { return a.Start - b.Start })
	folds = append(folds, render.CommentFolds(p.text, comments)...)
	slices.SortStableFunc(folds, func(a, b langquery.Fold) int { return a.Span.Start - b.Span.Start })

	return folds
}

// Hints returns nothing, because recipes have no hints.
func (Script) Hints(langquery.Snapshot, string, source.Span) []langquery.Hint { return nil }

var (
	runsOn  i18n.Text = "recipe of %[2]s: %[1]d instance"
	runsOnN i18n.Text = "recipe of %[2]s: %[1]d instances"
)

// Lenses shows the component of the recipe, and its number of instances.
func (Script) Lenses(g langquery.Snapshot, file string) []langquery.Lens {
	p, ok := open(g, file)
	if !ok || p.component == nil || (!recipe.IsScript(p.relative()) && p.lang != recipe.Manifest) {
		return nil
	}

	n := len(p.instances())
	return []langquery.Lens{
		{Span: render.Line(p.text, 0), Title: locale.Count(g.Language, n, runsOn, runsOnN, p.component.Name)},
	}
}

// relative returns the path of the file in the folder of its recipe.
func (p *page) relative() string {
	_, inside := p.Result.SplitRecipePath(p.file)
	return inside
}

// filesDir is the variable with the folder of the recipe's files.
const filesDir = "ROBOCONF_FILES_DIR"

// Links returns links to the recipe files that a script sources or reads from the folder of files.
func (Script) Links(g langquery.Snapshot, file string) (links []langquery.Link) {
	p, ok := open(g, file)
	if !ok || p.component == nil || p.lang != recipe.Shell {
		return nil
	}

	add := func(s source.Span, target string) {
		if _, there := g.Text(target); there && s.Len() > 0 {
			links = append(links, langquery.Link{Span: s, Target: target, Title: path.Base(target)})
		}
	}

	folder := strings.TrimSuffix(p.file, "/"+p.relative())
	for at := 0; at < len(p.text); {
		line := render.Line(p.text, at)
		text := line.Of(p.text)
		for _, word := range []string{". ", "source "} {
			trimmed := strings.TrimLeft(text, " \t")
			if rest, ok := strings.CutPrefix(trimmed, word); ok {
				name := strings.TrimSpace(rest)
				start := line.Start + strings.Index(text, rest)
				add(source.Span{
					Start: start,
					End:   start + len(strings.TrimRight(rest, " \t\r")),
				}, path.Join(path.Dir(p.file), name))
			}
		}

		if n := strings.Index(text, filesDir); n >= 0 {
			rest := text[n+len(filesDir):]
			slash := strings.IndexByte(rest, '/')
			if slash >= 0 && strings.Trim(rest[:slash], `"}'`) == "" {
				name := rest[slash+1:]
				if end := strings.IndexFunc(name,
					func(c rune) bool { return strings.ContainsRune(" \t\r\"'`;|&<>()${}", c) }); end >= 0 {
					name = name[:end]
				}
				start := line.Start + n + len(filesDir) + slash + 1
				add(source.Span{Start: start, End: start + len(name)}, path.Join(folder, "files", name))
			}
		}

		at = line.End + 1
	}

	return links
}

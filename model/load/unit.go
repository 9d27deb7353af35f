package load

import (
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/decl"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// fileUnit is a graph or instances file with its declarations. It does not change after parseUnit has returned it, so
// results can share it.
type fileUnit struct {
	file       *File
	chunks     []chunkDecl
	components []*model.Component
	facets     []*model.Facet
	instances  []*model.Instance
	imports    []importLine
	// problems are the problems of the text: the P_ and PM_ codes, and some X_ codes.
	problems []diag.Problem
	// hasSyntaxError is true if the file has a severe P_ problem, which may cause other findings (DEV-7).
	hasSyntaxError bool
	unparsed       unparsedParts
}

// chunkDecl is one chunk with its offset and its declaration, both with spans relative to the chunk and with its
// absolute place in the file.
type chunkDecl struct {
	chunk     *syntax.Chunk
	base      int
	decl      *decl.Decl
	component *model.Component
	facet     *model.Facet
	instance  *model.Instance
}

// importLine is an import with its place in the file.
type importLine struct {
	location string
	// place is the place of the location, or of the whole line if the location is empty.
	place source.Place
}

// loadUnit reads a file and its declarations, or reuses them from the previous result.
func (l *loader) loadUnit(name string) (*fileUnit, error) {
	if u := l.units[name]; u != nil {
		return u, nil
	}

	text, form, err := l.folder.readWithForm(name)
	if err != nil {
		return nil, err
	}

	var old *fileUnit
	if l.prev != nil {
		old = l.prev.units[name]
	}

	u := old
	if old == nil || old.file.Text != text || old.file.Form != form {
		u = parseUnit(name, text, old, l.options)
		u.file.Form = form
	}

	l.units[name] = u
	l.Files[name] = u.file
	return u, nil
}

// parseUnit parses a text into declarations. The declarations of unchanged chunks are reused from old.
func parseUnit(name, text string, old *fileUnit, o Options) *fileUnit {
	u := &fileUnit{}
	var tree *syntax.Tree
	if old != nil {
		tree = old.file.Tree.Reparse(text)
	} else {
		tree = syntax.Parse(text)
	}

	u.file = &File{Name: name, Text: text, Lines: tree.Lines(), Tree: tree}
	u.convertChunks(tree, old, o)
	u.placeDeclarations()

	for i, e := range tree.Errors() {
		u.problems = append(u.problems, syntaxProblem(u.file, e, i))
		u.hasSyntaxError = u.hasSyntaxError || diag.Lookup(e.Code).Level == diag.Severe
	}

	u.collectUnparsed()
	return u
}

// convertChunks fills the list of chunks with their declarations. Unchanged chunks at both ends are reused from the old
// list.
func (u *fileUnit) convertChunks(tree *syntax.Tree, old *fileUnit, o Options) {
	var was []chunkDecl
	if old != nil {
		was = old.chunks
	}

	u.chunks = make([]chunkDecl, 0, len(was)+16)
	for base, chunk := range tree.Chunks() {
		u.chunks = append(u.chunks, chunkDecl{chunk: chunk, base: base})
	}

	n := len(u.chunks)
	head := 0
	for head < n && head < len(was) && u.chunks[head].chunk == was[head].chunk {
		u.chunks[head].reuse(&was[head])
		head++
	}

	tail := 0
	for tail < n-head && tail < len(was)-head && u.chunks[n-1-tail].chunk == was[len(was)-1-tail].chunk {
		u.chunks[n-1-tail].reuse(&was[len(was)-1-tail])
		tail++
	}

	for i := head; i < n-tail; i++ {
		u.chunks[i].decl = decl.Of(u.chunks[i].chunk, o.Options)
	}
}

// reuse takes over the declaration of an equal chunk. If the chunk has not moved, it also takes over the declaration
// with its absolute place.
func (p *chunkDecl) reuse(old *chunkDecl) {
	p.decl = old.decl
	if p.base == old.base {
		p.component = old.component
		p.facet = old.facet
		p.instance = old.instance
	}
}

// placeDeclarations copies each declaration and sets its absolute place in the copy. The copies of components share one
// allocation.
func (u *fileUnit) placeDeclarations() {
	name := u.file.Name
	moved := 0
	for i := range u.chunks {
		if p := &u.chunks[i]; p.decl.Component != nil && p.component == nil {
			moved++
		}
	}

	copies := make([]model.Component, moved)
	u.components = make([]*model.Component, 0, len(u.chunks))
	for i := range u.chunks {
		p := &u.chunks[i]
		switch d := p.decl; {
		case d.Component != nil:
			if p.component == nil {
				p.component = &copies[0]
				copies = copies[1:]
				*p.component = *d.Component
				p.component.File = name
				p.component.Base = p.base
			}
			u.components = append(u.components, p.component)

		case d.Facet != nil:
			if p.facet == nil {
				f := *d.Facet
				f.File = name
				f.Base = p.base
				p.facet = &f
			}
			u.facets = append(u.facets, p.facet)

		case d.Instance != nil:
			if p.instance == nil {
				p.instance = placeInstance(d.Instance, name, p.base)
			}
			u.instances = append(u.instances, p.instance)

		case d.Import != nil:
			u.imports = append(u.imports, placeImport(d.Import, name, p.base))
		}

		for _, problem := range p.decl.Problems {
			u.problems = append(u.problems, placeProblem(problem, name, p.base))
		}
	}
}

// placeInstance returns a copy of a tree of instances, with their file name and base offset set.
func placeInstance(i *model.Instance, name string, base int) *model.Instance {
	c := *i
	c.File = name
	c.Base = base

	if len(i.Children) > 0 {
		c.Children = make([]*model.Instance, len(i.Children))
		for k, child := range i.Children {
			c.Children[k] = placeInstance(child, name, base)
		}
	}

	return &c
}

func placeImport(i *decl.Import, name string, base int) importLine {
	span := i.Span
	if i.Location == "" {
		span = i.Line
	}
	return importLine{location: i.Location, place: source.Place{File: name, Span: span.Shift(base)}}
}

// placeProblem makes the places of a chunk's problem absolute, including related places and fixes.
func placeProblem(p diag.Problem, name string, base int) diag.Problem {
	move := func(at source.Place) source.Place {
		return source.Place{File: name, Span: at.Span.Shift(base)}
	}
	p.Place = move(p.Place)

	if len(p.Related) > 0 {
		related := make([]diag.Related, len(p.Related))
		for i, r := range p.Related {
			r.Place = move(r.Place)
			related[i] = r
		}
		p.Related = related
	}

	if len(p.Fixes) > 0 {
		fixes := make([]diag.Fix, len(p.Fixes))
		for i, f := range p.Fixes {
			edits := make([]source.Edit, len(f.Edits))
			for k, e := range f.Edits {
				edits[k] = source.Edit{Place: move(e.Place), With: e.With}
			}
			fixes[i] = diag.Fix{Title: f.Title, Edits: edits}
		}
		p.Fixes = fixes
	}

	return p
}

// maxEagerFixes is the number of errors in a file for which fixes are computed immediately. A file with many errors
// must not delay each keystroke. Callers can request the other fixes with CuresOf.
const maxEagerFixes = 64

// maxReparsedBytes limits how much text is parsed again for these fixes, because each fix may parse the file to its
// end.
const maxReparsedBytes = 1 << 20

// syntaxProblem returns a P_ problem with its place and its fixes (DIA-51).
func syntaxProblem(f *File, e syntax.Error, number int) diag.Problem {
	p := diag.Problem{Code: e.Code, Place: source.Place{File: f.Name, Span: e.Span}}
	if number < maxEagerFixes && number*len(f.Text) <= maxReparsedBytes {
		p.Fixes = f.CuresOf(e)
	}
	return p
}

// CuresOf returns the fixes of a syntax error of the file (DIA-51, DIA-52).
func (f *File) CuresOf(e syntax.Error) []diag.Fix {
	fixes := f.Tree.Fixes(e)
	for _, fix := range fixes {
		for i := range fix.Edits {
			fix.Edits[i].Place.File = f.Name
		}
	}
	return fixes
}

func insertionFix(title diag.Phrase, file string, at int, text string) diag.Fix {
	place := source.Place{File: file, Span: source.Span{Start: at, End: at}}
	return diag.Fix{Title: title, Edits: []source.Edit{{Place: place, With: text}}}
}

package decl

import (
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// readComponent converts a component. Its name is a parameter, because strict reading accepts more text as the name
// (DSL-91).
func (r *reader) readComponent(n syntax.Node, name source.Span) *model.Component {
	c := &model.Component{Origin: blockOrigin(n, name), Name: r.textOf(name), Doc: n.Doc()}
	r.checkHeader(n, name, diag.PMEmptyComponentName)
	r.checkKeywordLikeName(name)
	r.reportNestedInstances(n)

	for p := range r.properties(n) {
		r.readComponentProperty(c, p)
	}

	return c
}

// readComponentProperty stores the value of one property in c. It reports a missing or invalid value, legacy syntax,
// and a property that components do not have.
func (r *reader) readComponentProperty(c *model.Component, p property) {
	switch p.name {
	case "installer", "children", "exports", "imports", "facets", "extends":
		if !r.requireValue(p) {
			return
		}
	}

	switch p.name {
	case "installer":
		setUnlessRepeated(p, &c.Installer, r.readInstaller(p))
	case "children":
		setUnlessRepeated(p, &c.Children, r.readReferences(p, diag.PMInvalidChildName, diag.PMInvalidChildName))
	case "exports":
		c.Exports = r.readExports(p, c.Exports)
	case "imports":
		c.Imports = r.readImports(p, c.Imports)
	case "facets":
		setUnlessRepeated(p, &c.Facets, r.readReferences(p, diag.PMEmptyReferencedName, diag.PMInvalidName))
	case "extends":
		setUnlessRepeated(p, &c.Extends, r.readSuperComponent(p))
	case "alias":
		if r.strict {
			r.reportNotApplicable(p, componentProperties)
			return
		}
		c.Label, _ = p.value.trimmed()
		r.reportLegacyLabel(c, p)
	case "icon":
		r.reportIcon(p)
	default:
		r.reportNotApplicable(p, componentProperties)
	}
}

// readFacet reads a facet.
func (r *reader) readFacet(n syntax.Node) *model.Facet {
	f := &model.Facet{Origin: blockOrigin(n, n.Name()), Name: r.textOf(n.Name()), Doc: n.Doc()}
	r.checkHeader(n, n.Name(), diag.PMEmptyFacetName)
	r.reportNestedInstances(n)

	for p := range r.properties(n) {
		r.readFacetProperty(f, p)
	}

	return f
}

// readFacetProperty stores the value of one property in f. It reports a missing or invalid value, and a property that
// facets do not have. An installer is legacy syntax, which strict mode rejects.
func (r *reader) readFacetProperty(f *model.Facet, p property) {
	switch p.name {
	case "children", "exports", "extends":
		if !r.requireValue(p) {
			return
		}
	}

	switch p.name {
	case "children":
		setUnlessRepeated(p, &f.Children, r.readReferences(p, diag.PMInvalidChildName, diag.PMInvalidChildName))

	case "exports":
		f.Exports = r.readExports(p, f.Exports)

	case "extends":
		setUnlessRepeated(p, &f.Extends, r.readReferences(p, diag.PMEmptyReferencedName, diag.PMInvalidName))

	case "installer":
		if r.strict {
			r.reportNotApplicable(p, facetProperties)
			return
		}

		r.reportLegacySyntax(p)

		if r.requireValue(p) {
			setUnlessRepeated(p, &f.Installer, r.readInstaller(p))
		}

	case "icon":
		r.reportIcon(p)

	default:
		r.reportNotApplicable(p, facetProperties)
	}
}

// setUnlessRepeated sets the value of a property, unless the property is a repetition.
func setUnlessRepeated[T any](p property, to *T, value T) {
	if !p.repeated {
		*to = value
	}
}

// The properties of types.
var (
	componentProperties = []string{"installer", "children", "exports", "imports", "facets", "extends"}
	facetProperties     = []string{"children", "exports", "extends"}
)

// reportNotApplicable reports a property that this kind of block does not have. known lists the valid properties.
func (r *reader) reportNotApplicable(p property, known []string) {
	f := r.report(diag.PMPropertyNotAppliable, p.nameSpan, detail(diag.KindName, p.name))
	value, _ := p.value.trimmed()
	advice, foreign := Habit(p.name)
	if _, err := strconv.Atoi(value); err == nil && syntax.IsID(p.name) && !syntax.IsInstanceProperty(p.name) {
		export := "exports: " + p.name + " = " + value + ";"
		advice = diag.Say("to publish a value, export it: %s", export)
		foreign = true
		f.addFix(diag.Say("Write %s", export), replaceEdit(p.line, export))
	}

	if names := near.Names(p.name, known); len(names) == 1 && len(f.problem.Fixes) == 0 {
		f.addFix(diag.Say("Replace %s by %s", p.name, names[0]), replaceEdit(p.nameSpan, names[0]))
	}

	if foreign {
		f.problem.Related = []diag.Related{{Place: source.Place{Span: p.nameSpan}, Message: advice}}
	}
}

// Habit returns advice on what to write instead of a property that comes from a similar language.
func Habit(name string) (advice diag.Phrase, found bool) {
	if MeansImports(name) {
		return dependencyAdvice, true
	}
	advice, found = adviceByForeignProperty[strings.ToLower(name)]
	return advice, found
}

// MeansImports reports whether name is a property that other tools use for the purpose of imports.
func MeansImports(name string) bool {
	switch strings.ToLower(strings.NewReplacer("_", "", "-", "").Replace(name)) {
	case "dependson", "depends", "depend", "dependencies", "dependency", "deps", "requires", "require", "requirements",
		"needs", "need", "links", "link", "uses", "use", "after", "wants", "waitfor", "waitsfor", "consumes", "inputs":
		return true
	}
	return false
}

// adviceByForeignProperty maps the properties of similar languages to an explanation of their equivalent in this
// language.
var adviceByForeignProperty = map[string]diag.Phrase{
	"image":       diag.Say("set the image of a container in the target.properties of its machine"),
	"environment": environmentAdvice,
	"env":         environmentAdvice,
	"command":     scriptAdvice,
	"cmd":         scriptAdvice,
	"entrypoint":  scriptAdvice,
	"ports":       diag.Say("to publish a value, export it: %s", "exports: port = 80;"),
	"type":        diag.Say("the installer of a component selects what runs its recipes"),
	"kind":        diag.Say("the installer of a component selects what runs its recipes"),
}

var (
	dependencyAdvice  = diag.Say("to wait for another component, import its variables: %s", "imports: Type.*;")
	environmentAdvice = diag.Say("recipes get exported and imported variables as environment variables")
	scriptAdvice      = diag.Say("a component is started by the script scripts/start of its recipe")
)

// reportIcon reports the legacy property for an icon, with a fix that removes it. In strict mode, it reports the
// property as not applicable.
func (r *reader) reportIcon(p property) {
	if r.strict {
		r.reportNotApplicable(p, nil)
		return
	}
	r.reportLegacySyntax(p).addFix(diag.Say("Remove the icon"), deleteEdit(r.wholeLine(p.line)))
}

// readInstaller reads the name of an installer. The "iaas" of version 0.1 is now target.
func (r *reader) readInstaller(p property) model.Ref {
	name, span := r.trimmedValue(p)
	if !syntax.IsFlexID(name) {
		r.report(diag.PMInvalidInstallerName, span, detail(diag.KindName, name))
		return model.Ref{}
	}

	if !r.strict && strings.EqualFold(name, "iaas") {
		r.report(diag.XLegacySyntax, span).addFix(diag.Say("Write target"), replaceEdit(span, "target"))
		name = "target"
	}

	return model.Ref{Name: name, Span: span}
}

// readSuperComponent reads the component that a component extends, which must be a single one.
func (r *reader) readSuperComponent(p property) model.Ref {
	name, span := r.trimmedValue(p)
	if strings.Contains(name, ",") {
		pieces, _ := syntax.SplitList(p.value.text)
		for _, piece := range pieces {
			r.checkSuperName(piece.Text, p.value.itemSpan(piece.Span))
		}
		r.report(diag.XSingleInheritance, span)
		return model.Ref{}
	}

	if !r.checkSuperName(name, span) {
		return model.Ref{}
	}

	return model.Ref{Name: name, Span: span}
}

// checkSuperName returns true if the name of a super component is valid. Otherwise it adds a finding.
func (r *reader) checkSuperName(name string, span source.Span) bool {
	switch {
	case name == "":
		r.report(diag.PMEmptyReferencedName, span)
		return false
	case !syntax.IsID(name):
		r.report(diag.PMInvalidName, span, detail(diag.KindName, name))
		return false
	}

	return true
}

// reportNestedInstances reports instances inside a component or a facet, which the historical platform ignores silently
// (DEV-39).
func (r *reader) reportNestedInstances(n syntax.Node) {
	for child := range n.Children() {
		switch {
		case child.Kind() != syntax.Instance:
		case r.strict && r.spellingOf(child) != spellingModern:
			r.report(diag.PInvalidProperty, child.Head())
		default:
			r.report(diag.XInstanceInGraphType, child.Head())
		}
	}
}

// reportLegacyLabel reports a legacy label, with a fix that turns the label into a comment.
func (r *reader) reportLegacyLabel(c *model.Component, p property) {
	header := r.wholeLine(c.Header)
	above := source.Span{Start: header.Start, End: header.Start}

	end := "\n"
	if strings.HasSuffix(header.Of(r.text), "\r\n") {
		end = "\r\n"
	}

	r.reportLegacySyntax(p).addFix(diag.Say("Write the label as a comment above the block"),
		replaceEdit(above, "# "+c.Label+end), deleteEdit(r.wholeLine(p.line)))
}

// wholeLine extends a span to its line, including the line end.
func (r *reader) wholeLine(s source.Span) source.Span {
	start := strings.LastIndexByte(r.text[:s.Start], '\n') + 1
	if end := strings.IndexByte(r.text[s.End:], '\n'); end >= 0 {
		return source.Span{Start: start, End: s.End + end + 1}
	}
	return source.Span{Start: start, End: len(r.text)}
}

package check

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
)

// checkHasRoot reports a graph without a component that can be deployed first (MOD-44).
func checkHasRoot(s *checker) []diag.Problem {
	none := len(s.graph.Components()) == 0
	if len(s.graph.Roots()) > 0 || (none && (s.result.Holes || s.result.Broken)) {
		return nil
	}

	p := diag.Problem{Code: diag.RMNoRootComponent}
	if s.result.GraphFile != "" {
		p.Place = s.result.FirstLine(s.result.GraphFile)
	}

	return []diag.Problem{p}
}

// isBuiltByProgram reports whether a declaration comes from a program, so that the parser has not checked it.
func isBuiltByProgram(o model.Origin) bool { return o.File == "" }

// checkComponentName checks the name of a component that a program built.
func checkComponentName(_ *checker, c *model.Component) []diag.Problem {
	if !isBuiltByProgram(c.Origin) {
		return nil
	}
	return checkTypeName(c.Name, c.Origin, diag.KindComponent, diag.RMEmptyComponentName, diag.RMInvalidComponentName)
}

// checkFacetName checks the name of a facet that a program built.
func checkFacetName(_ *checker, f *model.Facet) []diag.Problem {
	if !isBuiltByProgram(f.Origin) {
		return nil
	}
	return checkTypeName(f.Name, f.Origin, diag.KindFacet, diag.RMEmptyFacetName, diag.RMInvalidFacetName)
}

// checkTypeName checks the name of a component or facet. empty and invalid are the codes to report for an empty and an
// invalid name.
func checkTypeName(name string, o model.Origin, kind diag.DetailKind, empty, invalid diag.Code) []diag.Problem {
	switch {
	case name == "":
		return []diag.Problem{problemOnType(empty, name, o)}
	case !model.IsFlexID(name):
		return []diag.Problem{problemOnType(invalid, name, o, detail(kind, name))}
	case !model.IsTypeName(name) && model.IsID(name):
		return []diag.Problem{problemOnType(diag.RMDotIsNotAllowed, name, o, detail(kind, name))}
	}

	return nil
}

// checkVariableNames checks the variables of a component that a program built (MOD-81).
func checkVariableNames(_ *checker, c *model.Component) (found []diag.Problem) {
	if !isBuiltByProgram(c.Origin) {
		return nil
	}

	found = checkExportNames(c.Name, c.Origin, c.Exports)
	for _, i := range c.Imports {
		switch {
		case i.Prefix == "" && i.Name == "":
			found = append(found,
				problemOnType(diag.RMEmptyVariableName, c.Name, c.Origin, detail(diag.KindVariable, "")))
		case !model.IsImportRef(i.Full()):
			found = append(found,
				problemOnType(diag.RMInvalidVariableName, c.Name, c.Origin, detail(diag.KindVariable, i.Full())))
		}
	}

	return found
}

// checkFacetVariableNames checks the variables of a facet that a program built.
func checkFacetVariableNames(_ *checker, f *model.Facet) []diag.Problem {
	if !isBuiltByProgram(f.Origin) {
		return nil
	}
	return checkExportNames(f.Name, f.Origin, f.Exports)
}

func checkExportNames(owner string, o model.Origin, list []model.Variable) (found []diag.Problem) {
	for _, v := range list {
		switch {
		case v.Name == "":
			found = append(found, problemOnType(diag.RMEmptyVariableName, owner, o, detail(diag.KindVariable, "")))
		case !model.IsID(v.Name):
			found = append(found,
				problemOnType(diag.RMInvalidVariableName, owner, o, detail(diag.KindVariable, v.Name)))
		}
	}

	return found
}

// checkInstaller checks that a component has an installer (MOD-50), that its name is valid if a program set it, and
// that a root is a machine (MOD-51).
func checkInstaller(s *checker, c *model.Component) []diag.Problem {
	switch name := s.graph.Installer(c); {
	case name == model.MachineInstaller:
		return nil
	case name == "":
		if s.hasUnknownProperties(c) {
			s.mustRecheck = true
			return nil
		}
		return []diag.Problem{
			problemOnType(diag.RMEmptyComponentInstaller, c.Name, c.Origin, detail(diag.KindComponent, c.Name)),
		}
	case !model.IsFlexID(name):
		return append(checkRootInstaller(s, c),
			problemOnType(diag.RMInvalidComponentInstaller, c.Name, c.Origin, detail(diag.KindComponent, c.Name)))
	}

	return checkRootInstaller(s, c)
}

// checkRootInstaller reports a root component that is not a machine. The caller has found that its installer is not the
// machine installer.
func checkRootInstaller(s *checker, c *model.Component) []diag.Problem {
	if !s.graph.IsRoot(c) {
		return nil
	}

	if s.hasUnknownProperties(c) || s.isProbablyIntended(c.Name) || s.isOnlyExtendedByImages(c) {
		s.mustRecheck = true
		return nil
	}

	p := problemOnType(diag.RMRootInstallerMustBeTarget, c.Name, c.Origin, detail(diag.KindComponent, c.Name))
	if c.Installer.Name != "" {
		p.Related = exactPlace(c.Place(c.Installer.Span), diag.Say("its installer"))
		p.Fixes = replaceFix(diag.Say("Make it a machine"), c.Place(c.Installer.Span), model.MachineInstaller)
	}

	return []diag.Problem{p}
}

// replaceFix returns the fix that replaces the text of a place. It returns nothing if there is no place.
func replaceFix(title diag.Phrase, at source.Place, text string) []diag.Fix {
	if at.IsZero() {
		return nil
	}
	return []diag.Fix{load.Replacement(title, at, text)}
}

// checkRandomKind reports random values other than ports and secrets (MOD-78).
func checkRandomKind(_ *checker, v *model.Variable, owner string, o *model.Origin) []diag.Problem {
	if !v.RandomPort() || isPortKind(v.Kind) {
		return nil
	}

	p := problemOnType(diag.RMInvalidRandomKind, owner, *o, detail(diag.KindUnrecognized, v.Kind))
	p.Related = exactPlace(o.Place(v.Span), diag.Say("declared here"))
	return []diag.Problem{p}
}

// isPortKind reports whether the kind of a random value is a port, ignoring letter case.
func isPortKind(kind string) bool { return strings.EqualFold(kind, "port") }

// checkRandomHasNoDefault reports random variables with a default (MOD-78).
func checkRandomHasNoDefault(_ *checker, v *model.Variable, owner string, o *model.Origin) []diag.Problem {
	if !v.Random || !v.Value.Set {
		return nil
	}

	p := problemOnType(diag.RMNoValueForRandom, owner, *o, detail(diag.KindVariable, v.Name))
	p.Related = exactPlace(o.Place(v.Span), diag.Say("declared here"))
	return []diag.Problem{p}
}

// checkComponentVariables checks each variable that a component declares.
func checkComponentVariables(s *checker, c *model.Component) []diag.Problem {
	found := append(s.runVariableRules(c.Name, &c.Origin, c.Exports),
		checkSimilarVariables(s, c.Name, &c.Origin, c.Exports)...)
	return append(found, s.checkDeclaredTwice(c.Name, &c.Origin, c.Exports, s.graph.Exports(c))...)
}

// checkFacetVariables checks each variable that a facet declares (DEV-17).
func checkFacetVariables(s *checker, f *model.Facet) []diag.Problem {
	found := append(s.runVariableRules(f.Name, &f.Origin, f.Exports),
		checkSimilarVariables(s, f.Name, &f.Origin, f.Exports)...)
	return append(found, s.checkDeclaredTwice(f.Name, &f.Origin, f.Exports, nil)...)
}

// checkDeclaredTwice reports variables that a type declares with its prefix and without (MOD-70). If published contains
// an inherited variable with that local name, the short form also sets that one, so both declarations have an effect.
func (s *checker) checkDeclaredTwice(
	owner string, o *model.Origin, list, published []model.Variable,
) (found []diag.Problem) {
	inherited := func(local string) bool {
		return slices.ContainsFunc(published, func(v model.Variable) bool {
			prefix, name := model.SplitName(v.Name)
			return prefix != owner && name == local
		})
	}

	for k := range list {
		if other := findOtherForm(owner, list, k); other >= 0 &&
			other < k && !inherited(localName(owner, list[k].Name)) {
			found = append(found,
				problemOnWord(diag.XDuplicateExport, owner, o.Place(list[k].Span),
					detail(diag.KindVariable, list[k].Name)))
		}
	}

	return found
}

// findOtherForm returns the index of the declaration of list[k] in its other form, with or without the prefix of its
// type. It returns -1 if there is none.
func findOtherForm(owner string, list []model.Variable, k int) int {
	local := localName(owner, list[k].Name)
	return slices.IndexFunc(list, func(v model.Variable) bool {
		return len(v.Name) != len(list[k].Name) && localName(owner, v.Name) == local
	})
}

func (s *checker) runVariableRules(owner string, o *model.Origin, list []model.Variable) (found []diag.Problem) {
	for k := range list {
		for _, rule := range variableRules {
			found = append(found, rule(s, &list[k], owner, o)...)
		}
	}
	return found
}

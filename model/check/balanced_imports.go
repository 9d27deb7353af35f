package check

import (
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/services"
)

// checkBalancedImports reports the imports of load_balancing that cannot work as intended.
func checkBalancedImports(s *checker) (found []diag.Problem) {
	if s.result.Holes || len(s.incompleteTypes) > 0 {
		return nil
	}

	for _, c := range s.graph.Components() {
		for _, i := range c.Imports {
			if i.Name == model.LoadBalancing && !i.External && model.MayBalance(i.Prefix) {
				found = append(found, s.checkBalancedImport(c, i)...)
			}
		}

		found = append(found, s.checkBalancingValue(c)...)
	}

	return found
}

// checkBalancedImport reports the variables that the load balancer needs, but that a component does not import.
func (s *checker) checkBalancedImport(c *model.Component, i model.Import) []diag.Problem {
	needed := []string{"ip", "port"}
	if s.graph.Exported(model.Import{Prefix: i.Prefix, Name: model.PrimaryCheck}) {
		needed = append(needed, model.PrimaryCheck)
	}

	var missing, entries []string
	isExported := true
	for _, name := range needed {
		if !services.ImportsVariable(s.graph, c, i.Prefix, name) {
			missing = append(missing, i.Prefix+"."+name)
			entries = append(entries, importEntry(i.Prefix, name, i.Optional))
			isExported = isExported && s.graph.Exported(model.Import{Prefix: i.Prefix, Name: name})
		}
	}

	if missing == nil {
		return nil
	}

	list := strings.Join(missing, ", ")
	p := problemOnWord(diag.XBalancingIncomplete, c.Name, c.Place(i.Span), detail(diag.KindVariable, list))
	if edits := s.addImportsEdits(c, entries); isExported && edits != nil {
		p.Fixes = []diag.Fix{{Title: diag.Say("Import %s", list), Edits: edits}}
	}

	return []diag.Problem{p}
}

// checkBalancingValue reports a value of load_balancing that turns nothing on.
func (s *checker) checkBalancingValue(c *model.Component) (found []diag.Problem) {
	for _, v := range c.Exports {
		value := v.Value.Text
		isLiteral := value != "" && !strings.Contains(value, "$")
		if localName(c.Name, v.Name) == model.LoadBalancing && isLiteral && !model.Balancing(value).IsValid() {
			found = append(found, problemOnWord(diag.XBalancingValue, c.Name, c.Place(v.Span), detail(diag.KindValue, value)))
		}
	}

	return found
}

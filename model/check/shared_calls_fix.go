package check

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/model/source"
)

// namedAddress is a host name of a callee, usually with a port, in a variable of an image.
type namedAddress struct {
	place  source.Place
	port   string // "" if the port is imported, or if the name is bare
	isHTTP bool
	isBare bool // the program adds the port itself
}

// hostVariable matches the names of variables that usually hold a host name.
var hostVariable = regexp.MustCompile(`(?i)(HOST|HOSTNAME|SERVER|ADDR|ADDRESS)$`)

// findNamedAddresses returns the addresses in the variables of a caller that have a host name of the callee.
func (r *recipeChecker) findNamedAddresses(c call) (found []namedAddress) {
	spec := r.result.Images[c.caller.Name]
	aliases := strings.Fields(r.app.Traits[c.callee.Name].Aliases)
	if spec == nil || len(aliases) == 0 {
		return nil
	}

	for k := range aliases {
		aliases[k] = regexp.QuoteMeta(aliases[k])
	}

	portTag := regexp.QuoteMeta("{{" + mangleName(c.callee.Name) + "_0_port}}")
	address := regexp.MustCompile(`^(http://)?((?:` + strings.Join(aliases, "|") + `)(?::(\d+|` + portTag + `))?)(?:/|$)`)

	file := r.memo.readFile(r.fsys, spec.File)
	for _, e := range file.parsedProperties().Entries {
		at := address.FindStringSubmatchIndex(e.Value)
		if !strings.HasPrefix(e.Key, image.KeyEnv) || at == nil {
			continue
		}

		a := namedAddress{place: file.place(e.Span(at[4], at[5])), isHTTP: at[2] >= 0}
		switch {
		case at[6] < 0 && !a.isHTTP && !hostVariable.MatchString(e.Key):
			continue // A bare name may mean anything.
		case at[6] < 0 && !a.isHTTP:
			a.isBare = true
		case at[6] < 0:
			a.port = "80"
		case e.Value[at[6]] != '{':
			a.port = e.Value[at[6]:at[7]]
		}

		found = append(found, a)
	}

	return found
}

// shareCallsFix returns the fix that gives a caller one address for all replicas. There is none if the change could
// break the call, or that of another component.
func (r *recipeChecker) shareCallsFix(c call, named []namedAddress) []diag.Fix {
	exports, isPossible := r.missingExports(c, named)
	if !isPossible || (len(named) > 0 && !r.mayReplace(c, named)) {
		return nil
	}

	imports := r.missingImports(c)
	exportEdits, importEdits := r.addExportsEdits(c.callee, exports), r.addImportsEdits(c.caller, imports)
	if (exports != nil && exportEdits == nil) || (imports != nil && importEdits == nil) {
		return nil
	}

	edits := slices.Concat(exportEdits, importEdits)
	stem := mangleName(c.callee.Name)
	for _, a := range named {
		edits = append(edits, source.Edit{Place: a.place, With: "{{" + stem + "_0_ip}}:{{" + stem + "_0_port}}"})
	}

	slices.SortStableFunc(edits, func(a, b source.Edit) int {
		return cmp.Or(cmp.Compare(a.Place.File, b.Place.File), cmp.Compare(a.Place.Span.Start, b.Place.Span.Start))
	})

	return []diag.Fix{{Title: diag.Say("Share the calls among the replicas of %s", c.callee.Name), Edits: edits}}
}

// mayReplace reports whether a call still works if an imported address replaces the host names in it.
func (r *recipeChecker) mayReplace(c call, named []namedAddress) bool {
	hasBareName := slices.ContainsFunc(named, func(a namedAddress) bool { return a.isBare })
	return !hasBareName && ReachesAddress(r.result, c.caller.Name, c.callee.Name) && !r.isCalledBack(c)
}

// missingExports returns the entries that the exports of a callee lack for load balancing. It returns false if the callee
// cannot get them.
func (r *recipeChecker) missingExports(c call, named []namedAddress) (entries []string, isPossible bool) {
	exports := func(name string) bool { return r.graph.Exported(model.Import{Prefix: c.callee.Name, Name: name}) }
	if !exports("ip") {
		entries = append(entries, "ip")
	}

	port := services.ExportedValue(r.graph, c.callee, c.callee.Name, "port")
	if !exports("port") && len(named) > 0 {
		port = named[0].port
		entries = append(entries, "port = "+port)
	}

	if slices.ContainsFunc(named, func(a namedAddress) bool { return a.port != "" && a.port != port }) {
		return nil, false // Only the exported port is balanced.
	}

	if exports(model.LoadBalancing) {
		return entries, services.BalancingOf(r.graph, c.callee, c.callee.Name).IsValid()
	}

	entries = append(entries, model.LoadBalancing+" = "+string(r.guessBalancing(c, named)))

	return entries, services.MayStartBalancing(r.graph, c.callee, c.caller)
}

// guessBalancing returns BalanceHTTP if the caller or the callee writes the address as an HTTP URL, or if its port is
// a usual one of web servers.
func (r *recipeChecker) guessBalancing(c call, named []namedAddress) model.Balancing {
	url := regexp.MustCompile(`http://[${]+` + mangleName(c.callee.Name) + `_0_ip`)
	exportsURL := slices.ContainsFunc(r.graph.Exports(c.callee), func(v model.Variable) bool {
		return strings.HasPrefix(v.Value.Text, "http://$(ip):$(port)")
	})

	isWeb := func(a namedAddress) bool {
		port, _ := strconv.Atoi(a.port) // an imported port counts as 0
		return a.isHTTP || services.IsWebPort(port)
	}

	if exportsURL || slices.ContainsFunc(named, isWeb) || url.MatchString(r.ownRecipeText(c.caller)) {
		return model.BalanceHTTP
	}

	return model.BalanceTCP
}

// missingImports returns the entries that the imports of a caller lack for load balancing.
func (r *recipeChecker) missingImports(c call) (entries []string) {
	isImported, isRequired := false, false
	for _, i := range r.graph.Imports(c.caller) {
		if i.Prefix == c.callee.Name {
			isImported = true
			isRequired = isRequired || !i.Optional
		}
	}

	for _, name := range []string{"ip", "port", model.LoadBalancing} {
		if !services.ImportsVariable(r.graph, c.caller, c.callee.Name, name) {
			entries = append(entries, importEntry(c.callee.Name, name, isImported && !isRequired))
		}
	}

	return entries
}

// isCalledBack reports whether the callee needs the caller, so that neither could start if the caller needed it too.
func (r *recipeChecker) isCalledBack(c call) bool {
	all := services.Of(r.app)
	isCaller := func(name string) bool { return all.Named(name).Component == c.caller.Name }

	return slices.ContainsFunc(all.Services, func(s services.Service) bool {
		return s.Component == c.callee.Name && slices.ContainsFunc(all.Imported(s.Name), isCaller)
	})
}

// importEntry returns an import as it is written in a graph file.
func importEntry(prefix, name string, optional bool) string {
	if optional {
		return prefix + "." + name + " (optional)"
	}
	return prefix + "." + name
}

// addImportsEdits returns the edit that adds entries to the imports of a component, or nil if that is not possible.
func (s *checker) addImportsEdits(c *model.Component, entries []string) []source.Edit {
	end := 0
	for _, i := range c.Imports {
		end = max(end, i.Span.End)
	}

	return s.addEntriesEdits(c, "imports", end, entries)
}

// addExportsEdits returns the edit that adds entries to the exports of a component, or nil if that is not possible.
func (s *checker) addExportsEdits(c *model.Component, entries []string) []source.Edit {
	return s.addEntriesEdits(c, "exports", endOfExports(c), entries)
}

// endOfExports returns the offset of the end of the last export in the declaration of a component, or 0.
func endOfExports(c *model.Component) (end int) {
	for _, v := range c.Exports {
		end = max(end, v.Span.End, v.ValueSpan.End)
	}
	return end
}

// addEntriesEdits returns the edit that appends entries to a list of a component. listEnd is the end of the last entry
// of the list. If it is 0, the list is added after the other properties.
func (s *checker) addEntriesEdits(c *model.Component, property string, listEnd int, entries []string) []source.Edit {
	from := listEnd
	if listEnd == 0 {
		from = max(c.Installer.Span.End, c.Extends.Span.End, endOfExports(c))
		for _, ref := range slices.Concat(c.Facets, c.Children) {
			from = max(from, ref.Span.End)
		}
	}

	text := s.fileText(c.File)
	if entries == nil || from == 0 || c.Base+from > len(text) {
		return nil
	}

	rest, _, _ := strings.Cut(text[c.Base+from:], "\n")
	semicolon := strings.IndexByte(rest, ';')
	if semicolon < 0 {
		return nil
	}

	at, addition := from+semicolon, ", "+strings.Join(entries, ", ")
	if listEnd == 0 {
		at++
		addition = source.LineEnd(text) + "\t" + property + ": " + strings.Join(entries, ", ") + ";"
		if !strings.Contains(rest, "}") { // A comment stays on its line.
			at = from + len(strings.TrimSuffix(rest, "\r"))
		}
	}

	return []source.Edit{{Place: c.Place(source.Span{Start: at, End: at}), With: addition}}
}

package check

import (
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
)

// UnsharedCalls returns the findings about the components whose calls the replicas of a component do not share.
func UnsharedCalls(r *load.Result, fsys fs.FS, component string) []diag.Problem {
	return newChecker(r, fsys).findUnsharedCalls(func(c *model.Component) bool { return c.Name == component })
}

// ReachesAddress reports whether a caller is sure to reach the address that a callee exports. That address is in one of
// the networks of the callee, so the caller must be in all of them.
func ReachesAddress(r *load.Result, caller, callee string) bool {
	joined := r.Images[caller].NetworkNames()
	needed := r.Images[callee].NetworkNames()

	return len(needed) > 0 && !slices.ContainsFunc(needed, func(name string) bool { return !slices.Contains(joined, name) })
}

// checkSharedCalls reports the components that call one of several replicas, where all could share the calls.
func checkSharedCalls(s *checker) []diag.Problem {
	return s.findUnsharedCalls(func(*model.Component) bool { return true })
}

func (s *checker) findUnsharedCalls(isWanted func(callee *model.Component) bool) (found []diag.Problem) {
	if s.fsys == nil || s.result.Holes || s.result.Unsettled || len(s.incompleteTypes) > 0 {
		return nil
	}

	callers := s.findCallers(isWanted)
	if len(callers) == 0 {
		return nil
	}

	r := getRecipeChecker(s)
	for _, c := range callers {
		found = append(found, r.checkCall(c)...)
	}

	return found
}

// call is a component that may call a component with replicas.
type call struct{ caller, callee *model.Component }

// findCallers returns the pairs in which a component imports from a program with replicas, or names its host.
func (s *checker) findCallers(isWanted func(callee *model.Component) bool) (calls []call) {
	var used []*model.Component
	replicated := map[string]*model.Component{} // by name, and by each host name
	isListed := map[*model.Component]bool{nil: true}
	for _, i := range s.instances {
		if isListed[i.component] {
			continue
		}

		isListed[i.component] = true
		used = append(used, i.component)

		if s.instanceCounts[i.rank] > 1 && isWanted(i.component) && s.mayShareCalls(i.component) {
			replicated[i.Component] = i.component
			for alias := range strings.FieldsSeq(s.app.Traits[i.Component].Aliases) {
				replicated[alias] = i.component
			}
		}
	}

	if len(replicated) == 0 {
		return nil
	}

	for _, caller := range used {
		names := strings.Fields(s.app.Traits[caller.Name].Hosts)
		for _, i := range s.graph.Imports(caller) {
			if !i.External {
				names = append(names, i.Prefix)
			}
		}

		first := len(calls)
		for _, name := range names {
			c := call{caller, replicated[name]}
			if c.callee != nil && c.callee != caller && !slices.Contains(calls[first:], c) {
				calls = append(calls, c)
			}
		}
	}

	return calls
}

// mayShareCalls reports whether any instance of a component can answer a call. That is not so for a server with data.
func (s *checker) mayShareCalls(c *model.Component) bool {
	traits := s.app.Traits[c.Name]
	hasData := services.KindOf(c.Name, traits.Image) != "" || services.LooksStateful(s.graph, c) ||
		traits.Cluster != (model.ClusterKeys{})

	return !s.graph.IsMachine(c) && !s.graph.Policy(c.Name).Job && !hasData && s.result.PackageOf(c.File) == nil
}

// checkCall reports a caller that only uses the first replica, or that uses the host name of the replicas.
func (r *recipeChecker) checkCall(c call) []diag.Problem {
	if r.result.PackageOf(c.caller.File) != nil {
		return nil
	}

	named := r.findNamedAddresses(c)
	isBalanced := services.BalancingOf(r.graph, c.callee, c.callee.Name).IsValid() &&
		services.ImportsVariable(r.graph, c.caller, c.callee.Name, model.LoadBalancing)
	hasImportedPort := slices.ContainsFunc(named, func(a namedAddress) bool { return a.port == "" && !a.isBare })

	p := problemOnType(diag.XFirstReplicaOnly, c.caller.Name, c.caller.Origin,
		detail(diag.KindComponent, c.caller.Name), detail(diag.KindName, c.callee.Name))

	switch {
	case len(named) > 0 && !hasImportedPort:
		p.Code = diag.XReplicasByName
	case len(named) == 0 && (isBalanced || !r.usesOnlyFirst(c)):
		return nil
	}

	if len(services.ExportersOf(r.app).Sources(c.caller, c.callee.Name)) < 2 && len(named) == 0 {
		return nil // The other instances are for other consumers.
	}

	p.Fixes = r.shareCallsFix(c, named)

	return []diag.Problem{p}
}

// usesOnlyFirst reports whether a caller takes the address and the port of the first instance that it imports, and
// never looks at the others.
func (r *recipeChecker) usesOnlyFirst(c call) bool {
	text := r.ownRecipeText(c.caller)
	stem := mangleName(c.callee.Name)

	others := regexp.MustCompile(`\b` + stem + `_(size|[1-9$])|\{\{\s*[#^]\s*` + regexp.QuoteMeta(c.callee.Name) +
		`\b|importLists|ROBOCONF_CONTEXT_FILE`)
	if others.MatchString(text) {
		return false
	}

	usesIP := strings.Contains(text, stem+"_0_ip")
	usesPort := strings.Contains(text, stem+"_0_port")
	if usesIP || usesPort {
		return usesIP && usesPort // Otherwise it would combine the load balancer with the replica.
	}

	return services.ImportsAddressVariable(r.graph, c.caller, c.callee.Name)
}

// ownRecipeText returns the settings, the scripts and the templates of a component as one text, without those of
// packages.
func (r *recipeChecker) ownRecipeText(c *model.Component) string {
	dir, exists := r.folderOf(c)
	if !exists {
		return ""
	}

	var text strings.Builder
	for _, file := range r.files[dir] {
		if !strings.HasPrefix(file, "files/") && r.result.PackageOf(r.path(dir, file)) == nil {
			text.WriteString(r.open(dir, file).text + "\n")
		}
	}

	return text.String()
}

package edit

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/services"
)

// Connect makes one service use another. If only the opposite direction is possible, such as when fromName is a
// database and toName is a program, it swaps the two.
func (d *Draft) Connect(fromName, toName string) error {
	from, to, err := d.findServicePair(fromName, toName)
	if err != nil {
		return err
	}

	if d.importsPrefix(to.Component, backendFacet) || (d.kindOf(from) != "" && d.kindOf(to) == "") {
		from, to = to, from
	}

	if len(d.linksBetween(from, to)) > 0 {
		return i18n.Errorf("%s is connected to %s already", from.Name, to.Name)
	}

	ed := &serviceEditor{Draft: d}
	ed.connect(from, to)
	d.question = i18n.Textf("Connect %s to %s?", from.Name, to.Name)

	return ed.err
}

// findServicePair returns the two named services, or an error if one is unknown or both are the same.
func (d *Draft) findServicePair(fromName, toName string) (from, to *services.Service, err error) {
	if from, err = d.findService(fromName); err == nil {
		to, err = d.findService(toName)
	}

	if err == nil && from == to {
		err = i18n.Errorf("choose another service than %s itself", fromName)
	}

	return from, to, err
}

// connect makes the service from use the service to, unless it already does. Depending on the two services, it adds a
// backend to a load balancer, a binding, or an import of the address.
func (ed *serviceEditor) connect(from, to *services.Service) {
	switch owner := ed.packageOf(to.Component); {
	case ed.err != nil || len(ed.linksBetween(from, ed.Services().At(firstReplicaPath(to)))) > 0:
	case ed.importsPrefix(from.Component, backendFacet):
		ed.addBackend(from, to)
	case ed.packageOf(from.Component) != nil:
		ed.refuse("%s does not call other services, so it cannot use %s; start from a service that runs your code",
			from.Name, to.Name)
	case owner != nil:
		p, err := ed.Package(owner.Name)
		ed.recordError(err)
		if err == nil && p.Example().Binding != "" {
			ed.connectWithBinding(from, to, p.Example())
			return
		}
		fallthrough
	default:
		ed.connectWithAddress(from, to)
	}
}

// connectWithBinding gives the service from an account on the package server to.
func (ed *serviceEditor) connectWithBinding(from, to *services.Service, example catalogue.Example) {
	g := ed.graph()
	kind := ed.kindOf(to)

	binding := g.Component(example.Instance(example.Binding).Component)
	if binding == nil {
		ed.refuse("the example of %s has a binding whose component is missing", to.Name)
		return
	}

	prefix := binding.Name
	variable := variableName(to.Name, "URL")
	if kind != "" && bind.Publishes(g, binding, kind.Facet()) {
		prefix = kind.Facet()
		variable = kind.URLVariable()
	}

	ed.checkUnambiguous(from, to, bind.Prefixes(g, binding))

	for _, p := range bind.Prefixes(g, binding) {
		if ed.importsPrefix(from.Component, p) {
			prefix = p
		}
	}

	ed.shareBinding(from, to, binding.Name)

	if notes := ed.notes; ed.err == nil {
		ed.err = binder{ed.Draft, example, firstReplicaPath(to), []string{prefix}}.bind(from.Component)
		ed.notes = notes // drop the notes of bind, because noteConnection reports the result
	}

	if _, ok := ed.findExport(binding.Name, "url"); !ok || (kind == "" && ed.runsProcfile(from.Component)) {
		variable = recipe.Mangle(prefix) + "_0_*"
	} else if !ed.runsProcfile(from.Component) && (kind == "" || !ed.isGenerated(from.Component)) {
		variable = ed.setVariable(from, variable, templateTag(prefix, "url"))
	}

	ed.noteConnection(from, variable, to)
}

// checkUnambiguous records an error if the service from already uses another server for the same URL variable, or for
// one of the given import prefixes.
func (ed *serviceEditor) checkUnambiguous(from, to *services.Service, prefixes []string) {
	for _, l := range bind.Links(ed.Model().App) {
		other := ed.Services().At(l.To)
		if !ownsInstance(from, l.From) || other == nil {
			continue
		}

		a := ed.kindOf(to)
		b := ed.kindOf(other)
		if slices.Contains(prefixes, l.Prefix) || (a != "" && b != "" && a.URLVariable() == b.URLVariable()) {
			ed.refuseUntilDisconnected(from.Name, other.Name,
				i18n.Textf("%s uses %s for that already; disconnect it first", from.Name, other.Name))
		}
	}
}

// shareBinding adds the service from to the consumers of an existing binding, if a suitable one exists. It prefers a
// binding that another process of the same program uses. For a cache or a queue any binding is suitable, because
// services communicate through those.
func (ed *serviceEditor) shareBinding(from, to *services.Service, binding string) {
	found := ""
	for _, i := range ed.instance(firstReplicaPath(to)).Children {
		switch {
		case i.Component != binding:
		case model.MayImport(ed.graph(), from.Component, i):
			return
		case found == "" && !ed.kindOf(to).IsSQL(),
			slices.ContainsFunc(ed.graph().Components(), func(c *model.Component) bool {
				return model.MayImport(ed.graph(), c.Name, i) && SameProgram(ed.Model(), c.Name, from.Component)
			}):
			found = firstReplicaPath(to) + "/" + i.Name
		}
	}

	if found != "" {
		ed.setProperty(found, catalogue.KeyFor, strings.Join(append(ed.consumersOf(found), from.Component), ", "))
	}
}

// isGenerated reports whether a component is a process of a generated image, whose service variables updateImages
// maintains.
func (d *Draft) isGenerated(component string) bool {
	c := d.graph().Component(component)
	_, isProcess := packages.ProcessOf(c)
	return isProcess && d.formOf(c.Extends.Name) == ImageForm
}

// connectWithAddress makes the service from import the address of the service to, and gives it a variable with that
// address. If to is a job, from only waits for it.
func (ed *serviceEditor) connectWithAddress(from, to *services.Service) {
	ed.checkUnambiguous(from, to, nil)

	ed.checkNoCycle(from, to)

	entries := []string{to.Component + ".ip"}
	if ed.exportAddress(to) && !to.Job {
		entries = append(entries, to.Component+".port")
	}

	isBalanced := ed.exportBalancing(from, to)
	if isBalanced {
		entries = append(entries, to.Component+"."+model.LoadBalancing)
		if _, hasPrimary := ed.findExport(to.Component, model.PrimaryCheck); hasPrimary {
			entries = append(entries, to.Component+"."+model.PrimaryCheck)
		}
	}

	ed.addEntries(from.Component, "imports", entries...)

	if to.Job {
		ed.SetTitle(firstReplicaPath(from), "%s waits for %s", from.Name, to.Name)
		return
	}

	ed.checkSharedNetwork(from, to)

	variable, value := ed.addressOf(from, to, isBalanced)
	// the app package turns upper-case imports into environment variables
	if ed.runsProcfile(from.Component) && ed.packageOf(to.Component) == nil {
		if _, ok := ed.findExport(to.Component, variable); !ok {
			ed.addEntries(to.Component, "exports", variable+" = "+importTag.ReplaceAllString(value, "$$($2)"))
		}
		ed.addEntries(from.Component, "imports", to.Component+"."+variable)
	} else {
		variable = ed.setVariable(from, variable, value)
	}

	ed.noteConnection(from, variable, to)

	if len(ed.linksBetween(from, to)) == 0 {
		ed.recordError(&FixableError{
			Reason: i18n.Textf("%s is reserved for other services", to.Name),
			Remedy: i18n.Textf("Let %s use it too", from.Name),
			Fix:    func(_ context.Context, d *Draft) error { return d.admitConsumer(to, from.Component) },
		})
	}
}

// checkSharedNetwork warns if the service from is an image that cannot reach the service to. It leaves the networks as
// they are, because the user may want to keep the two apart.
func (ed *serviceEditor) checkSharedNetwork(from, to *services.Service) {
	caller := ed.Model().Images[from.Component]
	called := ed.Model().Images[to.Component]

	if caller != nil && !caller.MayReach(called) {
		ed.caution("%s cannot reach %s until they share a network; add %s to the key networks in %s",
			from.Name, to.Name, called.NetworkNames()[0], caller.File)
	}
}

// admitConsumer adds a component to the consumers of each replica of a service.
func (d *Draft) admitConsumer(s *services.Service, component string) error {
	ed := &serviceEditor{Draft: d}
	for _, c := range s.Copies {
		if consumers := d.consumersOf(c.Path); len(consumers) > 0 && !slices.Contains(consumers, component) {
			ed.setProperty(c.Path, catalogue.KeyFor, strings.Join(append(consumers, component), ", "))
		}
	}

	return ed.err
}

// checkNoCycle records an error if the service to can only start after the service from.
func (ed *serviceEditor) checkNoCycle(from, to *services.Service) {
	reason := i18n.Textf("%s needs %s, so neither could start; disconnect that first", to.Name, from.Name)
	for _, n := range ed.Services().Dependencies {
		if n.To == from.Name && n.From != from.Name && !n.Optional && ed.waitsFor(to.Name, n.From, map[string]bool{}) {
			ed.refuseUntilDisconnected(n.From, n.To, reason)
		}
	}

	if ed.isSubtype(to.Component, from.Component) {
		ed.refuse("%s", reason)
	}
}

// waitsFor reports whether the service from can only start after the service to, directly or indirectly. It marks the
// services that it visits in seen.
func (d *Draft) waitsFor(from, to string, seen map[string]bool) bool {
	seen[from] = true
	return from == to || slices.ContainsFunc(d.Services().Dependencies, func(n services.Dependency) bool {
		return n.From == from && !n.Optional && !seen[n.To] && d.waitsFor(n.To, to, seen)
	})
}

// noteConnection sets the title of the change, and adds a note, saying in which variable one service finds the other.
func (ed *serviceEditor) noteConnection(from *services.Service, variable string, to *services.Service) {
	ed.SetTitle(firstReplicaPath(from), "%s finds %s in %s", from.Name, to.Name, variable)
	ed.note("%s", ed.title)
}

// addressOf returns the name and the value of the environment variable in which the service from finds the service to.
// The value may contain template tags for imported variables. isBalanced means that from imports load_balancing.
func (d *Draft) addressOf(from, to *services.Service, isBalanced bool) (variable, value string) {
	host := templateTag(to.Component, "ip")
	port := templateTag(to.Component, "port")

	spec, fromImage := d.Model().Images[to.Component], d.Model().Images[from.Component] != nil
	if spec != nil && !isBalanced {
		if aliases := spec.List(image.KeyAliases); fromImage && len(aliases) > 0 { // the alias resolves to all replicas
			host = aliases[0]
		}

		url := compose.ServerURL(d.kindOf(to), host, spec.Family(image.KeyEnv))
		if url != "" && (fromImage || !strings.Contains(url, "$")) { // only images get the variables of .env
			return d.kindOf(to).URLVariable(), url
		}
	}

	if _, ok := d.findExport(to.Component, "port"); !ok {
		return variableName(to.Name, "HOST"), host
	} else if d.speaksHTTP(to) {
		return variableName(to.Name, "URL"), "http://" + host + ":" + port
	}

	return variableName(to.Name, "ADDRESS"), host + ":" + port
}

// variableName returns an environment variable name for a service, such as MY_DB_URL for my-db and URL.
func variableName(service, suffix string) string {
	return strings.ToUpper(strings.Join(append(splitWords(service), suffix), "_"))
}

// templateTag returns the tag with which an image recipe refers to a variable of the first instance that is imported
// with the given prefix.
func templateTag(prefix, name string) string {
	return "{{" + recipe.Mangle(prefix) + "_0_" + name + "}}"
}

// importTag matches a result of templateTag. It captures the full variable name and the local name.
var importTag = regexp.MustCompile(`\{\{(\w+_0_(\w+))\}\}`)

// setVariable gives a service an environment variable whose value contains template tags, and returns the variable's
// name. A service that is run by scripts only receives the imports themselves. In that case setVariable changes
// nothing, and returns value with the names of the imports in place of the tags.
func (ed *serviceEditor) setVariable(s *services.Service, name, value string) string {
	if spec := ed.Model().Images[s.Component]; spec != nil {
		if before := spec.Values[image.KeyEnv+name]; before != "" && before != value {
			ed.caution("%s gets another %s; data at the previous address is not copied", s.Name, name)
		}
		ed.setKey(spec.File, image.KeyEnv+name, value)
		return name
	}

	run := ed.keyValue(recipeOf(s.Component), load.KeyRun)
	if run == "" || run == model.RunScript {
		return importTag.ReplaceAllString(value, "$$$1")
	}

	value = importTag.ReplaceAllString(value, "$${$1}")
	ed.setKey(recipeOf(s.Component), load.KeyRun, "export "+name+`="`+value+`"; `+run)
	return name
}

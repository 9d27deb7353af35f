package edit

import (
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
	from, to, err := d.pair(fromName, toName)
	if err != nil {
		return err
	}

	if d.imports(to.Component, backendFacet) || (d.kindOf(from) != "" && d.kindOf(to) == "") {
		from, to = to, from
	}

	if len(d.links(from, to)) > 0 {
		return i18n.Errorf("%s is connected to %s already", from.Name, to.Name)
	}

	x := &designer{Draft: d}
	x.connect(from, to)
	return x.err
}

// findServicePair returns the two named services, or an error if one is unknown or both are the same.
func (d *Draft) pair(fromName, toName string) (from, to *services.Service, err error) {
	if from, err = d.service(fromName); err == nil {
		to, err = d.service(toName)
	}

	if err == nil && from == to {
		err = i18n.Errorf("choose another service than %s itself", fromName)
	}

	return from, to, err
}

// connect makes the service from use the service to, unless it already does. Depending on the two services, it adds a
// backend to a load balancer, a binding, or an import of the address.
func (x *designer) connect(from, to *services.Service) {
	switch owner := x.packageOf(to.Component); {
	case x.err != nil || len(x.links(from, x.Services().At(first(to)))) > 0:
	case x.imports(from.Component, backendFacet):
		x.serve(from, to)
	case x.packageOf(from.Component) != nil:
		x.refuse("%s is a package, and has no use for %s; see: roboconf packages show %s",
			from.Name, to.Name, x.packageOf(from.Component).Name)
	case owner != nil:
		p, err := x.Package(owner.Name)
		x.try(err)
		if err == nil && p.Example().Binding != "" {
			x.giveBinding(from, to, p.Example())
			return
		}
		fallthrough
	default:
		x.giveAddress(from, to)
	}
}

// connectWithBinding gives the service from an account on the package server to.
func (x *designer) giveBinding(from, to *services.Service, example catalogue.Example) {
	g := x.graph()
	kind := x.kindOf(to)

	binding := g.Component(example.Instance(example.Binding).Component)
	if binding == nil {
		x.refuse("the example of %s has a binding whose component is missing", to.Name)
		return
	}

	prefix := binding.Name
	variable := variableOf(to.Name, "URL")
	if kind != "" && bind.Publishes(g, binding, kind.Facet()) {
		prefix = kind.Facet()
		variable = kind.URLVariable()
	}

	x.checkUnambiguous(from, to, bind.Prefixes(g, binding))

	for _, p := range bind.Prefixes(g, binding) {
		if x.imports(from.Component, p) {
			prefix = p
		}
	}

	x.shareBinding(from, to, binding.Name)

	if notes := x.notes; x.err == nil {
		x.err = binder{x.Draft, example, first(to), []string{prefix}}.bind(from.Component)
		x.notes = notes // drop the notes of bind, because noteConnection reports the result
	}

	if _, ok := x.export(binding.Name, "url"); !ok || (kind == "" && x.runsProcfile(from.Component)) {
		variable = recipe.Mangle(prefix) + "_0_*"
	} else if !x.runsProcfile(from.Component) && (kind == "" || !x.isGenerated(from.Component)) {
		variable = x.setVariable(from, variable, tag(prefix, "url"))
	}

	x.gets(from, variable, to)
}

// checkUnambiguous records an error if the service from already uses another server for the same URL variable, or for
// one of the given import prefixes.
func (x *designer) checkUnambiguous(from, to *services.Service, prefixes []string) {
	for _, l := range bind.Links(x.Model().App) {
		other := x.Services().At(l.To)
		if !owns(from, l.From) || other == nil {
			continue
		}

		a := x.kindOf(to)
		b := x.kindOf(other)
		if slices.Contains(prefixes, l.Prefix) || (a != "" && b != "" && a.URLVariable() == b.URLVariable()) {
			x.refuse("%s uses %s for that already; disconnect it first", from.Name, other.Name)
		}
	}
}

// shareBinding adds the service from to the consumers of an existing binding, if a suitable one exists. It prefers a
// binding that another process of the same program uses. For a cache or a queue any binding is suitable, because
// services communicate through those.
func (x *designer) shareBinding(from, to *services.Service, binding string) {
	found := ""
	for _, i := range x.instance(first(to)).Children {
		switch {
		case i.Component != binding:
		case model.MayImport(x.graph(), from.Component, i):
			return
		case found == "" && !x.kindOf(to).IsSQL(),
			slices.ContainsFunc(x.graph().Components(), func(c *model.Component) bool {
				return model.MayImport(x.graph(), c.Name, i) && SameProgram(x.Model(), c.Name, from.Component)
			}):
			found = first(to) + "/" + i.Name
		}
	}

	if found != "" {
		x.setProperty(found, catalogue.KeyFor, strings.Join(append(x.consumersOf(found), from.Component), ", "))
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
func (x *designer) giveAddress(from, to *services.Service) {
	x.checkUnambiguous(from, to, nil)

	if x.waitsFor(to.Name, from.Name, map[string]bool{}) || x.is(to.Component, from.Component) {
		x.refuse("%s needs %s, so neither could start; disconnect that first", to.Name, from.Name)
	}

	entries := []string{to.Component + ".ip"}
	if x.exportAddress(to) && !to.Job {
		entries = append(entries, to.Component+".port")
	}

	x.enlist(from.Component, "imports", entries...)

	if to.Job {
		x.Entitle(first(from), "%s waits for %s", from.Name, to.Name)
		return
	}

	variable, value := x.addressOf(from, to)
	// the app package turns upper-case imports into environment variables
	if x.runsProcfile(from.Component) && x.packageOf(to.Component) == nil {
		if _, ok := x.export(to.Component, variable); !ok {
			x.enlist(to.Component, "exports", variable+" = "+importTag.ReplaceAllString(value, "$$($2)"))
		}
		x.enlist(from.Component, "imports", to.Component+"."+variable)
	} else {
		variable = x.setVariable(from, variable, value)
	}

	x.gets(from, variable, to)

	if len(x.links(from, to)) == 0 {
		x.refuse("%s is only for other consumers; add %s to its property for", to.Name, from.Component)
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
func (x *designer) gets(from *services.Service, variable string, to *services.Service) {
	x.Entitle(first(from), "%s finds %s in %s", from.Name, to.Name, variable)
	x.note("%s", x.title)
}

// addressOf returns the name and the value of the environment variable in which the service from finds the service to.
// The value may contain template tags for imported variables.
func (d *Draft) addressOf(from, to *services.Service) (variable, value string) {
	host := tag(to.Component, "ip")
	port := tag(to.Component, "port")

	spec, fromImage := d.Model().Images[to.Component], d.Model().Images[from.Component] != nil
	if spec != nil {
		if aliases := spec.List(image.KeyAliases); fromImage && len(aliases) > 0 { // the alias resolves to all replicas
			host = aliases[0]
		}

		url := compose.ServerURL(d.kindOf(to), host, spec.Family(image.KeyEnv))
		if url != "" && (fromImage || !strings.Contains(url, "$")) { // only images get the variables of .env
			return d.kindOf(to).URLVariable(), url
		}
	}

	if _, ok := d.export(to.Component, "port"); !ok {
		return variableOf(to.Name, "HOST"), host
	} else if d.speaksHTTP(to) {
		return variableOf(to.Name, "URL"), "http://" + host + ":" + port
	}

	return variableOf(to.Name, "ADDRESS"), host + ":" + port
}

// variableName returns an environment variable name for a service, such as MY_DB_URL for my-db and URL.
func variableOf(service, suffix string) string {
	return strings.ToUpper(strings.Join(append(words(service), suffix), "_"))
}

// templateTag returns the tag with which an image recipe refers to a variable of the first instance that is imported
// with the given prefix.
func tag(prefix, name string) string { return "{{" + recipe.Mangle(prefix) + "_0_" + name + "}}" }

// importTag matches a result of templateTag. It captures the full variable name and the local name.
var importTag = regexp.MustCompile(`\{\{(\w+_0_(\w+))\}\}`)

// setVariable gives a service an environment variable whose value contains template tags, and returns the variable's
// name. A service that is run by scripts only receives the imports themselves. In that case setVariable changes
// nothing, and returns value with the names of the imports in place of the tags.
func (x *designer) setVariable(s *services.Service, name, value string) string {
	if spec := x.Model().Images[s.Component]; spec != nil {
		if before := spec.Values[image.KeyEnv+name]; before != "" && before != value {
			x.caution("%s gets another %s; data at the former address are not copied", s.Name, name)
		}
		x.setKey(spec.File, image.KeyEnv+name, value)
		return name
	}

	run := x.key(recipeOf(s.Component), load.KeyRun)
	if run == "" || run == model.RunScript {
		return importTag.ReplaceAllString(value, "$$$1")
	}

	value = importTag.ReplaceAllString(value, "$${$1}")
	x.setKey(recipeOf(s.Component), load.KeyRun, "export "+name+`="`+value+`"; `+run)
	return name
}

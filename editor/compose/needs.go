package compose

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/internal/sorting"
)

// readPorts finds the ports of each service: published ones, exposed ones, and those that other services use.
func (c *conversion) readPorts() {
	for _, s := range c.services {
		for _, p := range s.somePorts() {
			s.listen(fmt.Sprint(p.Target))
		}
		for _, e := range s.Expose {
			c.expose(s, e)
		}
	}
	for _, s := range c.services {
		for _, v := range s.values() {
			for _, m := range s.hosts(c.mentions(s, v.key, v.text)) {
				m.of.listen(m.port)
			}
		}
	}
}

// widest is the maximum number of ports of a range that are exported separately.
const widest = 16

// expose reads PORT, FIRST-LAST, either with a protocol (compose-spec, 05-services.md: expose).
func (c *conversion) expose(s *service, text string) {
	numbers, _, _ := strings.Cut(text, "/")
	from, to, isRange := strings.Cut(numbers, "-")
	first, err := strconv.Atoi(from)
	last := first
	if isRange && err == nil {
		last, err = strconv.Atoi(to)
	}
	if err != nil || last < first {
		c.note(s.Name, Left, "expose", "%s is no port", text)
		return
	}
	for n := first; n <= min(last, first+widest-1); n++ {
		s.listen(strconv.Itoa(n))
		c.note(s.Name, Kept, "expose", "%d is exported as %s", n, s.portVariable(strconv.Itoa(n)))
	}
	if last >= first+widest {
		c.note(s.Name, Changed, "expose", "of %s only the first %d ports are exported", text, widest)
	}
}

var portNumber = regexp.MustCompile(`^[0-9]{1,5}$`)

// listen adds a port. The variable of the first is called port, the others are named by their number.
func (s *service) listen(number string) {
	if !portNumber.MatchString(number) || s.portVariable(number) != "" {
		return
	}
	name := "port"
	if len(s.ports) > 0 {
		name = "port_" + number
	}
	s.ports = append(s.ports, port{number, name})
	s.variableOf[number] = name
}

// portVariable returns the variable that exports a port; "" if the service does not listen on it.
func (s *service) portVariable(number string) string { return s.variableOf[number] }

// argv returns the command of a service with its entry point, as far as the file contains them.
func (s *service) argv() []string { return slices.Concat([]string(s.Entrypoint), []string(s.Command)) }

// readDependencies converts depends_on, links and environment variables to imports.
func (c *conversion) readDependencies() {
	for _, s := range c.services {
		for _, name := range sortedKeys(s.DependsOn) {
			c.depend(s, c.find(s, name), s.DependsOn[name])
		}
		for _, link := range s.Links {
			name, _, _ := strings.Cut(link, ":")
			c.need(s, c.find(s, name), false, "links")
			c.note(s.Name, Kept, "links", "%s: it is imported, and its address replaces its alias as a host", link)
		}
		for _, link := range s.ExternalLinks {
			name, _, _ := strings.Cut(link, ":")
			c.note(s.Name, Left, "external_links", "%s is not in this file: "+
				"import it with external, from the application that exports it", name)
		}
	}
	for _, s := range c.services {
		for _, v := range s.values() {
			c.importHosts(s, v)
		}
		for _, key := range sortedKeys(s.Environment) {
			c.readVariable(s, key)
		}
		if len(s.variables) > 0 {
			c.note(s.Name, Kept, "environment", "%d variables are in environment.sh", len(s.variables))
		}
		sorting.SortFunc(s.imports, func(a, b dependency) int {
			return strings.Compare(a.on.component, b.on.component)
		})
	}
}

// depend converts one entry of depends_on (compose-spec, 05-services.md). If a service waits for the success of another
// one, the other one is a job.
func (c *conversion) depend(s, on *service, d types.ServiceDependency) {
	if on == nil {
		return
	}
	c.need(s, on, !d.Required, "depends_on")
	switch {
	case d.Condition == types.ServiceConditionCompletedSuccessfully:
		on.job = true
		c.note(s.Name, Kept, "depends_on", "it starts when the work of %s has ended with success", on.Name)
	case d.Condition == types.ServiceConditionHealthy && len(on.test()) == 0:
		c.note(s.Name, Changed, "depends_on", "it waits until %s is started: the file has no healthcheck for it", on.Name)
	}
	if d.Restart {
		c.note(s.Name, Kept, "depends_on", "when %s stops, it stops too, and starts again with it", on.Name)
	}
}

// need adds an import from another service. It is optional if it would close a cycle.
func (c *conversion) need(s, on *service, optional bool, key string) {
	if on == nil || on == s || slices.ContainsFunc(s.imports, func(d dependency) bool { return d.on == on }) {
		return
	}
	if !optional && on.copies == 0 && s.copies > 0 {
		optional = true
		c.note(s.Name, Changed, key, "%s is optional: it has no instance", on.Name)
	}
	if !optional && on.waitsFor(s, map[*service]bool{}) {
		optional = true
		c.note(s.Name, Changed, key, "%s is optional: both would wait for each other", on.Name)
	}
	s.imports = append(s.imports, dependency{on, optional})
}

// waitsFor reports whether a service needs another one, directly or not.
func (s *service) waitsFor(other *service, seen map[*service]bool) bool {
	if s == other {
		return true
	}
	if seen[s] {
		return false
	}
	seen[s] = true
	return slices.ContainsFunc(s.imports, func(d dependency) bool { return !d.optional && d.on.waitsFor(other, seen) })
}

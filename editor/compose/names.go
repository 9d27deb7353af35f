package compose

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/syntax"
)

// machineComponent is the component that all machines extend. It is the only component with a target.
const machineComponent = "Container"

var nonAlphanumeric = regexp.MustCompile(`[^A-Za-z0-9]+`)

// componentName returns the name of the component for a service: web-app becomes WebApp.
func componentName(service string) string {
	var b strings.Builder
	for _, part := range nonAlphanumeric.Split(service, -1) {
		if part != "" {
			b.WriteString(strings.ToUpper(part[:1]) + part[1:])
		}
	}

	name := b.String()
	if name == "" || (name[0] >= '0' && name[0] <= '9') {
		name = "S" + name
	}

	return name
}

// nameServices sets unique names for the component, the machine and the instance of each service.
func (c *conversion) nameServices() {
	taken := map[string]bool{
		strings.ToLower(machineComponent): true,
		strings.ToLower(ProgramComponent): len(c.programs) > 0,
	}

	unique := func(name string) string {
		free := model.FreeName(name, func(name string) bool { return taken[strings.ToLower(name)] })
		taken[strings.ToLower(free)] = true
		return free
	}

	for _, name := range sortedKeys(c.project.Services) {
		if c.project.Services[name].Provider != nil {
			c.note(name, Left, "provider", "the service is left out: %s",
				i18n.FromKey(serviceTreatments["provider"].Text))
			continue
		}

		component := componentName(name)
		if syntax.IsKeyword(component) {
			component += "Service"
		}

		component = unique(component)
		c.services = append(c.services, &service{
			ServiceConfig: c.project.Services[name],
			program:       c.programOf(name),
			component:     component,
			machine:       unique(component + "Machine"),
			keys:          map[string]string{},
		})
	}

	c.nameInstances()
}

// yieldBalancerName renames a component that has the name of the balancer's, such as that of a service named nginx.
func (c *conversion) yieldBalancerName() {
	for _, s := range c.services {
		if s.component == balancerComponents[c.app.Balancer] {
			s.component = c.freeModelName(s.component + "Service")
		}
	}
}

// nameInstances gives each instance a unique name. Services whose name is already valid are named first, and keep it.
func (c *conversion) nameInstances() {
	taken := map[string]bool{}
	isTaken := func(name string) bool { return taken[name] }

	for _, valid := range []bool{true, false} {
		for _, s := range c.services {
			request := instanceName(s.Name)
			if (request == s.Name && s.GetScale() <= 1) != valid {
				continue
			}

			for slices.ContainsFunc(replicaNames(request, s.GetScale()), isTaken) {
				request += "_"
			}

			for _, name := range replicaNames(request, s.GetScale()) {
				taken[name] = true
			}

			s.instance = request
		}
	}
}

// replicaNames returns name, followed by the numbered instance names that it expands to for a count.
func replicaNames(name string, count int) []string {
	names := []string{name}
	for n := 1; count > 1 && n <= min(count, 1000); n++ {
		names = append(names, fmt.Sprintf("%s%0*d", name, len(strconv.Itoa(count)), n))
	}
	return names
}

// instanceName turns the name of a service into a valid instance name, which starts with a letter.
func instanceName(service string) string {
	name := strings.ReplaceAll(service, ".", "-")
	first := name[0]
	isLetter := (first >= 'a' && first <= 'z') || (first >= 'A' && first <= 'Z')
	if first != '_' && !isLetter {
		name = "s" + name
	}
	return name
}

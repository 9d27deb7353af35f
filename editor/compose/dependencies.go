package compose

import (
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/model/services"
)

// dependency is a service that another service needs.
type dependency struct {
	service  *service
	optional bool
	// startOnly means that the dependent service waits only for the start, not for health or completion.
	startOnly bool
}

// SplitProfiles returns the profiles in a value of COMPOSE_PROFILES.
func SplitProfiles(value string) []string {
	return strings.FieldsFunc(value, func(r rune) bool { return r == ',' || r == ' ' })
}

// countReplicas sets the number of machines of each service. A service with a profile has none (compose-spec,
// 15-profiles.md), unless the profile is selected or another service needs it.
func (c *conversion) countReplicas() {
	c.app.VariableProfiles = SplitProfiles(c.variable(ProfilesVariable).Value)

	profiles := c.source.Profiles
	if profiles == nil {
		profiles = c.app.VariableProfiles
	}

	running := map[*service]bool{nil: true}
	var markRunning func(s *service)
	markRunning = func(s *service) {
		if running[s] {
			return
		}

		running[s] = true

		for name, d := range s.DependsOn {
			if d.Required {
				markRunning(c.findService(name))
			}
		}
	}

	for _, s := range c.services {
		if s.HasProfile(profiles) || slices.Contains(c.source.Enabled, s.Name) {
			markRunning(s)
		}
	}

	for _, s := range c.services {
		s.replicas = s.GetScale()
		if !running[s] {
			s.replicas = 0
			s.isDisabled = true
			c.note(s.Name, Changed, "profiles", "it does not start by default; start it with: roboconf up --profile %s",
				s.Profiles[0])
			c.markNotesLocal(len(c.app.Notes) - 1)
		}

		if s.Deploy != nil && s.Deploy.Mode != "" && s.Deploy.Mode != "replicated" {
			c.note(s.Name, Changed, "deploy.mode", "%s: runs one replica instead of one on each node", s.Deploy.Mode)
		}
	}
}

// readDependencies converts depends_on and links to imports (compose-spec, 05-services.md). A service whose success
// another service waits for is a job. The library has already rejected cycles.
func (c *conversion) readDependencies(s *service) {
	addImport := func(name string, d types.ServiceDependency) {
		needed := c.findService(name)
		if needed == nil || needed == s ||
			slices.ContainsFunc(s.imports, func(d dependency) bool { return d.service == needed }) {
			return
		}

		completed := d.Condition == types.ServiceConditionCompletedSuccessfully
		needed.isJob = needed.isJob || completed
		s.imports = append(s.imports, dependency{
			service:   needed,
			optional:  !d.Required || (needed.replicas == 0 && s.replicas > 0),
			startOnly: !completed && d.Condition != types.ServiceConditionHealthy && !c.isAwaitedServer(needed),
		})
	}

	for _, name := range sortedKeys(s.DependsOn) {
		addImport(name, s.DependsOn[name])
	}

	for _, link := range slices.Concat(s.Links, s.VolumesFrom) {
		name, _, _ := strings.Cut(link, ":")
		addImport(name, types.ServiceDependency{Required: true})
	}
}

// networkAliases returns the network names of a service. They include its own name, so that changing the number of
// replicas changes no machine.
func (c *conversion) networkAliases(s *service) (names []string) {
	names = []string{s.Name, s.ContainerName}
	if !c.keepsNetworks() {
		names = append(names, aliasesInNetworks(s)...)
	}

	for _, other := range c.services {
		for _, link := range other.Links {
			if name, alias, _ := strings.Cut(link, ":"); name == s.Name {
				names = append(names, alias)
			}
		}
	}

	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
}

// isAwaitedServer reports whether services wait until a server accepts connections, although they only ask for its
// start. Migrations in an entry point often fail unnoticed on a database that is still being created. A server with a
// health check is not awaited, because nothing shows that the check works.
func (c *conversion) isAwaitedServer(s *service) bool {
	isKnown := (s.Build == nil && services.KindOf("", s.Image) != "") || c.isBuiltOnServer(s.ServiceConfig)
	runsAsUsual := s.Command == nil && s.Entrypoint == nil && s.HealthCheck == nil && s.NetworkMode == ""

	return isKnown && runsAsUsual && !c.source.EarlierModel
}

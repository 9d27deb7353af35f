package compose

import (
	"cmp"
	"fmt"
	"path"
	"reflect"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// describe converts the keys of a service, and adds notes about them.
func (c *conversion) describe(s *service) {
	if s.component != s.Name {
		c.note(s.Name, Kept, "service", "component %s on %s, instance /%s/%s", s.component, s.machine, s.instance, s.instance)
	}
	c.describeImage(s)
	c.offerPackage(s)
	for _, p := range s.somePorts() {
		c.publish(s, p)
	}
	if more := len(s.Ports) - mostPorts; more > 0 {
		c.note(s.Name, Left, "ports", "%d more of its ports: write those that you need into docker.ports", more)
	}
	for _, d := range s.imports {
		c.note(s.Name, Kept, "depends_on", "imports what %s exports", d.on.component)
	}
	c.describeCopies(s)
	c.describeProgram(s)
	c.describeHealth(s)
	c.describeLimits(s)
	c.describeStop(s)
	c.describeVolumes(s)
	c.describeFiles(s)
	c.describeUnset(s)
	c.tellFields(s, ofService, "", reflect.ValueOf(s.ServiceConfig))
}

// describeImage sets the image of the machine. A built image has the name that Compose gives it: PROJECT-SERVICE.
func (c *conversion) describeImage(s *service) {
	s.image = c.vault.spelled(s.Image)
	if s.Build != nil {
		if s.image == "" {
			s.image = c.project.Name + "-" + s.Name
		}
		var keys []string
		for _, f := range fieldsOf(reflect.TypeFor[types.BuildConfig]()) {
			if value := reflect.ValueOf(*s.Build).FieldByIndex(f.index); !empty(value) {
				keys = append(keys, f.key)
			}
		}
		c.note(s.Name, ToDo, "build", "docker compose build makes its image, with its %s; "+
			"docker.image in target.properties names it", strings.Join(keys, ", "))
	}
	if bare, cut := strings.CutSuffix(s.image, ":"); cut && bare != "" {
		s.image = bare
		c.note(s.Name, ToDo, "image", "%s lacks its tag, since a variable has no value in .env: "+
			"write docker.image = %s:TAG into target.properties", s.Image, s.image)
		return
	}
	switch names := c.unset(s.Image); {
	case names != "":
		s.image = strings.TrimLeft(s.image, "/")
		c.note(s.Name, ToDo, "image", "%s has no value in .env: write docker.image into target.properties, for %s",
			names, s.Image)
	case s.Build != nil:
	case s.image != "":
		c.note(s.Name, Kept, "image", "%s is the image of its machine (docker.image in target.properties)", s.image)
	case s.Provider == nil:
		c.note(s.Name, ToDo, "image", "it is empty: write docker.image into target.properties")
	}
}

// mostPorts is the maximum number of ports of a service that are converted. Some files publish ranges of ten thousand
// ports.
const mostPorts = 64

func (s *service) somePorts() []types.ServicePortConfig {
	return s.Ports[:min(len(s.Ports), mostPorts)]
}

// publish writes a port for docker.ports, HOST:CONTAINER[/udp] (compose-spec, 05-services.md: ports). A range of the
// host means one free port of it.
func (c *conversion) publish(s *service, p types.ServicePortConfig) {
	inside := fmt.Sprint(p.Target)
	variable := s.portVariable(inside)
	if p.Protocol != "" && p.Protocol != "tcp" {
		inside += "/" + p.Protocol
	}
	outside, fate, why := p.Published, Kept, ""
	switch {
	case outside == "":
		outside, why = "0", ": a free port of this host"
	case strings.Contains(outside, "-"):
		outside, fate, why = "0", Changed, ": a free port of this host, in place of one of "+p.Published
	case s.copies > 1:
		outside, fate = "0", Changed
		why = fmt.Sprintf(": a free port of this host for each of %d machines, in place of %s", s.copies, p.Published)
	}
	where := outside + ":" + inside
	if ip := strings.Trim(p.HostIP, "[]"); strings.Contains(ip, ":") {
		where = "[" + ip + "]:" + where
	} else if ip != "" {
		where = ip + ":" + where
	}
	s.published = append(s.published, where)
	if p.HostIP == "" {
		why += "; only this host reaches it, 0.0.0.0:" + where + " lets others in"
	}
	c.note(s.Name, fate, "ports", "%s is exported as %s, and published (docker.ports = %s)%s",
		inside, variable, where, why)
}

// describeCopies sets the number of machines of a service.
func (c *conversion) describeCopies(s *service) {
	key := "scale"
	if s.Scale == nil {
		key = "deploy.replicas"
	}
	if n := s.GetScale(); n == 0 {
		c.note(s.Name, Changed, key, "it has no instance: add one in main.instances to have it")
	} else if s.Scale != nil || s.Deploy != nil && s.Deploy.Replicas != nil {
		c.note(s.Name, Kept, key, "%d machines", n)
	}
	if s.Deploy != nil && s.Deploy.Mode != "" && s.Deploy.Mode != "replicated" {
		c.note(s.Name, Changed, "deploy.mode", "%s: one machine in place of one on each node", s.Deploy.Mode)
	}
}

// secretFile is a secret that a program reads from a file.
type secretFile struct{ Path, Value string }

// describeFiles converts secrets and configs, which are files for the program (compose-spec, 09-secrets.md,
// 08-configs.md).
func (c *conversion) describeFiles(s *service) {
	for _, f := range s.Secrets {
		at := f.Target
		if !path.IsAbs(at) {
			at = path.Join("/run/secrets", cmp.Or(at, f.Source))
		}
		e := c.secretOf(s, f.Source)
		s.files = append(s.files, secretFile{at, s.quote(c.vault.sign(e))})
		c.note(s.Name, ToDo, "secrets", "%s is asked for by roboconf secret set %s; run.sh writes it to %s",
			f.Source, c.vault.key(e), at)
	}
	for _, f := range s.Configs {
		source := c.project.Configs[f.Source]
		from := "its content"
		if source.File != "" {
			from = c.relative(source.File)
		}
		at := f.Target
		if !path.IsAbs(at) {
			at = "/" + cmp.Or(at, f.Source)
		}
		c.note(s.Name, ToDo, "configs", "%s: copy %s into the files folder of the recipe, and let deploy.sh put it to %s",
			f.Source, from, at)
	}
}

// secretOf returns the value of a secret. If Compose reads it from a variable, it has the name of the variable.
func (c *conversion) secretOf(s *service, name string) entry {
	declared := c.project.Secrets[name]
	variable := cmp.Or(declared.Environment, variableOf(name))
	for _, e := range c.vault.entries {
		if e.name == variable && (declared.Environment != "" || e.value == "") {
			return e
		}
	}
	sign := c.vault.absent(variable, true, nil)
	e, _ := c.vault.find(first(sign))
	return e
}

// describeNetworks adds a note about the networks of the file.
func (c *conversion) describeNetworks() {
	apart := false
	for name, n := range c.project.Networks {
		apart = apart || name != "default" || bool(n.Internal) || bool(n.External)
	}
	if apart {
		c.note("", Changed, "networks", "all machines of an application reach each other, whatever their networks were")
	}
	for _, s := range c.services {
		for _, name := range sortedKeys(s.Networks) {
			if n := s.Networks[name]; n != nil {
				if len(n.Aliases) > 0 {
					c.note(s.Name, Kept, "networks", "where other services name %s as a host, they get its address",
						strings.Join(n.Aliases, ", "))
				}
				rest := *n
				rest.Aliases = nil
				if !reflect.DeepEqual(rest, types.ServiceNetworkConfig{}) {
					c.note(s.Name, Left, "networks", "%s: its machine gets its address and settings from the engine", name)
				}
			}
		}
	}
}

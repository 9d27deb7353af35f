package compose

import (
	"fmt"
	"math"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

const (
	// defaultPort is given to a program as PORT if nothing names its port.
	defaultPort = 8080
	// Ports below firstUnprivilegedPort need privileges on the host, so they are published portShift higher.
	firstUnprivilegedPort, portShift = 1024, 8000
)

// withWebPorts returns the web service with its published ports. process is its line in the Procfile, if it has one.
func (c *conversion) withWebPorts(
	p *program, s types.ServiceConfig, d *dockerfile, process instruction,
) types.ServiceConfig {
	ports := d.listeningPorts(process)
	chosen := c.source.Port
	if len(c.programs) > 1 {
		chosen = p.Project.Port
	}

	if chosen != 0 {
		ports = []string{strconv.Itoa(int(chosen))}
	}

	usesUnsetPort := d.env["PORT"].line == 0 && portVariable.MatchString(d.entrypoint.text+d.command.text)
	setsPortVariable := len(ports) == 0 || process.line > 0 || chosen != 0 || usesUnsetPort

	if len(ports) == 0 {
		ports = []string{strconv.Itoa(defaultPort)}
		c.noteAt(Position{p.dockerfile, d.line}, "", Changed, "",
			"no EXPOSE names a port, so the program gets "+
				"PORT=%d, which is published; if it listens on another one, run roboconf init --port NUMBER",
			defaultPort)
	}

	if setsPortVariable {
		s.Environment["PORT"] = new(strconv.Itoa(portNumber(ports[0])))
	}

	return c.withPublishedPorts(s, ports)
}

// PortsFrom returns the range of host ports that starts at the given port. A deployment takes the first free port in
// it.
func PortsFrom(usual uint16) string {
	const others = 99 // enough for a class on one host
	if usual < firstUnprivilegedPort {
		return strconv.Itoa(int(usual))
	}
	return fmt.Sprintf("%d-%d", usual, min(int(usual)+others, math.MaxUint16))
}

// withPublishedPorts returns the service with the given ports published on host ports that no other service uses.
func (c *conversion) withPublishedPorts(s types.ServiceConfig, ports []string) types.ServiceConfig {
	var taken []int
	for _, name := range sortedKeys(c.project.Services) {
		for _, p := range c.project.Services[name].Ports {
			taken = append(taken, portNumber(c.resolveVariables(p.Published)))
		}
	}

	for _, port := range ports {
		containerPort := portNumber(port)
		_, protocol, _ := strings.Cut(strings.ToLower(port), "/")

		host := containerPort
		if containerPort < firstUnprivilegedPort {
			host += portShift
		}

		isHost := func(p string) bool { return portNumber(p) == host && host != containerPort }
		for (protocol != "udp" && slices.Contains(taken, host)) || slices.ContainsFunc(ports, isHost) {
			host++
		}

		taken = append(taken, host)
		published := PortsFrom(uint16(host))
		if c.source.FixedPorts {
			published = strconv.Itoa(host)
		}

		s.Ports = append(s.Ports, types.ServicePortConfig{
			Target:    uint32(containerPort),
			Published: published,
			Protocol:  protocol,
		})
	}

	return s
}

var (
	portVariable = regexp.MustCompile(`\$\{?PORT\b`)
	// portInCommand matches an option that names a port, an address with a port, and the servers that take a bare port.
	portInCommand = regexp.MustCompile(`(?:--?(?:[\w.-]*[.-])?port[= ]|(?:^| )-[pl] ?|PORT=|PORT:-|` +
		`(?:^|[ =]|//)(?:[\d.]+|\[::\]|localhost|\*|\+)?:|http\.server |runserver )([0-9]{2,5})\b`)
)

// basePorts maps the last part of the name of an official image to the port that the image exposes.
var basePorts = map[string]string{
	"nginx": "80", "httpd": "80", "caddy": "80", "wordpress": "80", "drupal": "80", "openresty": "80",
	"nginx-unprivileged": "8080", "tomcat": "8080", "jetty": "8080", "aspnet": "8080", "ghost": "2368",
}

// listeningPorts returns the ports on which the program listens, as PORT[/PROTOCOL], or none if nothing names them. If
// process has a line number, it replaces the image's command.
func (d *dockerfile) listeningPorts(process instruction) (ports []string) {
	line := d.entrypoint.text + " " + d.command.text
	if process.line > 0 {
		line = process.text
	}

	var inCommand []string
	if m := portInCommand.FindStringSubmatch(d.expandCommand(line)); m != nil && portNumber(m[1]) > 0 {
		inCommand = m[1:]
	}

	for _, e := range d.exposed {
		port := strings.TrimSuffix(strings.ToLower(e.text), "/tcp")
		if portNumber(port) > 0 && !slices.Contains(ports, port) {
			ports = append(ports, port)
		}
	}

	name, _, _ := strings.Cut(d.base, "@")
	name, tag, _ := strings.Cut(path.Base(name), ":")
	switch {
	case process.line > 0 && inCommand != nil:
		return inCommand
	case ports != nil:
		return ports
	case portNumber(d.env["PORT"].text) > 0:
		return []string{d.env["PORT"].text}
	case inCommand != nil:
		return inCommand
	case name == "php" && strings.Contains(tag, "apache"):
		return []string{"80"}
	}

	return strings.Fields(basePorts[name])
}

package compose

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/model/packages"
)

// The processes of a Procfile with a meaning of their own.
const (
	webProcess     = "web"
	releaseProcess = "release"
)

// readDockerfile converts a Dockerfile as if a Compose file had a service that builds it, or one for each line of the
// Procfile.
func readDockerfile(from Source, name string) (*Application, error) {
	if len(from.Files) > 1 {
		return nil, fmt.Errorf("read %s: %w", strings.Join(from.Files, ", "), errSeveral)
	}
	file, err := filepath.Abs(from.Files[0])
	if err == nil {
		from, err = from.withFolders(filepath.Dir(file))
	}
	text := ""
	if err == nil {
		text, err = readText(file)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", from.Files[0], reason(err))
	}
	d := parseDockerfile(text, nil, "")
	if d.line == 0 {
		return nil, fmt.Errorf("read %s: it has no line FROM, which names the base of the image", from.Files[0])
	}
	context := from.shownFrom(filepath.Dir(file))
	r := &reader{source: from, dir: context, lines: &lines{base: context}, missing: map[string]bool{}}
	r.details.ConfigFiles = []types.ConfigFile{{Filename: file}}
	r.lines.add(file, "", false)
	project := &types.Project{Name: cmp.Or(loader.NormalizeProjectName(filepath.Base(context)), "app")}
	c := newConversion(r, project, name)
	web := types.ServiceConfig{Name: webProcess}
	web.Restart, web.EnvFiles = types.RestartPolicyAlways, []types.EnvFile{{Path: filepath.Join(context, ".env")}}
	web.Build = &types.BuildConfig{Context: context, Dockerfile: literal(relative(context, file))}
	project.Services = types.Services{webProcess: web}
	line, err := c.readProcfile(web, d)
	if err != nil {
		return nil, err
	}
	if web, serves := project.Services[webProcess]; serves {
		project.Services[webProcess] = c.withPort(web, d, line)
	}
	if env := filepath.Join(context, ".env"); !isFile(env) && sampleOf(env) != "" {
		c.note("", Changed, "", "the program gets the variables of .env, which is missing; %s", c.copyAdvice(env))
	}
	return c.run()
}

var (
	// needsShell matches what only a shell understands in a command.
	needsShell = regexp.MustCompile("[$&|;<>*?`()~]|^\\w+=")
	// wrapper matches the entry points that run their arguments.
	wrapper = regexp.MustCompile(`entry|tini|dumb-init|\.sh\b|/env\b|bundle exec`)
	// interactive are the usual names of processes that users start by hand.
	interactive = []string{"console", "shell", "rake"}
)

// readProcfile replaces the services by the processes of the Procfile, if there is one. like is the service that they
// copy. It returns the line of the web process.
func (c *conversion) readProcfile(like types.ServiceConfig, d *dockerfile) (web instruction, _ error) {
	file := filepath.Join(c.dir, packages.Procfile)
	if !isFile(file) {
		return web, nil
	}
	text, err := readText(file)
	if err != nil {
		return web, fmt.Errorf("read %s: %w", file, reason(err))
	}
	services := types.Services{}
	for _, e := range packages.ParseProcfile(text) {
		at := Position{c.lines.shown(file), e.Line}
		if e.Name == "" {
			c.noteAt(at, "", Left, "", "this line is left out: it is not NAME: COMMAND")
			continue
		}
		s := like
		if s.Name, s.Command = e.Name, []string{lineMark, e.Command}; needsShell.MatchString(e.Command) {
			s.Command = []string{"/bin/sh", "-c", literal(e.Command)}
		}
		if d.entrypoint.line > 0 && !wrapper.MatchString(d.entrypoint.plain()) {
			s.Entrypoint = []string{}
		}
		switch {
		case e.Name == webProcess:
			web = instruction{packages.Procfile, e.Command, at.Line}
		case e.Name == releaseProcess:
			s.Restart = ""
		case slices.Contains(interactive, e.Name):
			s.Scale = new(0)
			c.noteAt(at, e.Name, Changed, "", "it has no instance, because it needs a terminal")
		}
		services[e.Name] = s
	}
	if _, released := services[releaseProcess]; len(services) == 0 || released && len(services) == 1 {
		services[webProcess] = like
	}
	for name, s := range services { // any order: each changes itself only
		if _, released := services[releaseProcess]; released && name != releaseProcess {
			s.DependsOn = types.DependsOnConfig{
				releaseProcess: {Condition: types.ServiceConditionCompletedSuccessfully, Required: true},
			}
			services[name] = s
		}
	}
	c.project.Services, c.app.Sources = services, append(c.app.Sources, c.lines.shown(file))
	return web, nil
}

const (
	// defaultPort is given to a program as PORT if nothing names its port.
	defaultPort = 8080
	// Ports below firstFreePort need privileges on the host, so they are published portShift higher.
	firstFreePort, portShift = 1024, 8000
)

// withPort returns the web service with its published ports. process is its line of the Procfile, if it has one.
func (c *conversion) withPort(s types.ServiceConfig, d *dockerfile, process instruction) types.ServiceConfig {
	ports := d.ports(process)
	if c.source.Port != 0 {
		ports = []string{strconv.Itoa(int(c.source.Port))}
	}
	tell := len(ports) == 0 || process.line > 0 || c.source.Port != 0 ||
		d.env["PORT"].line == 0 && portVariable.MatchString(d.entrypoint.text+d.command.text)
	if len(ports) == 0 {
		ports = []string{strconv.Itoa(defaultPort)}
		c.noteAt(Position{c.app.Sources[0], d.line}, "", Changed, "", "no EXPOSE names a port, so the program gets "+
			"PORT=%d, which is published; if it listens on another one, run roboconf init --port NUMBER", defaultPort)
	}
	if tell {
		s.Environment = types.MappingWithEquals{"PORT": new(strconv.Itoa(portNumber(ports[0])))}
	}
	var taken []int
	for _, port := range ports {
		inner := portNumber(port)
		_, protocol, _ := strings.Cut(strings.ToLower(port), "/")
		host := inner
		if inner < firstFreePort {
			host += portShift
			isHost := func(p string) bool { return portNumber(p) == host }
			for slices.Contains(taken, host) || slices.ContainsFunc(ports, isHost) {
				host++
			}
		}
		taken = append(taken, host)
		s.Ports = append(s.Ports, types.ServicePortConfig{
			Target: uint32(inner), Published: strconv.Itoa(host), Protocol: protocol,
		})
	}
	return s
}

var (
	portVariable = regexp.MustCompile(`\$\{?PORT\b`)
	// portInCommand matches an option that names a port, an address with one, and the servers that take it alone.
	portInCommand = regexp.MustCompile(`(?:--?(?:[\w.-]*[.-])?port[= ]|(?:^| )-[pl] ?|PORT=|PORT:-|` +
		`(?:^|[ =]|//)(?:[\d.]+|\[::\]|localhost|\*|\+)?:|http\.server |runserver )([0-9]{2,5})\b`)
)

// basePorts are the ports that official images expose, by the last part of their name.
var basePorts = map[string]string{
	"nginx": "80", "httpd": "80", "caddy": "80", "wordpress": "80", "drupal": "80", "openresty": "80",
	"nginx-unprivileged": "8080", "tomcat": "8080", "jetty": "8080", "aspnet": "8080", "ghost": "2368",
}

// ports returns the ports on which the program listens, as PORT[/PROTOCOL]; none if nothing names them. process
// replaces the command, if it has a line.
func (d *dockerfile) ports(process instruction) (ports []string) {
	line := d.entrypoint.plain() + " " + d.command.plain()
	if process.line > 0 {
		line = process.text
	}
	var inCommand []string
	if m := portInCommand.FindStringSubmatch(d.expand(line)); m != nil && portNumber(m[1]) > 0 {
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

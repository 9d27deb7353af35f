// Package compose converts Compose files to an application.
package compose

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/internal/sorting"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Application is the result of a conversion.
type Application struct {
	// Name is the name of the application.
	Name string
	// Files are all files of its folder, sorted by name.
	Files []source.File
	// Notes say what was converted, changed or left out, in the order of the services.
	Notes []Note
	// Secrets are the names of the secrets that the machines need, sorted.
	Secrets []string
}

// Note is one line of the report.
type Note struct {
	// Service is "" for a note about the whole file.
	Service string
	Fate    Fate
	// Key is the key of the Compose file; Text says how it was converted.
	Key, Text string
}

// Fate says how a part of a Compose file was converted.
type Fate string

// The fates, from good to bad.
const (
	Kept    Fate = "kept"
	Changed Fate = "changed"
	ToDo    Fate = "to write"
	Left    Fate = "left out"
)

// Offered is the fate of a note that names a package for the program of an image.
const Offered Fate = "offered"

// Read reads one Compose file; see ReadFrom.
func Read(ctx context.Context, file, name string) (*Application, error) {
	return ReadFrom(ctx, Source{Files: []string{file}}, name)
}

// ReadFrom converts Compose files, with the files that they include or extend and the .env beside the first one. name
// is the name of the application; "" uses the name of the project. Environment variables of this process are ignored,
// so that the result is the same for every user.
//
// The error names the service and the key that cannot be read.
func ReadFrom(ctx context.Context, from Source, name string) (*Application, error) {
	v := &vault{app: name}
	r, files, err := open(from, v)
	if err != nil {
		return nil, err
	}
	project, err := r.load(ctx)
	if err != nil {
		if text := v.named(err.Error()); text != err.Error() {
			err = errors.New(text)
		}
		return nil, err
	}
	if name == "" {
		name = project.Name
		v.app = name
	}
	c := &conversion{project: project, vault: v, dir: r.dir, app: &Application{Name: name}, noted: map[Note]bool{}}
	if len(files) > len(from.Files) {
		c.note("", Kept, "override", "%s is beside it: it was read too, as Compose does", filepath.Base(files[len(files)-1]))
	}
	for _, name := range sortedKeys(r.missing) {
		c.note("", Changed, "${"+name+"}", "has no value in .env, and none where it is used: it is empty; "+
			"to give it one, set it there and convert again")
	}
	return c.run(r.plain["COMPOSE_PROFILES"])
}

// conversion converts one project.
type conversion struct {
	project  *types.Project
	vault    *vault
	dir      string     // folder to which its paths are relative
	services []*service // sorted by name
	app      *Application
	noted    map[Note]bool
}

func (c *conversion) run(profiles string) (*Application, error) {
	if len(c.project.Services) == 0 {
		return nil, errors.New("the Compose file has no service: there is nothing to make an application of")
	}
	c.nameServices()
	c.count(strings.FieldsFunc(profiles, func(r rune) bool { return r == ',' }))
	for _, s := range c.services {
		if err := c.readEnvironment(s); err != nil {
			return nil, err
		}
	}
	c.hideSecrets()
	c.readPorts()
	c.readDependencies()
	for _, s := range c.services {
		c.describe(s)
	}
	c.tellFields(nil, ofFile, "", reflect.ValueOf(*c.project))
	c.describeNetworks()
	sorting.SortStableFunc(c.app.Notes, func(a, b Note) int { return strings.Compare(a.Service, b.Service) })
	c.write()
	sorting.SortFunc(c.app.Files, func(a, b source.File) int { return strings.Compare(a.Name, b.Name) })
	return c.app, nil
}

// note adds a line to the report, without duplicates.
func (c *conversion) note(service string, fate Fate, key, format string, args ...any) {
	words := strings.Fields(c.vault.named(fmt.Sprintf(format, args...))) // commands may have several lines
	n := Note{Service: service, Fate: fate, Key: key, Text: strings.Join(words, " ")}
	if !c.noted[n] {
		c.noted[n] = true
		c.app.Notes = append(c.app.Notes, n)
	}
}

func (c *conversion) file(name, text string) {
	f := source.File{Name: name, Text: c.vault.named(text), Executable: strings.HasPrefix(text, "#!")}
	c.app.Files = append(c.app.Files, f)
}

// service is a service that becomes a component on its own machine.
type service struct {
	types.ServiceConfig
	vault     *vault
	component string
	machine   string
	instance  string
	copies    int
	image     string
	ports     []port
	published []string          // for docker.ports
	volumes   []string          // for docker.volumes
	imports   []dependency      // in the order of their names
	sources   map[string]string // sources of the volumes, by name
	variables []variable
	options   map[string]string // of its container
	// assignments are the variables that a shell cannot export, as arguments of env.
	assignments []string
	// needs are the values that its machine must get, and optional ones; unset are variables without a known value.
	needs, unset []entry
	// names are the names under which it reaches other services (links: NAME:ALIAS).
	names map[string]*service
	// job is true if its program ends, and others wait for its success.
	job bool
	// program is the command for a shell; arguments are those of an entry point that is not in the file.
	program, arguments string
	health             *health
	settings           []string // of its recipe
	files              []secretFile
	// variableOf maps ports to their variables.
	variableOf map[string]string
}

// port is a port on which a service listens, with the variable that exports it.
type port struct {
	number   string
	variable string
}

// dependency is a service that another one needs.
type dependency struct {
	on       *service
	optional bool
}

// variable is an environment variable, as a line of a shell script.
type variable struct{ name, value string }

var notInNames = regexp.MustCompile(`[^A-Za-z0-9]+`)

// componentName returns the name of the component for a service: web-app becomes WebApp.
func componentName(service string) string {
	var b strings.Builder
	for _, part := range notInNames.Split(service, -1) {
		if part != "" {
			b.WriteString(strings.ToUpper(part[:1]) + part[1:])
		}
	}
	name := b.String()
	if name == "" || name[0] >= '0' && name[0] <= '9' {
		name = "S" + name
	}
	return name
}

// nameServices sets unique names for the component, the machine and the instance of each service.
func (c *conversion) nameServices() {
	taken := map[string]bool{}
	unique := func(name string) string {
		free := model.FreeName(name, func(name string) bool { return taken[strings.ToLower(name)] })
		taken[strings.ToLower(free)] = true
		return free
	}
	for _, name := range sortedKeys(c.project.Services) {
		component := componentName(name)
		if syntax.IsKeyword(component) {
			component += "Service"
		}
		if component = unique(component); syntax.IsKeyword(componentName(name)) {
			c.note(name, Changed, "service", "%s is a keyword of the language: its component is called %s", name, component)
		}
		c.services = append(c.services, &service{
			ServiceConfig: c.project.Services[name], vault: c.vault,
			component: component, machine: unique(component + "Machine"),
			options: map[string]string{}, names: map[string]*service{}, variableOf: map[string]string{},
			sources: map[string]string{},
		})
	}
	c.nameInstances()
	for _, s := range c.services {
		for _, link := range s.Links {
			if name, alias, _ := strings.Cut(link, ":"); alias != "" {
				s.names[alias] = c.find(s, name)
			}
		}
	}
}

// nameInstances gives each instance a name of its own. Services whose name is valid keep it, and come first.
func (c *conversion) nameInstances() {
	taken := map[string]bool{}
	for _, valid := range []bool{true, false} {
		for _, s := range c.services {
			wish := instanceName(s.Name)
			if (wish == s.Name && s.GetScale() <= 1) != valid {
				continue
			}
			for slices.ContainsFunc(copyNames(wish, s.GetScale()), func(name string) bool { return taken[name] }) {
				wish += "_"
			}
			for _, name := range copyNames(wish, s.GetScale()) {
				taken[name] = true
			}
			if s.instance = wish; wish != s.Name {
				c.note(s.Name, Changed, "service", "its instance, and so its host, is called %s", wish)
			}
		}
	}
}

// copyNames returns the names of the instances that a name with a count stands for.
func copyNames(name string, count int) []string {
	names := []string{name}
	for n := 1; count > 1 && n <= min(count, 1000); n++ {
		names = append(names, fmt.Sprintf("%s%0*d", name, len(strconv.Itoa(count)), n))
	}
	return names
}

// instanceName returns the name of a service as a valid name of an instance, which starts with a letter.
func instanceName(service string) string {
	name := strings.ReplaceAll(service, ".", "-")
	if c := name[0]; c != '_' && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') {
		name = "s" + name
	}
	return name
}

// find returns the service that another one reaches under a name: an alias of its links, else the name of a service,
// else an alias in a network.
func (c *conversion) find(from *service, name string) *service {
	if s := from.names[name]; s != nil {
		return s
	}
	for _, named := range []func(s *service) bool{
		func(s *service) bool { return s.Name == name },
		func(s *service) bool { return s.ContainerName == name || s.Hostname == name },
		func(s *service) bool {
			for _, n := range s.Networks {
				if n != nil && slices.Contains(n.Aliases, name) {
					return true
				}
			}
			return false
		},
	} {
		if i := slices.IndexFunc(c.services, named); i >= 0 {
			return c.services[i]
		}
	}
	return nil
}

// count sets the number of machines of each service. A service with a profile has none (compose-spec, 15-profiles.md),
// unless the profile is selected in .env, or another service needs it.
func (c *conversion) count(profiles []string) {
	running := map[string]bool{}
	var run func(s *service)
	run = func(s *service) {
		if running[s.Name] {
			return
		}
		running[s.Name] = true
		for name, d := range s.DependsOn {
			if other := c.project.Services[name]; d.Required && other.Name != "" {
				run(c.find(s, name))
			}
		}
	}
	for _, s := range c.services {
		if s.HasProfile(profiles) {
			run(s)
		}
	}
	for _, s := range c.services {
		if s.copies = s.GetScale(); !running[s.Name] {
			s.copies = 0
			c.note(s.Name, Changed, "profiles", "it runs with the profile %s only: it has no instance, "+
				"add one in main.instances to have it", strings.Join(s.Profiles, ", "))
		}
	}
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

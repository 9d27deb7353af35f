// Package compose converts Compose files, a Dockerfile or the description of a program to an application.
//
// Each service becomes a component that is an image (package model/image). Values stay as written, so that no value of
// .env or of the shell is copied, except where the structure of the model depends on it.
package compose

import (
	"cmp"
	"context"
	"io"
	"maps"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/source"
)

// Source names the files to read, and says where the model will be.
type Source struct {
	// Files are merged in order, as docker compose -f does; "-" is the standard input. Paths in them are relative to
	// the folder of the first one. For a single file with a usual name, the override file beside it is read too.
	Files []string
	// Listed means that Files are those of a Listing. No override file is read then, and the variables of .env in Root
	// come before those beside the first file.
	Listed bool
	// Stdin is read for "-".
	Stdin io.Reader
	// Root is the folder at which the paths of the result start; "" for the folder of the first file.
	Root string
	// Model is the folder that will have the result; "" for Root.
	Model string
	// LookupEnv returns a variable of the shell; nil if there are none.
	LookupEnv func(name string) (string, bool)
	// Port is the port on which the program of a Dockerfile listens; 0 to look for it.
	Port uint16
	// FixedPorts publishes the program at its usual ports only, not at the first free ones from there.
	FixedPorts bool
	// DotenvEverywhere lets environments read .env, not only the lab.
	DotenvEverywhere bool
	// RedisDumpsOnly gives a Redis that is added no append-only file.
	RedisDumpsOnly bool
	// Describe returns the project's own program, with the given Dockerfile; "" to generate one. It is called without
	// Files, for a Dockerfile, and for Compose files that only have servers. If it is nil, these are converted as they
	// are.
	Describe func(dockerfile string) (*Program, error)
	// Shared asks for ProgramComponent also if the program has no service.
	Shared bool
	// Balancer is the one for the web process of the program.
	Balancer Balancer
	// Debian is the release of the machines that run recipes.
	Debian debian.Release
}

// withFolders returns the source with absolute folders. dir is that of the first file.
func (s Source) withFolders(dir string) (_ Source, err error) {
	s.Root, err = filepath.Abs(cmp.Or(s.Root, dir))
	if err == nil {
		s.Model, err = filepath.Abs(cmp.Or(s.Model, s.Root))
	}
	return s, err
}

// shownFrom returns the folder to which the names of files in notes are relative: Root, if dir is inside of it.
func (s Source) shownFrom(dir string) string {
	if filepath.IsLocal(relative(s.Root, dir)) {
		return s.Root
	}
	return dir
}

// Application is the result of a conversion.
type Application struct {
	// Name is the name of the application.
	Name string
	// Files are all files of its folder, sorted by name.
	Files []source.File
	// Notes say what was converted, changed or left out, in the order of the services.
	Notes []Note
	// Services describe the result, sorted by name.
	Services []Service
	// Language describes a generated Dockerfile; "" if there is none. Apps are the programs among which one was chosen.
	Language string
	Apps     []string
	// Data are the files and folders of the project that stay in a volume.
	Data []string
	// Bindings are the services of the project's own program.
	Bindings []Binding
	// Balancer is the package that must be added for its web process.
	Balancer Balancer
	// Sources are the files that were read, as notes name them.
	Sources []string
	// Secrets is empty.
	//
	// Deprecated: a value that is secret stays where the project has it.
	Secrets []string
	// StopsFirst means that the process behind the balancer gets no temporary copy, because it may have a database.
	StopsFirst bool
}

// Service describes a converted service.
type Service struct {
	Name, Component string
	// Image and Build are the values of these keys.
	Image, Build string
	// Command is the line of a process whose Dockerfile is generated.
	Command string
	// Loads is the file that a generated job loads into an empty database. Such a job has no Command.
	Loads string
	// Copies is the number of its instances.
	Copies int
	Job    bool
	// Ports are those that it publishes, and Mounts its folders and files of the host, in the short syntax of Compose.
	Ports, Mounts []string
}

// Note is one line of the report.
type Note struct {
	// Service is "" for a note about the whole file.
	Service string
	Fate    Fate
	// Key is the key of the Compose file; Text says how it was converted.
	Key, Text string
	// At is where the key is written.
	At Position

	words i18n.Text
}

// Reason returns Text as a value that can be translated.
func (n Note) Reason() i18n.Text { return cmp.Or(n.words, i18n.Raw(n.Text)) }

// blanks are joined in a note, because values may have several lines.
var blanks = regexp.MustCompile(`\s+`)

// Fate says how a part of a Compose file was converted.
type Fate string

// The fates, from good to bad. Idle is that of a key that does not affect the application.
const (
	Idle    Fate = "nothing to carry over"
	Kept    Fate = "kept"
	Changed Fate = "changed"
	ToDo    Fate = "to write"
	Left    Fate = "left out"
)

// Offered is the fate of no note.
//
// Deprecated: images run as they are, so no package is offered in their place.
const Offered Fate = "offered"

// Read reads one Compose file; see ReadFrom.
func Read(ctx context.Context, file, name string) (*Application, error) {
	return ReadFrom(ctx, Source{Files: []string{file}}, name)
}

// ReadFrom converts Compose files, with the files that they include or extend, or one Dockerfile. name is the name of
// the application; "" uses the name of the project. The error names the line, service and key that cannot be read.
func ReadFrom(ctx context.Context, from Source, name string) (*Application, error) {
	switch {
	case len(from.Files) == 0 && from.Describe != nil:
		return readProgram(from, "", name)
	case len(from.Files) > 1 && slices.ContainsFunc(from.Files, IsDockerfile):
		return nil, i18n.Errorf("read %s: %w", strings.Join(from.Files, ", "), errSeveral)
	case slices.ContainsFunc(from.Files, IsDockerfile):
		return readProgram(from, from.Files[0], name)
	}

	r, err := open(from)
	if err != nil {
		return nil, err
	}

	project, err := r.load(ctx)
	if err != nil {
		return nil, err
	}
	if len(project.Services) == 0 {
		return nil, i18n.Errorf("read %s: it has no service", r.names())
	}

	c := newConversion(r, project, name)
	c.noteFiles()
	c.noteVariables()

	if err := c.addMissingProgram(); err != nil {
		return nil, err
	}

	return c.run()
}

// conversion converts one project.
type conversion struct {
	*reader
	project  *types.Project
	services []*service // sorted by name
	program  *program   // nil if Compose files describe all
	app      *Application
	refused  error // the first setting that Compose refuses when it starts a service
	// filled has the values of variables whose {{name}} the conversion has written itself.
	filled map[string]bool
}

func newConversion(r *reader, project *types.Project, name string) *conversion {
	app := &Application{Name: cmp.Or(name, applicationName(project.Name, r.dir))}
	for _, f := range r.details.ConfigFiles {
		app.Sources = append(app.Sources, r.lines.shown(f.Filename))
	}
	return &conversion{reader: r, project: project, app: app, filled: map[string]bool{}}
}

func (c *conversion) run() (*Application, error) {
	c.nameServices()
	c.count()

	for _, s := range c.services {
		c.readDependencies(s)
	}

	c.orderBuilds()

	if c.program != nil {
		c.shareSecrets()
	}

	for _, s := range c.services {
		c.convert(s)
	}

	if c.refused != nil {
		return nil, c.refused
	}

	c.noteFields(nil, ofFile, "", reflect.ValueOf(*c.project))
	c.noteNetworks()

	if !slices.ContainsFunc(c.services, func(s *service) bool { return s.keys[image.KeyVariableFiles] != "" }) {
		for _, name := range sortedKeys(c.foreign) {
			c.noteForeign(c.lines.variable(name), name)
		}
	}

	slices.SortStableFunc(c.app.Notes, func(a, b Note) int { return strings.Compare(a.Service, b.Service) })
	c.write()
	slices.SortFunc(c.app.Files, func(a, b source.File) int { return strings.Compare(a.Name, b.Name) })

	return c.app, nil
}

// note adds a line to the report, at the line of a key. service is "" for a key of the file.
func (c *conversion) note(service string, fate Fate, key string, format i18n.Text, args ...any) {
	c.noteAt(c.lines.find(service, key), service, fate, key, format, args...)
}

func (c *conversion) noteAt(at Position, service string, fate Fate, key string, format i18n.Text, args ...any) {
	text := i18n.Textf(format, args...).MapRaw(func(value string) string { return blanks.ReplaceAllString(value, " ") })
	words := strings.Fields(text.String())
	n := Note{Service: service, Fate: fate, Key: key, Text: strings.Join(words, " "), At: at, words: text}
	if !slices.Contains(c.app.Notes, n) {
		c.app.Notes = append(c.app.Notes, n)
	}
}

// refuse ends the conversion with an error, unless the service has no instance.
func (c *conversion) refuse(s *service, key string, reason i18n.Text) {
	if s.copies == 0 {
		c.note(s.Name, ToDo, key, "%s", reason)
	} else if c.refused == nil {
		c.refused = c.errorAt(s.Name, key, "service %s: %s", s.Name, reason)
	}
}

// service is a service that becomes a component on its own machine.
type service struct {
	types.ServiceConfig
	component, machine, instance string
	copies                       int
	port                         int // the first one of the container; 0 if it has none
	imports                      []dependency
	// secrets are the random variables that it exports, and variables those that it imports.
	secrets, variables         []string
	builtAfter                 []*service
	job                        bool // its program ends, and others wait for its success
	backend                    bool // a balancer publishes its port
	published, volumes, mounts []string
	// keys are those of its recipe, and order is the order in which they were set.
	keys  map[string]string
	order []string
}

// put sets a key of the recipe.
func (s *service) put(key, value string) {
	if _, ok := s.keys[key]; !ok {
		s.order = append(s.order, key)
	}
	s.keys[key] = value
}

// set is put for a key that is left out without a value.
func (s *service) set(key, value string) {
	if value != "" {
		s.put(key, value)
	}
}

// named returns a service; nil if there is none.
func (c *conversion) named(name string) *service {
	at, found := slices.BinarySearchFunc(c.services, name, func(s *service, name string) int {
		return strings.Compare(s.Name, name)
	})
	if !found {
		return nil
	}
	return c.services[at]
}

// relative returns a path from a folder, with slashes. Both are absolute.
func relative(from, to string) string {
	if rel, err := filepath.Rel(from, to); err == nil {
		return filepath.ToSlash(rel)
	}
	return filepath.ToSlash(to)
}

var errSeveral = i18n.Errorf("a Dockerfile cannot be merged with other files; name it alone")

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

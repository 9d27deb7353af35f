package build

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/build/route"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// component is a component that is an image. Its methods collect problems in the project, so that all are reported.
type component struct {
	*project
	name string
	spec *image.Spec

	// What the recipe says.
	image, platform     string
	build               *docker.Build // nil if it has none
	options             options
	contexts            map[string]string // the components among its build contexts, by the name of the context
	needs               []*component
	program             program.Program   // without the image
	entrypoint, command []string          // nil for those of the image
	env                 map[string]string // of the program
	health              docker.HealthCheck
	container           map[string]string // the properties of its machine that need no image
	folders             []string          // of its anonymous volumes
	named               []string          // the folders of its named volumes
	covered             []string          // the folders with any mount
	copied              map[string]bool   // the targets of mounts that the engine does not see; false for a volume

	binds        []image.Volume // its mounts of this host, with absolute paths
	rules        []route.Rule
	repeatsSetup bool     // see image.KeyWatchSetup
	ports        []uint16 // those of the container that it publishes
	inputs       []string // the files of variables and the like that it reads, or would if they existed

	reads, buildReads []string          // see model.DockerReads
	outside           map[string]string // the values that it got from outside of the recipe, by name
	private           bool              // the program has such a value, or a file

	variables map[string]string // of image.KeyVariableFiles; nil until they are needed

	settings       map[string]template.Setting // of the environment or the lab
	inProgram      bool                        // the keys of the program are being read, in which the agent fills in secrets
	programOutside map[string]string           // outside, for those keys
	origins        map[string]string           // of env, see Variable.Origin
	unread         []string                    // the files of variables that an environment leaves to the lab

	// For a component with a source folder, whose spec only has image.KeyEnvFiles.
	sourceDir string
	modelSets map[string]bool // see modelVariables

	// These are set when done is closed.
	done       chan struct{}
	tag        string // the name for its machines
	built      bool
	buildNotes []string
	config     docker.ImageConfig

	baseHasTriggers bool // see job.baseHasTriggers
}

// place returns the file and the line of a key.
func (c *component) place(key string) string {
	return fmt.Sprintf("%s:%d", c.shown(filepath.Join(c.Source, c.spec.File)), cmp.Or(c.spec.Lines[key], 1))
}

// fail records a problem at the line of a key.
func (c *component) fail(key string, format i18n.Text, args ...any) {
	err := i18n.Errorf("%s: %s: %w", c.place(key), key, i18n.Errorf(format, args...))
	if !slices.ContainsFunc(c.problems, func(known error) bool { return known.Error() == err.Error() }) {
		c.problems = append(c.problems, err)
	}
}

func (c *component) has(key string) bool {
	_, ok := c.spec.Values[key]
	return ok
}

// value returns the interpolated value of a key.
func (c *component) value(key string) string { return c.interpolate(key, c.spec.Values[key]) }

// list returns the interpolated items of a key, without empty ones.
func (c *component) list(key string) (items []string) {
	for _, item := range c.spec.List(key) {
		item = c.interpolate(key, item)
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}

// names returns the names in the keys with a prefix, sorted.
func (c *component) names(prefix string) []string {
	return slices.Sorted(maps.Keys(c.spec.Family(prefix)))
}

// allReads returns the value of model.DockerReads.
func (c *component) allReads() string { return joinSorted(slices.Concat(c.reads, c.buildReads), "\n") }

// joinSorted joins items in their order, each once.
func joinSorted(items []string, separator string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(items))), separator)
}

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

// component is a component of the model that runs an image, or that has a source folder. Its methods add problems to
// the project instead of returning errors, so that all problems are reported together.
type component struct {
	*project
	name string
	spec *image.Spec

	// These fields come from the recipe.
	image, platform string
	// build is nil if the component does not build its image.
	build   *docker.Build
	options buildOptions
	// withheldFiles lists the files that the build does not get, because its image may leave this computer.
	withheldFiles []string
	// contextComponents maps the name of a build context to the component whose image provides it.
	contextComponents map[string]string
	dependencies      []*component
	// program has the settings from the recipe, without the defaults of the image.
	program program.Program
	// entrypoint and command are nil if the values of the image apply.
	entrypoint, command []string
	// env contains the environment variables of the program.
	env    map[string]string
	health docker.HealthCheck
	// containerProperties contains the machine properties that do not depend on the image.
	containerProperties map[string]string
	// anonymousVolumes lists the container folders that get an anonymous volume.
	anonymousVolumes []string
	// namedVolumeTargets lists the container folders that get a named volume.
	namedVolumeTargets []string
	// mountTargets lists the container folders that have any kind of mount.
	mountTargets []string
	// replacedMounts has the targets of the bind mounts that were replaced. The value is true if a copy replaced the
	// mount, and false if a volume did.
	replacedMounts map[string]bool

	// bindMounts lists the mounts of host paths, with absolute sources.
	bindMounts   []image.Volume
	watchRules   []route.Rule
	repeatsSetup bool // see image.KeyWatchSetup
	// publishedPorts lists the TCP ports of the container that are published.
	publishedPorts []uint16
	// inputFiles lists the env files and similar files that the component reads, or would read if they existed.
	inputFiles []string

	// externalReads and externalBuildReads list what the container and the build read outside of the project. See
	// model.DockerReads.
	externalReads, externalBuildReads []string
	// externalValues contains the values that came from outside of the recipe, by name.
	externalValues map[string]string
	// hasPrivateValues is set if the program gets an external value or a file from this host.
	hasPrivateValues bool

	// fileVariables contains the variables from image.KeyVariableFiles. It is nil until they are needed.
	fileVariables map[string]string

	// settings contains the variables that the environment or the lab sets.
	settings map[string]template.Setting
	// readingProgram is set while the keys of the program are read. In those keys, the agent fills in secrets.
	readingProgram bool
	// programExternalValues contains the externalValues that the keys of the program use.
	programExternalValues map[string]string
	// envOrigins says where each variable in env comes from. See Variable.Origin.
	envOrigins map[string]string
	// skippedLabFiles lists the env files that an environment does not read, because they are for the lab.
	skippedLabFiles []string

	// These fields are for a component with a source folder. Its spec only has image.KeyEnvFiles.
	sourceDir    string
	isSetByModel map[string]bool // see modelVariables

	// previous is the image of an earlier build that is still good, if any. See findMountedBuilds.
	previous builtImage

	// These fields are valid once done is closed.
	done        chan struct{}
	tag         string // the image name that its machines use
	built       bool
	buildNotes  []string
	imageConfig docker.ImageConfig

	baseHasTriggers bool // see job.baseHasTriggers
}

// keyPosition returns the position of a key in the recipe, as "file:line".
func (c *component) keyPosition(key string) string {
	return fmt.Sprintf("%s:%d", c.displayPath(filepath.Join(c.Source, c.spec.File)), cmp.Or(c.spec.Lines[key], 1))
}

// addProblem records a problem at the line of a key, unless the same problem is already recorded.
func (c *component) addProblem(key string, format i18n.Text, args ...any) {
	err := i18n.Errorf("%s: %s: %w", c.keyPosition(key), key, i18n.Errorf(format, args...))
	if !slices.ContainsFunc(c.problems, func(known error) bool { return known.Error() == err.Error() }) {
		c.problems = append(c.problems, err)
	}
}

func (c *component) hasKey(key string) bool {
	_, ok := c.spec.Values[key]
	return ok
}

// value returns the interpolated value of a key.
func (c *component) value(key string) string { return c.interpolate(key, c.spec.Values[key]) }

// listValue returns the interpolated items of a key, without empty ones.
func (c *component) listValue(key string) (items []string) {
	for _, item := range c.spec.List(key) {
		item = c.interpolate(key, item)
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}

// keySuffixes returns the rest of each key that starts with prefix, sorted.
func (c *component) keySuffixes(prefix string) []string {
	return slices.Sorted(maps.Keys(c.spec.Family(prefix)))
}

// readsProperty returns the value of the property model.DockerReads.
func (c *component) readsProperty() string {
	return joinSorted(slices.Concat(c.externalReads, c.externalBuildReads), "\n")
}

// joinSorted sorts items, removes duplicates and joins the rest.
func joinSorted(items []string, separator string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(items))), separator)
}

package build

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/image"
)

// defineVolume adds the definition of a named volume to the properties of the machine.
func (c *component) defineVolume(name string) {
	key := image.KeyVolume + name
	c.checkSameDefinition(name)

	c.externalValues = nil
	definition, err := image.ParseVolumeDefinition(name, c.listValue(key))
	if err != nil {
		c.addProblem(key, "%w", err)
		return
	}

	if folder := definition.BindPath(); folder != "" {
		definition.Options[image.DeviceOption] = c.absolutePath(folder)
	}
	if c.Environment != "" {
		definition = c.adaptVolumeToEnvironment(name, definition)
	}

	secrets := secretsIn(c.externalValues)
	for option, value := range definition.Options {
		if slices.ContainsFunc(secrets, func(secret string) bool { return strings.Contains(value, secret) }) {
			definition.Options[option] = c.sealValue(key, value)
		}
	}

	maps.Copy(c.containerProperties, definition.Properties(name))
}

// adaptVolumeToEnvironment returns the definition that a volume gets in an environment. A fixed name and a folder of
// the project apply only to the lab, because all environments on one engine would otherwise share their data.
func (c *component) adaptVolumeToEnvironment(name string, d image.VolumeDefinition) image.VolumeDefinition {
	if d.External {
		return d
	}

	folder := d.BindPath()
	if folder != "" && c.CopiesMounts && isWithin(c.workTree, realPath(folder)) {
		c.notes = append(c.notes,
			fmt.Sprintf("only the lab keeps the volume %s in %s: here it is a volume of the environment",
				name, c.displayPath(folder)))
		return image.VolumeDefinition{}
	}

	if !d.HasDriver() {
		d.CopyFrom = cmp.Or(d.CopyFrom, d.Name)
	}
	d.Name = ""

	return d
}

// checkSameDefinition records a problem if another component mounts the volume with a different definition, which would
// split its data.
func (c *component) checkSameDefinition(name string) {
	key := image.KeyVolume + name
	if !c.hasKey(key) {
		return
	}

	mountsIt := func(item string) bool {
		// The other component reports its own errors.
		v, _ := image.ParseVolume(item)
		return v.Kind == image.Named && v.Source == name
	}
	for _, other := range c.Template.UsedImages() {
		spec := c.Template.Images[other]
		if slices.ContainsFunc(spec.List(image.KeyVolumes), mountsIt) &&
			!slices.Equal(spec.List(key), c.spec.List(key)) {
			c.addProblem(key, "%s mounts this volume too, so it needs the same line", other)
		}
	}
}

// checkDefinitionsAreUsed records a problem for each volume that the component defines but does not mount.
func (c *component) checkDefinitionsAreUsed() {
	mounts := image.Mounts(c.containerProperties)
	for _, name := range c.keySuffixes(image.KeyVolume) {
		isMounted := slices.ContainsFunc(mounts, func(v image.Volume) bool { return v.Source == name })
		if !isMounted {
			c.addProblem(image.KeyVolume+name, "the key volumes has no volume %s", name)
		}
	}
}

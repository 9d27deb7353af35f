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

	c.outside = nil
	definition, err := image.ParseVolumeDefinition(name, c.list(key))
	if err != nil {
		c.fail(key, "%w", err)
		return
	}

	if folder := definition.BindPath(); folder != "" {
		definition.Options[image.DeviceOption] = c.absolute(folder)
	}
	if c.Environment != "" {
		definition = c.forEnvironment(name, definition)
	}

	secrets := secretsIn(c.outside)
	for option, value := range definition.Options {
		if slices.ContainsFunc(secrets, func(secret string) bool { return strings.Contains(value, secret) }) {
			definition.Options[option] = c.sealed(key, value)
		}
	}

	maps.Copy(c.container, definition.Properties(name))
}

// adaptVolumeToEnvironment returns the definition that a volume gets in an environment. A fixed name and a folder of
// the project apply only to the lab, because all environments on one engine would otherwise share their data.
func (c *component) forEnvironment(name string, d image.VolumeDefinition) image.VolumeDefinition {
	if d.External {
		return d
	}

	folder := d.BindPath()
	if folder != "" && c.CopiesMounts && isBelow(c.tree, realPath(folder)) {
		c.notes = append(c.notes,
			fmt.Sprintf("only the lab keeps the volume %s in %s: here it is a volume of the environment",
				name, c.shown(folder)))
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
	if !c.has(key) {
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
			c.fail(key, "%s mounts this volume too, so it needs the same line", other)
		}
	}
}

// checkDefinitionsAreUsed records a problem for each volume that the component defines but does not mount.
func (c *component) checkDefinitionsAreUsed() {
	mounts := image.Mounts(c.container)
	for _, name := range c.names(image.KeyVolume) {
		isMounted := slices.ContainsFunc(mounts, func(v image.Volume) bool { return v.Source == name })
		if !isMounted {
			c.fail(image.KeyVolume+name, "the key volumes has no volume %s", name)
		}
	}
}

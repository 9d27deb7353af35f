package compose

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/model/image"
)

// addNamedVolume mounts an entry of the top-level volumes (compose-spec, 07-volumes.md). targetAndOptions is the part
// of the short syntax after the source.
func (c *conversion) addNamedVolume(s *service, at Position, v types.ServiceVolumeConfig, targetAndOptions string) {
	name := c.volumeName(v.Source)

	if c.addVolume(s, at, name+":"+targetAndOptions) {
		s.setNonEmpty(image.KeyVolume+name, formatList(c.volumeDefinition(v.Source).Items()))
	}
}

// volumeName returns a name that the engine accepts for an entry. Different entries get different names.
func (c *conversion) volumeName(entry string) string {
	trim := func(name string) string { return strings.TrimLeft(name, "_.-") }
	name := trim(entry)

	collides := slices.ContainsFunc(sortedKeys(c.project.Volumes), func(other string) bool {
		return other != entry && trim(other) == name
	})
	canBeTrimmed := name != "" && !collides
	if name == entry || canBeTrimmed {
		return name
	}

	sum := sha256.Sum256([]byte(entry))

	return fmt.Sprintf("%s-%x", cmp.Or(name, "volume"), sum[:3])
}

// volumeDefinition converts an entry of the top-level volumes, and notes what differs from Compose.
func (c *conversion) volumeDefinition(entry string) image.VolumeDefinition {
	v, declared := c.project.Volumes[entry]
	key := "volumes." + entry
	if v.External {
		name := cmp.Or(v.Name, entry)
		c.note("", Changed, key, "the external volume %s is used as it is, so up asks for your consent", name)
		return image.VolumeDefinition{External: true, Name: name}
	}

	d := image.VolumeDefinition{Name: v.Name, Options: map[string]string{}}
	if v.Driver != "local" {
		d.Driver = v.Driver
	}

	for option, value := range v.DriverOpts {
		if strings.Contains(value, pathMark) {
			value, _ = c.recipePath(value)
		}
		d.Options[option] = value
	}

	if folder := v.DriverOpts[image.DeviceOption]; d.BindPath() != "" && !strings.Contains(folder, pathMark) {
		d.Options[image.DeviceOption], _ = c.recipePath(folder)
	}

	// A plan finds the volumes of Compose by the name of the application or its folder.
	isFound := c.project.Name == loader.NormalizeProjectName(c.app.Name) ||
		c.project.Name == projectNameForFolder(c.source.Root)
	switch {
	case d.Name != "":
		c.note("", Changed, key, "the lab uses the volume %s with your consent, and never removes it; "+
			"each environment gets a volume of its own", d.Name)
	case declared && !d.HasDriver() && !isFound:
		d.CopyFrom = c.project.Name + "_" + entry
	}

	return d
}

// keepDriverOption keeps a value of driver_opts as written. The value may be a path relative to the folder of its file.
func (r *reader) keepDriverOption(resolved string) any {
	if r.lastWritten != "" && isHostPath(r.lastWritten, resolved) {
		return r.keepPath(r.lastWritten, resolved)
	}

	return r.lastWritten
}

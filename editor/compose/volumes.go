package compose

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// describeVolumes converts volumes and mounted files (compose-spec, 05-services.md: volumes).
func (c *conversion) describeVolumes(s *service) {
	for _, v := range s.Volumes {
		switch names := c.unset(v); {
		case names != "":
			mount := strings.TrimPrefix(c.relative(v.Source)+":"+v.Target, ":")
			c.askUnset(s.Name, "volumes", names, mount+" is not mounted")
		case v.Type == types.VolumeTypeBind:
			c.describeBind(s, v)
		case v.Type == types.VolumeTypeTmpfs:
			c.describeMemory(s, v)
		case v.Type != types.VolumeTypeVolume:
			c.note(s.Name, Left, "volumes", "%s: a machine mounts nothing of the type %s", v.Target, v.Type)
		case v.Source == "":
			c.note(s.Name, Changed, "volumes", "%s lives on its machine, and goes with it", v.Target)
		case bool(c.project.Volumes[v.Source].External):
			c.keep(s, ToDo, v, "it exists outside of the file, so let deploy.sh fetch its data")
		case c.mounts(v.Source) > 1:
			c.keep(s, Changed, v, "each service has its own, since machines share no files")
		default:
			c.keep(s, Kept, v, "it outlives its machine")
		}
	}
}

// mounts returns the number of services that use a volume.
func (c *conversion) mounts(volume string) (n int) {
	for _, s := range c.services {
		if slices.ContainsFunc(s.Volumes, func(v types.ServiceVolumeConfig) bool { return v.Source == volume }) {
			n++
		}
	}
	return n
}

// keep stores a folder of the machine in a volume that outlives the machine (docker.volumes). Names of volumes may
// contain letters, digits and hyphens.
func (c *conversion) keep(s *service, fate Fate, v types.ServiceVolumeConfig, why string) {
	folder := path.Clean(c.vault.spelled(v.Target))
	if !path.IsAbs(folder) || folder == "/" || strings.ContainsAny(folder, ":,") {
		c.note(s.Name, Left, "volumes", "%s is no folder that can be kept", v.Target)
		return
	}
	base := cmp.Or(strings.Trim(notInNames.ReplaceAllString(path.Base(v.Source), "-"), "-"), "data")
	name := base
	for n := 2; s.sources[name] != "" && s.sources[name] != v.Source; n++ {
		name = fmt.Sprintf("%s-%d", base, n)
	}
	s.sources[name] = v.Source
	s.volumes = append(s.volumes, name+":"+folder)
	c.note(s.Name, fate, "volumes", "%s is kept by docker.volumes: %s", folder, why)
}

// describeMemory converts a volume in memory to an option of the container.
func (c *conversion) describeMemory(s *service, v types.ServiceVolumeConfig) {
	text := c.vault.spelled(v.Target)
	if t := v.Tmpfs; t != nil && t.Size != 0 {
		text += fmt.Sprintf(":size=%d", t.Size)
	}
	s.setOption("tmpfs", text)
	c.note(s.Name, Kept, "volumes", "docker.option.run.tmpfs = %s in target.properties", text)
}

// describeBind converts a mounted folder or file of the host. Compose creates a missing folder, which then contains
// data.
func (c *conversion) describeBind(s *service, v types.ServiceVolumeConfig) {
	from := c.relative(v.Source)
	_, err := os.Stat(v.Source)
	switch {
	case path.IsAbs(from):
		c.note(s.Name, Left, "volumes", "%s is %s of the host: a machine sees nothing of that", v.Target, from)
	case err != nil:
		c.keep(s, Changed, v, "its data are in a volume of the engine, not in "+from)
	default:
		c.note(s.Name, ToDo, "volumes", "%s is %s: copy it into the files folder of the recipe, "+
			"and let deploy.sh put it there", v.Target, from)
	}
}

package compose

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
)

// convertVolumes converts volumes and mounted files (compose-spec, 05-services.md: volumes, volumes_from).
func (c *conversion) convertVolumes(s *service) {
	for _, v := range s.Volumes {
		c.convertVolume(s, v)
	}

	for _, from := range s.VolumesFrom {
		name, mode, _ := strings.Cut(from, ":")
		other := c.findService(name)
		if other == nil {
			c.note(s.Name, Left, "volumes_from", "%s is left out: it is not a service of the application", from)
			continue
		}

		c.note(s.Name, Changed, "volumes_from", "it gets the named volumes and mounts of %s, not anonymous ones", name)

		for _, v := range other.Volumes {
			same := func(own types.ServiceVolumeConfig) bool { return own.Target == v.Target }

			if mode == "ro" {
				v.ReadOnly = true
				v.Extensions = nil
			}

			if v.Source != "" && !slices.ContainsFunc(s.Volumes, same) {
				c.convertVolume(s, v)
			}
		}
	}
}

// convertVolume adds one item of the Compose key "volumes" to a service, as a tmpfs, a mount of the host, or an
// anonymous or named volume. Any other type is left out with a note. It refuses a volume name of one character.
func (c *conversion) convertVolume(s *service, v types.ServiceVolumeConfig) {
	at := c.lines.findItem(s.Name, "volumes", v.Target)
	targetAndOptions, isShort := v.Extensions[shortSyntax].(string)
	if !isShort {
		targetAndOptions = v.Target + volumeOptions(v)
	}

	// the library mistakes it for a Windows drive
	if v.Source == "" && len(targetAndOptions) > 2 && targetAndOptions[1:3] == ":/" {
		c.refuse(s, "volumes", i18n.Textf("%s: the name of a volume needs at least two characters", targetAndOptions))
	}
	if !path.IsAbs(targetAndOptions) && !strings.HasPrefix(targetAndOptions, "$") {
		targetAndOptions = "/" + targetAndOptions // as the engine reads it
	}

	switch {
	case v.Type == types.VolumeTypeTmpfs:
		s.setOption("tmpfs", v.Target+tmpfsOptions(v))
	case v.Type == types.VolumeTypeBind:
		c.addHostMount(s, at, v.Source, targetAndOptions)
	case v.Type != types.VolumeTypeVolume:
		c.noteAt(at, s.Name, Left, "volumes", "%s is left out: Roboconf does not support mounts of type %s",
			v.Target, v.Type)
	case v.Source == "":
		c.addVolume(s, at, splitAtColons(targetAndOptions)[0])
	default:
		c.addNamedVolume(s, at, v, targetAndOptions)
	}
}

// addVolume adds an item to the key volumes, and reports whether it is valid.
func (c *conversion) addVolume(s *service, at Position, item string) bool {
	if _, err := image.ParseVolume(item); err != nil && !hasVariable(item) {
		c.noteAt(at, s.Name, Left, "volumes", "%s is left out: it %v", item, err)
		return false
	}
	s.volumes = append(s.volumes, item)
	return true
}

// addHostMount mounts a path of the host. targetAndOptions is the part of the short syntax after the source.
func (c *conversion) addHostMount(s *service, at Position, source, targetAndOptions string) {
	written, onDisk := c.recipePath(source)
	if !c.addVolume(s, at, written+":"+targetAndOptions) {
		return
	}

	s.mounts = append(s.mounts, written+":"+targetAndOptions)

	isOutside := onDisk != "" && !filepath.IsLocal(relativePath(c.source.Root, onDisk))
	if strings.HasPrefix(written, "~") || isOutside {
		c.noteAt(at, s.Name, Changed, "volumes", "%s is outside of the project, so up asks for your consent", written)
	}
}

// volumeOptions returns the options of a volume as the suffix of Compose's short syntax, such as ":ro,nocopy". It
// returns "" if there are none.
func volumeOptions(v types.ServiceVolumeConfig) string {
	var options []string
	if v.ReadOnly {
		options = append(options, "ro")
	}

	if v.Volume != nil && v.Volume.NoCopy {
		options = append(options, "nocopy")
	}
	if v.Volume != nil && v.Volume.Subpath != "" {
		options = append(options, image.SubpathOption+escapeDollars(path.Clean(v.Volume.Subpath)))
	}

	if b := v.Bind; b != nil {
		options = append(options, strings.Fields(b.SELinux+" "+b.Propagation)...)
	}

	return strings.TrimSuffix(":"+strings.Join(options, ","), ":")
}

func tmpfsOptions(v types.ServiceVolumeConfig) string {
	var options []string
	if t := v.Tmpfs; t != nil && t.Size != 0 {
		options = append(options, fmt.Sprint("size=", int64(t.Size)))
	}

	if t := v.Tmpfs; t != nil && t.Mode != 0 {
		options = append(options, fmt.Sprintf("mode=%o", t.Mode))
	}

	return strings.TrimSuffix(":"+strings.Join(options, ","), ":")
}

// convertFiles converts secrets and configs, which are files for the program (compose-spec, 09-secrets.md,
// 08-configs.md).
func (c *conversion) convertFiles(s *service) {
	for _, use := range s.Secrets {
		from := c.contentSource(s, "secrets", use.Source, types.FileObjectConfig(c.project.Secrets[use.Source]))
		s.setFile("/run/secrets", types.FileReferenceConfig(use), from)
	}

	for _, use := range s.Configs {
		config := types.FileObjectConfig(c.project.Configs[use.Source])
		if from := c.contentSource(s, "configs", use.Source, config); config.File == "" {
			s.setFile("/", types.FileReferenceConfig(use), from)
		} else {
			c.addHostMount(s, c.lines.findKey(s.Name, "configs"), config.File,
				path.Join("/", cmp.Or(use.Target, use.Source))+":ro")
		}
	}
}

// setFile sets the keys that give the program a file with the given content. A relative target is resolved against
// folder.
func (s *service) setFile(folder string, use types.FileReferenceConfig, content string) {
	target := cmp.Or(use.Target, use.Source)

	if content == "" {
		return
	}

	if !path.IsAbs(target) {
		target = path.Join(folder, target)
	}

	s.setNonEmpty(image.KeyFile+target, content)

	if use.UID+use.GID != "" {
		s.setNonEmpty(image.KeyFileOwner+target, cmp.Or(use.UID, "0")+":"+cmp.Or(use.GID, "0"))
	}
	if use.Mode != nil {
		s.setNonEmpty(image.KeyFileMode+target, fmt.Sprintf("%04o", *use.Mode&0o777))
	}
}

// contentSource returns the recipe value that says where a secret or a config gets its content. It returns "" if the
// content comes from outside the project.
func (c *conversion) contentSource(s *service, section, name string, f types.FileObjectConfig) string {
	key := section + "." + name
	switch {
	case f.File != "":
		written, onDisk := c.recipePath(f.File)
		if onDisk != "" && !exists(onDisk) {
			c.note("", ToDo, key, "%s is missing; create it", c.lines.displayName(onDisk))
		}
		return image.FromFile + trimDotSlash(written)
	case f.Environment != "":
		if _, known := c.lookupVariable(f.Environment); !known && f.Content != "" && c.variableFiles(s) == nil {
			c.noteIncludedVariable(c.lines.findKey("", key), f.Environment)
		} else if !known && f.Content == "" {
			c.note("", ToDo, key, "%s has no value; set it in .env or in the shell", f.Environment)
		}
		return image.FromVariable + f.Environment
	case bool(f.External) || f.Content == "":
		c.note(s.Name, Left, section, "%s is left out: it is external or empty; give it a file or a variable", name)
		return ""
	}

	return image.FromText + f.Content
}

package image

import (
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
)

// KeyVolume is followed by the name of a volume in KeyVolumes. Its items are a VolumeDefinition.
const KeyVolume = "volume."

// LabelSharedData lists the folders of a container that other containers may write too, separated by commas.
const LabelSharedData = "roboconf.shared-data"

// These are the machine properties that hold a VolumeDefinition. Each driver option has a property of its own, because
// it may be sealed.
const (
	// VolumePrefix is followed by the name of the volume.
	VolumePrefix = "docker.volume."
	// VolumeOptionPrefix is followed by the name of the volume, a slash and the name of the option.
	VolumeOptionPrefix = "docker.volume-option."
)

// DeviceOption is the option of the local driver that names what it mounts.
const DeviceOption = "device"

// VolumeDefinition says where a named volume has its data, as an entry of the top-level volumes of a Compose file does.
// The zero value stands for a plain volume that belongs to the deployment.
type VolumeDefinition struct {
	// Name is the exact name of the volume in the engine. It is "" for a volume that is named after the deployment.
	Name string
	// External means that the volume Name must exist, and is never created.
	External bool
	Driver   string
	Options  map[string]string
	// CopyFrom is a volume of the engine that may have earlier data. A plan offers to copy it into a new volume.
	CopyFrom string
}

var errVolumeDefinition = i18n.Errorf("is not external, name=NAME, driver=DRIVER, option.KEY=VALUE or copy-from=NAME")

// ParseVolumeDefinition parses the items of KeyVolume for the volume with a name.
func ParseVolumeDefinition(name string, items []string) (VolumeDefinition, error) {
	var d VolumeDefinition
	for _, item := range items {
		if !d.applyItem(item) {
			return VolumeDefinition{}, i18n.Errorf("%q %w", item, errVolumeDefinition)
		}
	}

	if d.External && d.HasDriver() {
		return VolumeDefinition{}, i18n.Errorf("an external volume cannot have a driver or options")
	}
	if d.External && d.Name == "" {
		d.Name = name
	}

	return d, nil
}

// applyItem sets the field that an item of KeyVolume names. It returns false if the item is invalid.
func (d *VolumeDefinition) applyItem(item string) bool {
	key, value, hasValue := strings.Cut(item, "=")
	option, isOption := strings.CutPrefix(key, "option.")

	switch {
	case item == "external":
		d.External = true
	case key == "name" && volumeName.MatchString(value):
		d.Name = value
	case key == "copy-from" && volumeName.MatchString(value):
		d.CopyFrom = value
	case key == "driver" && value != "":
		d.Driver = value
	case isOption && option != "" && hasValue:
		d.setOption(option, value)
	default:
		return false
	}

	return true
}

func (d *VolumeDefinition) setOption(name, value string) {
	if d.Options == nil {
		d.Options = map[string]string{}
	}
	d.Options[name] = value
}

// Items returns the definition as items of KeyVolume. It is the inverse of ParseVolumeDefinition.
func (d VolumeDefinition) Items() []string {
	var items []string
	add := func(key, value string) {
		if value != "" {
			items = append(items, key+"="+value)
		}
	}

	if d.External {
		items = append(items, "external")
	}
	add("name", d.Name)
	add("driver", d.Driver)
	for _, option := range slices.Sorted(maps.Keys(d.Options)) {
		add("option."+option, d.Options[option])
	}
	add("copy-from", d.CopyFrom)

	return items
}

// HasDriver reports whether a driver or its options decide where the data are.
func (d VolumeDefinition) HasDriver() bool { return !d.isLocal() || len(d.Options) > 0 }

func (d VolumeDefinition) isLocal() bool { return d.Driver == "" || d.Driver == "local" }

// BindPath returns the folder of the host that the volume stands for, or "" if it is not a bind mount.
func (d VolumeDefinition) BindPath() string {
	flags := strings.Split(d.Options["o"], ",")
	isBind := slices.Contains(flags, "bind") || slices.Contains(flags, "rbind")
	if !d.isLocal() || !isBind {
		return ""
	}

	return d.Options[DeviceOption]
}

// Properties returns the machine properties that define the named volume. A plain volume has none.
func (d VolumeDefinition) Properties(name string) map[string]string {
	all := map[string]string{}
	for option, value := range d.Options {
		all[VolumeOptionPrefix+name+"/"+option] = value
	}

	d.Options = nil
	if items := d.Items(); items != nil {
		text, _ := json.Marshal(items) // strings have no error
		all[VolumePrefix+name] = string(text)
	}

	return all
}

// VolumeDefinitionIn reads the definition of the named volume from the properties of a machine. It is the inverse of
// VolumeDefinition.Properties.
func VolumeDefinitionIn(machine map[string]string, name string) (VolumeDefinition, error) {
	items := Items(machine[VolumePrefix+name])
	for _, key := range slices.Sorted(maps.Keys(machine)) {
		if option, ok := strings.CutPrefix(key, VolumeOptionPrefix+name+"/"); ok {
			items = append(items, "option."+option+"="+machine[key])
		}
	}

	return ParseVolumeDefinition(name, items)
}

// DefinedVolume returns the name of the volume that a property of a machine defines, or "" for any other property.
func DefinedVolume(key string) string {
	if rest, ok := strings.CutPrefix(key, VolumeOptionPrefix); ok {
		name, _, _ := strings.Cut(rest, "/")
		return name
	}
	if name, ok := strings.CutPrefix(key, VolumePrefix); ok {
		return name
	}

	return ""
}

// Mounts returns the named volumes and the binds in the properties of a machine, sorted by their folders. Named volumes
// have their Definition. Invalid ones are left out.
func Mounts(machine map[string]string) []Volume {
	var list []Volume
	for _, key := range slices.Sorted(maps.Keys(machine)) {
		if !strings.HasPrefix(key, model.DockerMountPrefix) {
			continue
		}
		if v, err := MountIn(machine, key); err == nil {
			list = append(list, v)
		}
	}

	return list
}

// MountIn parses a property of a machine that begins with model.DockerMountPrefix.
func MountIn(machine map[string]string, key string) (Volume, error) {
	v, err := ParseVolume(machine[key])
	if err != nil || v.Kind == Anonymous || (v.Kind == Bind && !path.IsAbs(v.Source)) {
		return Volume{}, i18n.Errorf("must be NAME:FOLDER, or PATH:FOLDER with an absolute path")
	}
	if v.Kind == Bind {
		return v, nil
	}

	definition, err := VolumeDefinitionIn(machine, v.Source)
	v.Definition = &definition

	return v, err
}

// volumeDefinitionType is the type of KeyVolume.
func volumeDefinitionType(value string) (string, *properties.Invalid) {
	for _, item := range Items(value) {
		// Items with variables are checked when a plan is made.
		if !strings.Contains(item, "$") && !new(VolumeDefinition).applyItem(item) {
			return invalid(diag.Say("begin with one of %s", "external name= driver= option.KEY= copy-from="))
		}
	}

	return value, nil
}

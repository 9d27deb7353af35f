package cloud

import (
	"context"

	"github.com/roboconf/workbench/internal/codec/javaprops"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/join"
	"github.com/roboconf/workbench/runtime/plugin/mounts"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

var _ join.Configurer = (*provider)(nil)

// SharedProperties returns the properties of the model that the manager stores for a component.
func (c *provider) SharedProperties(own map[string]string) map[string]string {
	shared := map[string]string{}
	if c.containers != nil {
		shared = platform.ModelKeys(own)
	}

	platform.ShareDescription(shared, own)
	return shared
}

// addModelProperties adds the model's description of a machine to p, the properties of a cloud target.
func (c *provider) addModelProperties(p map[string]string, m manager.Machine) {
	platform.AddDescription(p, m.Properties)

	attacher, attaches := target.As[target.VolumeAttacher](c.machines, p)
	if !attaches {
		return
	}

	added := map[string]bool{} // a volume may have several folders
	for _, v := range targetkeys.VolumesOf(p) {
		if !added[v.Name] {
			attacher.AddVolume(p, v.Name, v.GB)
		}
		added[v.Name] = true
	}
}

// AgentSettings returns the agent settings that are only known when a machine runs. See volumeSettings.
func (c *provider) AgentSettings(ctx context.Context, s target.Spec) (string, error) {
	if len(targetkeys.VolumesOf(s.Properties)) == 0 || !c.Boots(s.Properties) {
		return "", nil
	}

	var err error
	s.Properties, err = c.Secrets.Resolve(s.Properties)
	if err != nil {
		return "", err
	}

	return c.volumeSettings(ctx, s)
}

// volumeSettings returns the settings, in properties format, that the agent of a running cloud machine needs for the
// volumes of the model. A retryable error means that they are not known yet.
func (c *provider) volumeSettings(ctx context.Context, s target.Spec) (string, error) {
	attacher, attaches := target.As[target.VolumeAttacher](c.machines, s.Properties)
	wanted := targetkeys.VolumesOf(s.Properties)
	if !attaches || len(wanted) == 0 {
		return "", nil
	}

	var volumes []mounts.Volume
	for _, v := range wanted {
		devices, err := attacher.Devices(ctx, s, v.Name)
		if err != nil {
			return "", err
		}

		if len(devices) == 0 {
			return "", &target.Error{
				Op:    "find the volume " + v.Name,
				Scope: s.Key.Scope,
				Class: target.Unavailable,
				Retry: true,
				Err:   i18n.Errorf("it is not attached yet"),
			}
		}

		volumes = append(volumes, mounts.Volume{Name: v.Name, Folder: v.Folder, Devices: devices})
	}

	return javaprops.Encode(userdata.AgentSetting+userdata.VolumesSetting, mounts.Format(volumes), ":"), nil
}

package platform

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/runtime/target"
)

// The manager stores the packages of a component under these keys, so that they can be distinguished from the packages
// in the data of an instance.
const (
	// declaredKey holds the packages that the target in the model names. It is missing for machines that an earlier
	// version requested, which got no packages and no volumes, and get none later.
	declaredKey = "model.packages"
	// imageKey holds the declared packages, plus the packages of all recipes that the machine may get.
	imageKey = "model.image-packages"
)

// isDescriptionKey reports whether a key describes a machine on every kind of target: its packages, ports or volumes.
func isDescriptionKey(key string) bool {
	return slices.Contains([]string{model.DockerPackages, model.DockerPorts, model.DockerVolumes, declaredKey}, key) ||
		strings.HasPrefix(key, target.VolumeSizePrefix)
}

// OnlyForContainers reports whether hosts and clouds ignore a key of ModelKeys that the user may expect to work there.
func OnlyForContainers(key string) bool {
	return strings.HasPrefix(key, "docker.") && !isDescriptionKey(key) && key != debian.Key
}

// ShareDescription copies the packages, ports and volumes from own, a result of ModelProperties, into shared, the
// properties that the manager stores for a component. It uses keys that the data of an instance override under either
// of their names.
func ShareDescription(shared, own map[string]string) {
	maps.DeleteFunc(shared, func(key, _ string) bool { return isDescriptionKey(model.DockerName(key)) })
	for key, value := range own {
		switch {
		case key == model.DockerPackages:
			shared[imageKey] = value
		case isDescriptionKey(key):
			shared[key] = value
		}
	}
}

// Description returns the properties of a machine that describe it for clouds and hosts. unused explains the items that
// it omits: invalid items, and items with a reference, which would run or read something on this host.
func Description(properties map[string]string) (description map[string]string, unused []string) {
	description = map[string]string{}
	properties = model.WithDockerNames(properties)

	_, overridden := properties[model.DockerPackages]
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		if !isDescriptionKey(key) {
			continue
		}

		var kept []string
		for _, item := range targetkeys.Items(properties[key]) {
			if usable, err := usableItem(key, item); err == nil {
				kept = append(kept, usable)
			} else if key != declaredKey || !overridden {
				unused = append(unused, fmt.Sprintf("%s is not used: it %v", item, err))
			}
		}

		description[key] = strings.Join(kept, ", ")
	}

	return description, unused
}

// hostPortPattern matches a reference in the position of the host port, which only containers have.
var hostPortPattern = regexp.MustCompile(`\$\{[^{}]*\}:([^:{}]+)$`)

// usableItem converts one list item of a key into the form that clouds and hosts get. It returns an error if they
// cannot use the item.
func usableItem(key, item string) (_ string, err error) {
	if key == model.DockerPorts {
		item = hostPortPattern.ReplaceAllString(item, "0:$1")
	}

	switch {
	case len(secret.References(item)) > 0:
		err = errReference
	case key == model.DockerPorts:
		_, err = model.ParsePublishedPort(item)
	case key == model.DockerVolumes:
		_, _, err = targetkeys.ParseVolume(item)
	case key == model.DockerPackages, key == declaredKey:
		err = targetkeys.CheckPackage(item)
	default:
		_, err = targetkeys.ParseVolumeSize(item)
	}

	return item, err
}

var errReference = i18n.Errorf("has a reference, which is only resolved for containers")

// AddDescription adds the Description of a machine to p, the properties of its target in an environment, under the
// neutral key names. A volume size that p already has stays.
func AddDescription(p, machine map[string]string) {
	d, _ := Description(machine)

	add := func(key, value string) {
		if value != "" {
			p[key] = value
		}
	}

	add(target.PortsKey, d[model.DockerPorts])

	packages, current := d[declaredKey]
	if !current {
		return
	}

	if own, overridden := d[model.DockerPackages]; overridden {
		packages = own
	}

	add(target.PackagesKey, packages)
	add(target.VolumesKey, d[model.DockerVolumes])

	for key, value := range d {
		if strings.HasPrefix(key, target.VolumeSizePrefix) && p[key] == "" {
			add(key, value)
		}
	}
}

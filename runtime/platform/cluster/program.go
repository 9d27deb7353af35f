package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

const (
	modelCPUs = modelOptions + "cpus"
	// modelNanoCPUs is the property into which "roboconf init" converts the Compose key "cpus".
	modelNanoCPUs = modelOptions + "nano-cpus"
	// modelPeers is set for all machines of an application with images.
	modelPeers = platform.VariablePrefix + program.PeersVariable
)

// runsImage reports whether a machine with these model properties runs the image of a component.
func runsImage(described map[string]string) bool { return described[model.DockerImageID] != "" }

// IsBuilt reports whether a machine with these model properties runs an image that Roboconf built. Package build names
// such images after their ids.
func IsBuilt(described map[string]string) bool {
	name := described[model.DockerImage]
	id := strings.TrimPrefix(described[model.DockerImageID], "sha256:")
	return runsImage(described) && strings.HasPrefix(name, "roboconf/") &&
		strings.HasSuffix(name, fmt.Sprintf("-%.12s", id))
}

// BuiltImages maps the registry name of each image that was built for the machines of an environment to its name on
// this host. The template must contain the images of a lock.
func BuiltImages(environment map[string]string, t *template.Template) map[string]string {
	all := map[string]string{}
	for m := range platform.Machines(t.App) {
		described, _ := platform.Described(t.App.Graph, m, t.Targets)
		if own := target.For(environment, m.Path, m.Component); IsBuilt(described) && own[registryKey] != "" {
			all[nameInRegistry(own, described[model.DockerImage])] = described[model.DockerImage]
		}
	}

	return all
}

// addHostNames adds to all the name and the aliases by which the other machines of an application with images reach a
// machine. Other machines must not find a temporary replica of an image, which is not known to work. A successor needs
// the names of its original, but a plan only starts one if nothing calls them.
func addHostNames(all, described map[string]string, m manager.Machine) {
	machine := m.Path
	if m.SurgeOf != "" && runsImage(described) {
		if described[model.DockerSuccessor] == "" {
			return
		}
		machine = m.SurgeOf
	}

	names := aliasesOf(described)
	if _, ok := described[modelPeers]; ok || runsImage(described) {
		names = append(names, path.Base(machine))
	}

	names = slices.DeleteFunc(names, func(name string) bool { return !cluster.IsHostName(name) })
	if len(names) > 0 {
		all[cluster.NamesKey] = strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", ")
	}
}

// aliasesOf returns the aliases of a machine. Those of single networks count too, because a cluster has one network.
func aliasesOf(described map[string]string) []string {
	names := targetkeys.Items(described[model.DockerAliases])

	networks, _ := image.NetworksIn(described) // The build has checked them.
	for _, n := range networks {
		for _, alias := range n.Aliases {
			if cluster.IsHostName(alias) && !slices.Contains(names, alias) {
				names = append(names, alias)
			}
		}
	}

	return names
}

// addProgram adds to all the properties of a machine that runs an image.
func addProgram(all, described map[string]string) {
	all[cluster.ProgramImageKey] = described[model.DockerImage]
	if IsBuilt(described) && all[registryKey] != "" {
		all[cluster.ProgramImageKey] = nameInRegistry(all, described[model.DockerImage])
		all[cluster.ProgramBuiltKey] = "true"
	}

	copyNonEmpty(all, map[string]string{
		cluster.CPUsKey:            cmp.Or(all[cluster.CPUsKey], cpusOf(described)),
		cluster.ProgramAliasesKey:  strings.Join(aliasesOf(described), ", "),
		cluster.ProgramHostnameKey: described[model.DockerHostname],
		cluster.ProgramPlatformKey: described[model.DockerPlatform],
	})

	for key, value := range described {
		if name, ok := strings.CutPrefix(key, model.DockerLabelPrefix); ok {
			all[cluster.ProgramLabelPrefix+name] = value
		}
	}
}

// cpusOf returns the number of CPUs that the options of a container allow, or "" for no limit.
func cpusOf(described map[string]string) string {
	if nano, _ := strconv.ParseFloat(described[modelNanoCPUs], 64); nano > 0 {
		return strconv.FormatFloat(nano/1e9, 'f', -1, 64)
	}
	return described[modelCPUs]
}

// copyNonEmpty copies the properties that have a value into all.
func copyNonEmpty(all, properties map[string]string) {
	for key, value := range properties {
		if value != "" {
			all[key] = value
		}
	}
}

// refusal says why a cluster cannot honour a key of a recipe.
type refusal struct {
	key    string
	reason i18n.Text
}

// refusals returns the settings of an application's images that a cluster cannot honour. Each text names the line of
// its key.
func (p *provider) refusals(t *template.Template) (blockers []i18n.Text) {
	named := namedMounts(t)

	for m := range platform.Machines(t.App) {
		described, where := platform.Described(t.App.Graph, m, t.Targets)
		if !runsImage(described) {
			continue
		}

		own := target.For(p.Target, m.Path, m.Component)
		for _, r := range slices.Concat(volumeRefusals(m, described, named),
			settingRefusals(path.Base(m.Path), own, described)) {
			// a pulled image with copies of its mounts
			if r.key == image.KeyBuild && positionOfKey(t, m.Path, r.key) == "" {
				r.key = image.KeyVolumes
			}

			place := cmp.Or(positionOfKey(t, m.Path, r.key), where(model.DockerImageID), m.Path)
			if text := i18n.Textf("%s: the key %s %s", place, r.key, r.reason); !slices.Contains(blockers, text) {
				blockers = append(blockers, text)
			}
		}
	}

	return append(blockers, p.portRefusals()...)
}

// positionOfKey returns the file and the line at which an image on a machine sets a key, or "" if no image sets it.
func positionOfKey(t *template.Template, machine, key string) string {
	for _, i := range model.Walk(model.Find(t.App.Instances, machine).Children) {
		if s := t.Images[i.Component]; s != nil && s.Lines[key] > 0 {
			return fmt.Sprintf("%s:%d", s.File, s.Lines[key])
		}
	}
	return ""
}

// settingRefusals returns what a cluster cannot honour of the image, the options and the labels of a machine.
// targetProperties are the properties of its target.
func settingRefusals(machine string, targetProperties, described map[string]string) (list []refusal) {
	if IsBuilt(described) && targetProperties[registryKey] == "" {
		list = append(list, refusal{image.KeyBuild, "needs a registry from which the nodes get the image; set " +
			registryKey + " = REGISTRY/team in the target of the environment"})
	}

	for _, key := range slices.Sorted(maps.Keys(described)) {
		used := key == modelMemory || key == modelCPUs || key == modelNanoCPUs
		if name, ok := strings.CutPrefix(key, modelOptions); ok && !used {
			list = append(list, refusal{image.KeyOption + name, "has no effect in a cluster; remove it"})
		}

		name, ok := strings.CutPrefix(key, model.DockerLabelPrefix)
		if ok && len(secret.References(described[key])) > 0 {
			list = append(list, refusal{
				image.KeyLabel + name, "has a secret, which all users of the cluster could read",
			})
		}
	}

	for _, name := range []struct{ key, property string }{
		{image.KeyHostname, model.DockerHostname}, {image.KeyAliases, model.DockerAliases},
	} {
		for _, item := range targetkeys.Items(described[name.property]) {
			if !cluster.IsHostName(item) && (item != machine || name.key != image.KeyAliases) {
				list = append(list, refusal{
					name.key, i18n.Textf("has %s, which is no host name of at most 63 characters", item),
				})
			}
		}
	}

	return list
}

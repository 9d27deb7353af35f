package build

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// These are the prefixes of the machine properties for run options and for environment variables.
const (
	optionPrefix   = "docker.option.run."
	variablePrefix = "docker.option.env."
)

var hostNamePattern = regexp.MustCompile(`^\w[\w.-]*$`)

// readContainer reads the recipe keys that configure the container into c.containerProperties.
func (c *component) readContainer() {
	hostname := c.value(image.KeyHostname)
	aliases := c.listValue(image.KeyAliases)
	if hostname != "" && !hostNamePattern.MatchString(hostname) {
		c.addProblem(image.KeyHostname, "%q is not a valid host name", hostname)
	}

	for _, alias := range aliases {
		if !hostNamePattern.MatchString(alias) {
			c.addProblem(image.KeyAliases, "%q is not a valid host name", alias)
		}
	}

	c.containerProperties = map[string]string{
		model.DockerPlatform: c.platform,
		model.DockerHostname: hostname,
		model.DockerAliases:  joinSorted(aliases, ", "),
	}

	c.readPorts()
	c.readNetworks()
	c.readVolumes()
	c.checkDefinitionsAreUsed()

	for _, name := range c.keySuffixes(image.KeyOption) {
		c.readOption(name)
	}

	for _, name := range c.keySuffixes(image.KeyLabel) {
		c.externalValues = nil
		value := c.value(image.KeyLabel + name)
		if len(secretsIn(c.externalValues)) > 0 {
			value = c.sealValue(image.KeyLabel+name, value)
		}
		c.containerProperties[model.DockerLabelPrefix+name] = value
	}
}

// sealValue encrypts a value. It records a failure as a problem of the key.
func (c *component) sealValue(key, value string) string {
	value, err := c.Seal(value)
	if err != nil {
		c.addProblem(key, "%w", err)
	}
	return value
}

// readPorts reads the published ports. It also adds the TCP ports to the ports of the program.
func (c *component) readPorts() {
	var all []string
	for _, text := range c.listValue(image.KeyPorts) {
		items, err := image.ParsePorts(text)
		if err != nil {
			c.addProblem(image.KeyPorts, "%q %w", text, err)
		}

		for _, item := range items {
			// ParsePorts has checked the item.
			if p, _ := model.ParsePublishedPort(item); p.Protocol == "tcp" {
				c.program.Ports = append(c.program.Ports, p.Machine)
				c.publishedPorts = append(c.publishedPorts, p.Machine)
			}

			if !slices.Contains(all, item) {
				all = append(all, item)
			}
		}
	}

	c.containerProperties[model.DockerPorts] = strings.Join(all, ", ")
}

// hasOptionalPorts reports whether the program may leave its published ports closed, as Compose allows. That is so in a
// lab, unless another component waits for the program, or the recipe says that it serves or how long that may take.
func (c *component) hasOptionalPorts() bool {
	mustListen := c.program.Web != nil || c.hasKey(load.KeyTimeout+"start")
	if c.Environment != "" || len(c.publishedPorts) == 0 || mustListen {
		return false
	}

	graph := c.Template.App.Graph
	onlyWaitForStart := strings.Fields(graph.Policy(c.name).EarlyFor)
	prefixes := map[string]bool{}
	for _, v := range graph.Exports(graph.Component(c.name)) {
		prefix, _ := model.SplitName(v.Name)
		prefixes[prefix] = true
	}

	for _, other := range model.Walk(c.Template.App.Instances) {
		if other.Component == c.name || slices.Contains(onlyWaitForStart, other.Component) {
			continue
		}

		for _, i := range graph.Imports(graph.Component(other.Component)) {
			if prefixes[i.Prefix] {
				return false
			}
		}
	}

	return true
}

// readVolumes reads the mounts. If two mounts have the same target, the later one wins, as in Compose.
func (c *component) readVolumes() {
	volumes := map[string]image.Volume{}
	for _, text := range c.listValue(image.KeyVolumes) {
		if v, err := image.ParseVolume(text); err != nil {
			c.addProblem(image.KeyVolumes, "%q %w", text, err)
		} else {
			volumes[v.Target] = v
		}
	}

	for folder, v := range volumes {
		c.mountTargets = append(c.mountTargets, folder)

		if v.Kind == image.Anonymous {
			c.anonymousVolumes = append(c.anonymousVolumes, folder)
			continue
		}

		if v.Kind == image.Named {
			c.namedVolumeTargets = append(c.namedVolumeTargets, folder)
			c.defineVolume(v.Source)
		} else {
			v.Source = c.absolutePath(v.Source)
			if strings.Contains(v.Source, ":") {
				c.addProblem(image.KeyVolumes, "the path %s has a colon, so it cannot be mounted", v.Source)
			}
			c.bindMounts = append(c.bindMounts, v)
		}

		var options []string
		if v.ReadOnly {
			options = append(options, "ro")
		}

		if v.NoCopy {
			options = append(options, "nocopy")
		}
		if v.Subpath != "" {
			options = append(options, image.SubpathOption+v.Subpath)
		}

		item := v.Source + ":" + folder + ":" + strings.Join(options, ",")
		c.containerProperties[model.DockerMountPrefix+folder] = strings.TrimSuffix(item, ":")
	}
}

// readOption validates the run option with the given name, and adds it to the container properties.
func (c *component) readOption(name string) {
	text := c.value(image.KeyOption + name)
	if text == "" {
		return
	}

	value, err := targetkeys.ParseOption(name, text)
	if err != nil {
		c.addProblem(image.KeyOption+name, "%w", err)
	}

	if mounts, ok := value.(map[string]string); ok && targetkeys.OptionName(name) == "tmpfs" {
		for folder := range mounts {
			c.mountTargets = append(c.mountTargets, path.Clean(folder))
		}
	}

	c.containerProperties[optionPrefix+name] = text
}

// ownVolumeFolders returns the folders of the anonymous volumes of the recipe, and of the volumes of the image that no
// mount covers.
func (c *component) ownVolumeFolders() []string {
	folders := slices.Clone(c.anonymousVolumes)
	for _, folder := range c.imageConfig.Volumes {
		folder = path.Join("/", folder)
		if !slices.Contains(c.mountTargets, folder) {
			folders = append(folders, folder)
		}
	}

	return folders
}

// machineVolumes returns the value of model.DockerVolumes: the volumes of the machine that may hold data.
func (c *component) machineVolumes() string {
	var items []string
	for _, folder := range slices.DeleteFunc(c.ownVolumeFolders(), c.isDependencyFolder) {
		item := slug(folder[1:]) + ":" + folder
		if _, _, err := targetkeys.ParseVolume(item); err != nil {
			c.addProblem(image.KeyVolumes, "the folder %s cannot be a volume: %w", folder, err)
		}
		items = append(items, item)
	}

	return joinSorted(items, ", ")
}

// machineProperties returns all properties of the component's machine. The image must exist.
func (c *component) machineProperties() map[string]string {
	merged := c.mergedProgram()

	encoded, err := program.Encode(merged)
	if err != nil {
		c.addProblem(image.KeyEnvFiles, "%w", err)
	} else if c.hasPrivateValues {
		encoded = c.sealValue(image.KeyEnvFiles, encoded)
	}

	all := maps.Clone(c.containerProperties)
	all[model.DockerImage] = c.tag
	all[model.DockerImageID] = c.imageConfig.ID
	all[model.DockerVolumes] = c.machineVolumes()
	if folders := c.dependencyFolders(); len(folders) > 0 {
		all[model.DockerDependencies] = joinSorted(folders, ":")
	}
	if c.hasOptionalPorts() {
		all[variablePrefix+program.OptionalPortsVariable] = "true"
	}

	all[image.CapDropProperty] = c.containerDrops(merged)
	all[model.DockerReads] = c.readsProperty()
	all[template.VariablesKey+"_FILES"] = c.labFilesDigest()
	all[variablePrefix+program.Variable(c.name)] = encoded
	all[variablePrefix+program.WritableVariable] = c.imageConfig.Writable
	all[variablePrefix+program.HeldVariable] = c.heldPorts().String()
	maps.DeleteFunc(all, func(key, value string) bool {
		// A label is kept even if it is empty.
		return value == "" && !strings.HasPrefix(key, model.DockerLabelPrefix)
	})

	return all
}

package build

import (
	"cmp"
	"encoding/json"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/sys/confine"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// readNetworks reads the networks or the network mode into c.containerProperties.
func (c *component) readNetworks() {
	names := c.listValue(image.KeyNetworks)
	c.containerProperties[image.NetworksProperty] = strings.Join(names, ", ")

	for _, name := range names {
		c.readNetwork(name)
	}

	for _, name := range c.keySuffixes(image.KeyNetwork) {
		if !slices.Contains(names, name) {
			c.addProblem(image.KeyNetwork+name, "the key networks has no network %s", name)
		}
	}

	c.readNetworkMode()
}

// readNetwork reads the settings of one network. All components must define it alike, or they would be in different
// networks.
func (c *component) readNetwork(name string) {
	key := image.KeyNetwork + name
	items := c.listValue(key)

	n, err := image.ParseNetwork(name, items)
	if err != nil {
		c.addProblem(key, "%w", err)
		return
	}

	for _, other := range c.Template.UsedImages() {
		spec := c.Template.Images[other]
		isMember := slices.Contains(spec.NetworkNames(), name)

		theirs, err := image.ParseNetwork(name, spec.List(key)) // The other component reports its own errors.
		isComparable := err == nil && !strings.Contains(spec.Values[key], "$")
		if isMember && isComparable && c.hasKey(key) && !reflect.DeepEqual(theirs.NetworkDefinition, n.NetworkDefinition) {
			c.addProblem(key, "%s joins this network too, so it needs the same settings, except for alias and address", other)
		}
	}

	// As for volumes, a fixed name applies only to the lab. Otherwise, all environments on an engine would be connected.
	if c.Environment != "" && !n.External {
		items = slices.DeleteFunc(items, func(item string) bool { return strings.HasPrefix(item, "name=") })
	}

	if len(items) > 0 {
		text, _ := json.Marshal(items) // Strings can always be encoded.
		c.containerProperties[image.NetworkPrefix+name] = string(text)
	}
}

// readNetworkMode reads the network mode, and refuses the keys that need a network of the container's own.
func (c *component) readNetworkMode() {
	mode, err := image.ParseNetworkMode(c.value(image.KeyNetworkMode))
	if err != nil {
		c.addProblem(image.KeyNetworkMode, "%w", err)
	}
	if mode.Kind == image.OwnNetworks {
		return
	}

	c.containerProperties[image.NetworkModeProperty] = mode.String()

	conflicts := []string{image.KeyNetworks}
	if mode.Kind != image.NoNetwork {
		conflicts = append(conflicts, image.KeyPorts, image.KeyHostname)
	}

	for _, key := range conflicts {
		if c.hasKey(key) {
			c.addProblem(key, "a component with network-mode cannot have this key")
		}
	}

	if mode.Kind != image.ServiceNetwork {
		return
	}

	if !slices.Contains(c.Template.UsedImages(), mode.Owner) {
		c.addProblem(image.KeyNetworkMode, "%s is not an image with an instance", mode.Owner)
	} else if theirs := c.Template.Images[mode.Owner].Values[image.KeyNetworkMode]; strings.HasPrefix(theirs, "service:") {
		c.addProblem(image.KeyNetworkMode, "%s shares a network too; write %s here", mode.Owner, theirs)
	}
}

// restrictionsFor returns what the agent must take from a program that runs as user, and the capabilities that the
// engine takes from the whole container. The container keeps only those without which the agent could not start and stop
// this program.
func restrictionsFor(dropped image.Capabilities, user string) (r confine.Restrictions, fromContainer image.Capabilities) {
	setUID, _ := image.ParseCapabilities("SETUID")
	isRoot := slices.Contains([]string{"", "0", "root", "0:0", "root:root"}, user)

	var needed image.Capabilities
	switch {
	case !isRoot:
		needed, _ = image.ParseCapabilities("CHOWN", "DAC_OVERRIDE", "FOWNER", "KILL", "SETGID", "SETUID")
	case dropped&setUID == 0: // Such a program may become any user, so it could signal any process anyway.
		needed, _ = image.ParseCapabilities("KILL")
	}

	kept := dropped & needed
	if kept != 0 {
		dropsOthers, _ := image.ParseCapabilities("SETPCAP")
		kept |= dropsOthers
	}

	// Without NoNewPrivileges, a set-user-ID program would own the files of the agent, which has more capabilities.
	return confine.Restrictions{Capabilities: uint64(dropped), NoNewPrivileges: kept != 0 && !isRoot}, dropped &^ kept
}

// droppedCapabilities returns the capabilities that the program must not have. As in Docker, an added capability
// overrides a dropped one, and a privileged container has all.
func (c *component) droppedCapabilities() image.Capabilities {
	dropped, unknown := image.ParseCapabilities(c.listValue(image.KeyCapDrop)...)
	if unknown != "" {
		c.addProblem(image.KeyCapDrop, "%s is not a capability", unknown)
	}

	for _, name := range c.keySuffixes(image.KeyOption) {
		value := c.containerProperties[optionPrefix+name]

		switch targetkeys.OptionName(name) {
		case "privileged":
			if isPrivileged, _ := scalar.Bool(value); isPrivileged { // readOption reports an invalid value.
				return 0
			}
		case "capadd":
			added, _ := image.ParseCapabilities(targetkeys.Items(value)...) // The engine refuses unknown names.
			if added != image.AllCapabilities || dropped == image.AllCapabilities {
				dropped &^= added
			}
		}
	}

	return dropped
}

// containerDrops returns the value of image.CapDropProperty. It names only capabilities that the container would have,
// because an engine refuses the names that are newer than itself.
func (c *component) containerDrops(p program.Program) string {
	_, dropped := restrictionsFor(image.Capabilities(p.Restrictions.Capabilities), p.User)

	present, _ := image.ParseCapabilities(defaultCapabilities...)
	if named, _ := image.ParseCapabilities(c.listValue(image.KeyCapDrop)...); named != image.AllCapabilities {
		present |= named
	}

	return strings.Join((dropped & present).Names(), ", ")
}

// defaultCapabilities are those that Docker gives to a container. Podman gives some of them.
var defaultCapabilities = strings.Fields(`AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW
	SETFCAP SETGID SETPCAP SETUID SYS_CHROOT`)

// initPrograms are the entry points of s6-overlay and of init systems, which only work as process 1.
var initPrograms = []string{"/init", "/sbin/init", "/usr/sbin/init"}

// needsProcessOne reports whether a program with the given arguments runs as process 1.
func (c *component) needsProcessOne(args []string) bool {
	if c.hasKey(image.KeyProcessOne) {
		return parseValue(c, image.KeyProcessOne, scalar.Bool)
	}

	return !c.hasKey("run") && len(args) > 0 && slices.Contains(initPrograms, args[0])
}

// readPostStart reads the commands that run after the start, in the order of their lines.
func (c *component) readPostStart() {
	names := c.keySuffixes(image.KeyPostStart)
	slices.SortStableFunc(names, func(a, b string) int {
		return cmp.Compare(c.spec.Lines[image.KeyPostStart+a], c.spec.Lines[image.KeyPostStart+b])
	})

	for _, name := range names {
		hook := program.Hook{
			Args: c.readCommand(image.KeyPostStart + name),
			User: c.readUser(image.KeyPostStartUser + name),
			Dir:  c.value(image.KeyPostStartWorkdir + name),
			Env:  c.listValue(image.KeyPostStartEnv + name),
		}

		if hook.Dir != "" && !path.IsAbs(hook.Dir) {
			c.addProblem(image.KeyPostStartWorkdir+name, "%q does not begin with /", hook.Dir)
		}

		c.program.PostStart = append(c.program.PostStart, hook)
	}
}

package targetkeys

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

// These keys describe how the Traefik of a swarm reaches an environment with a domain.
const (
	TraefikNetwork     = "swarm.traefik.network"
	TraefikResolver    = "swarm.traefik.certresolver"
	TraefikLabelPrefix = "swarm.traefik.label."
)

var swarm = Handler{
	Name:       "swarm",
	Does:       "Machines are services of a Docker Swarm.",
	checkRules: checkSwarm,
	Keys: slices.Concat([]Key{
		{
			Name:    "swarm.endpoint",
			Example: "unix:///var/run/docker.sock",
			Does:    "The engine of a manager node, as the manager reaches it. Without it, that of the `docker` command.",
		},
		{Name: "swarm.id", Example: "ID", Does: "The id of the swarm. An engine of another swarm is refused."},
		{
			Name:    "swarm.publish",
			Default: "none",
			Example: "host",
			Values:  []string{"none", "host"},
			Does:    "`host`: the ports in `machine.ports` are open to every address, on the node that runs the machine.",
		},
		{
			Name:    TraefikNetwork,
			Example: "traefik-public",
			Does:    "The overlay network in which Traefik reaches the environment's `domain`.",
		},
		{
			Name:    TraefikResolver,
			Example: "letsencrypt",
			Does:    "The resolver with which Traefik gets the certificate. Without it, Traefik must already have one.",
		},
		{
			Name:    TraefikLabelPrefix + "<NAME>",
			Example: "VALUE",
			Does:    "Another label for Traefik. `<router>` in its name stands for the router of the environment.",
		},
		{
			Name:    "swarm.subnet",
			Example: "10.42.0.0/22",
			Does:    "The addresses of the overlay network. Without it, the swarm chooses them, usually 256.",
		},
		{
			Name:    "swarm.node.<NAME>",
			Example: "ssh://USER@HOST",
			Does:    "The engine of a node, for shells and to remove volumes. Without it, SSH to the address of the node.",
		},
		{Name: "swarm.registry", Example: "registry.example.org", Does: "The registry whose images need a login."},
		{Name: "swarm.registry.user", Example: "user", Does: userText},
		{Name: "swarm.registry.password", Example: "registry", Secret: true, Does: passwordText},
		{Name: "swarm.volume.driver", Default: "local", Does: "The driver of new volumes."},
		{
			Name:    "swarm.volume.option.<NAME>",
			Example: "VALUE",
			Does:    "An option of that driver. `<volume>` stands for the name of the volume.",
		},
		{
			Name:    "swarm.shared-volume.driver",
			Example: "local",
			Does: "A driver that gives all nodes the same files, for new volumes of plain files such as uploads. " +
				"Without it, the users of a volume run on one node.",
		},
		{
			Name:    "swarm.shared-volume.option.<NAME>",
			Example: "VALUE",
			Does:    "An option of that driver. `<volume>` stands for the name of the volume.",
		},
		{
			Name:    "engine.constraint",
			Type:    List,
			Example: "node.labels.disk == ssd",
			Does:    "The nodes on which machines can run.",
		},
	}, Cluster),
}

// checkSwarm records the problems of a Swarm target in c: the problems that checkCluster finds, a malformed engine
// address, constraint or subnet, an incomplete registry login, and a device that all volumes would share.
func checkSwarm(c *checker) {
	checkCluster(c)

	for _, key := range append(c.keysWithPrefix("swarm.node."), "swarm.endpoint") {
		if c.hasValue(key) && !engineAddressPattern.MatchString(c.value(key)) {
			c.addInvalid(key, diag.Say("it must be an address such as %s", "ssh://USER@HOST"))
		}
	}

	for _, item := range Items(c.value("engine.constraint")) {
		_, err := ParseConstraint(item)
		c.addParseError("engine.constraint", err)
	}

	if key := "swarm.subnet"; c.hasValue(key) {
		if networks, err := ParseAllow(c.value(key)); err != nil || len(networks) != 1 ||
			networks[0].String() != c.value(key) || networks[0].Bits() < 8 || networks[0].Bits() > 29 {
			c.addParseError(key, syntaxError("ADDRESS/BITS", "10.42.0.0/22", c.value(key)))
		}
	}

	login := []string{"swarm.registry", "swarm.registry.user", "swarm.registry.password"}
	if slices.ContainsFunc(login, c.hasValue) {
		c.requireKeys(login, diag.Say("it is needed to log in to the registry"))
	}

	// Without a device, each node would have a folder of its own.
	if c.value("swarm.shared-volume.driver") == "local" {
		c.requireKeys(
			[]string{"swarm.shared-volume.option.device"}, diag.Say("the driver local needs it to share files"))
	}

	for _, key := range []string{"swarm.volume.option.device", "swarm.shared-volume.option.device"} {
		if c.hasValue(key) && !strings.Contains(c.value(key), "<volume>") {
			c.addInvalid(key, diag.Say("it must contain %s to keep volumes apart", strconv.Quote("<volume>")))
		}
	}
}

var engineAddressPattern = regexp.MustCompile(`^(unix|tcp|ssh|npipe)://\S`)

// Constraint selects nodes of a swarm.
type Constraint struct {
	Attribute, Value string
	Equal            bool
}

// constraintPattern matches the constraints that SwarmKit's package manager/constraint accepts and understands.
var constraintPattern = regexp.MustCompile(`^(node\.(?:id|hostname|ip|role|platform\.(?:os|arch))|` +
	`(?:node|engine)\.labels\.[\w.-]+)\s*([=!])=\s*([\w\s:.*()?+\[\]\\^$|/-]+)$`)

// ParseConstraint parses an item of engine.constraint of a swarm.
func ParseConstraint(text string) (Constraint, error) {
	m := constraintPattern.FindStringSubmatch(strings.TrimSpace(text))
	if m == nil {
		return Constraint{}, syntaxError("ATTRIBUTE == VALUE", "node.labels.disk == ssd", text)
	}
	return Constraint{Attribute: m[1], Equal: m[2] == "=", Value: m[3]}, nil
}

package targetkeys

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/scalar"
)

var embedded = Handler{
	Name:       "embedded",
	Alias:      "ssh",
	Does:       "Machines are hosts that exist already, with SSH and Debian.",
	checkRules: checkEmbedded,
	Keys: []Key{
		{
			Name:     "embedded.ip",
			Example:  "192.168.1.10, admin@db.example:2222[ssd]",
			Required: true,
			Type:     List,
			Does:     "The hosts, separated by commas: `[ACCOUNT@]HOST[:PORT]`, with labels in brackets. Each serves one machine.",
		},
		{
			Name:    "embedded.labels",
			Example: "ssd",
			Type:    List,
			Model:   true,
			Does:    "Labels that the host of a machine must have, separated by commas.",
		},
		{
			Name:    "embedded.host",
			Example: "10.0.0.11",
			Model:   true,
			Does:    "The host of a machine. The data of an instance can set it.",
		},
		{
			Name:    "embedded.host.<machine>",
			Example: "10.0.0.11",
			Does:    "The host of one machine, by its path: `embedded.host./db = HOST`. It serves no other machine.",
		},
		{
			Name:    "embedded.route.<host>",
			Example: "admin@10.0.0.11:22",
			Does:    "Where the SSH server of an alias is. `deploy` sets it for a manager on another host.",
		},
		{
			Name:    "embedded.sudo.password",
			Example: "sudo",
			Secret:  true,
			Does:    "The password that `sudo` asks for on the hosts.",
		},
		{
			Name:    "embedded.address.<host>",
			Example: "10.0.0.11",
			Does:    "The address that the agent of a host announces to others.",
		},
		{
			Name:    "embedded.install",
			Default: "true",
			Values:  boolValues,
			Does:    "The agent is copied to the hosts and started there.",
		},
		{
			Name:    "embedded.agent",
			Example: "/usr/local/bin/roboconf-agent",
			Type:    Path,
			Does:    "The agent for hosts with the processor of this one.",
		},
		{
			Name:    "embedded.agent.<processor>",
			Example: "/opt/agents/arm64",
			Does:    "The agent for another processor: `arm64`, `arm`, `amd64`.",
		},
		{
			Name:    "embedded.agent.args",
			Type:    Prose,
			Example: "--verbose",
			Does:    "Arguments of the agent, separated by spaces.",
		},
		{
			Name:    "embedded.recipes",
			Default: "run",
			Values:  []string{"run", "pretend"},
			Does:    "Whether recipes really run on the hosts, or are simulated.",
		},
		{
			Name:    "embedded.grace",
			Default: "5",
			Type:    Seconds,
			Does:    "How long the agent may take to end when its machine is destroyed.",
		},
		{
			Name:    "scp.user",
			Example: "ubuntu",
			Does:    "The account on the hosts. Without it, `ubuntu` and the account that `ssh` would use are tried.",
		},
		{
			Name:    "scp.keyfile",
			Example: "~/.ssh/id_ed25519",
			Type:    Path,
			Does:    "The private key of the account. Without it, those of the SSH agent and of `~/.ssh`.",
		},
		{
			Name:    "scp.known.hosts.file",
			Example: "~/.ssh/known_hosts",
			Type:    List,
			Does:    "Files with trusted hosts, besides those of this account.",
		},
		{
			Name:    "scp.disable.host.validation",
			Default: "false",
			Values:  boolValues,
			Does:    "Accepts any host without checking its identity.",
		},
		{
			Name:    "scp.agent.configdir",
			Default: "/etc/roboconf-agent",
			Does:    "Not used any more: the agent has its files in `~/.roboconf`.",
		},
		{
			Name:    "hostkey.<host>",
			Example: "SHA256:…",
			Does:    "The fingerprint that a host must have: `hostkey.HOST = SHA256:…`.",
		},
	},
}

// publicKeyPattern matches a line of a file such as ssh_host_ed25519_key.pub. The shortest key has 68 characters.
var publicKeyPattern = regexp.MustCompile(`^[a-z0-9@.-]+ AAAA[A-Za-z0-9+/=]{64,}( |$)`)

// addressOrNamePattern matches IP addresses and host names without a port.
var addressOrNamePattern = regexp.MustCompile(`^(\w[\w.-]*|[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*)$`)

// checkEmbedded records the problems of a target of SSH hosts in c: malformed hosts, routes, addresses and host keys,
// and embedded.install = false. Labels and host names that fit no host are only recorded as doubtful.
func checkEmbedded(c *checker) {
	const list, labels, install = "embedded.ip", "embedded.labels", "embedded.install"
	hosts, err := ParseHosts(c.value(list))
	c.addParseError(list, err)
	if hosts != nil && !slices.ContainsFunc(hosts, func(h SSHHost) bool { return h.Serves(Items(c.value(labels))) }) {
		c.addDoubtful(labels, diag.Say("it fits no host of %s", list), list)
	}

	if on, err := scalar.Bool(c.value(install)); err == nil && !on {
		c.addInvalid(install, diag.Say("it must be true: agents that are started by hand are not supported"))
	}

	for _, key := range c.keysWithPrefix("embedded.host.") {
		isNamed := func(h SSHHost) bool { return h.IsNamed(c.value(key)) }
		switch {
		case !strings.HasPrefix(key, "embedded.host./"):
			c.addInvalid(key, diag.Say("it must follow the path of a machine, as in embedded.host./db"))
		case hosts != nil && c.value(key) != "" && !slices.ContainsFunc(hosts, isNamed):
			c.addDoubtful(key, diag.Say("it fits no host of %s", list), list)
		}
	}

	for _, key := range c.keysWithPrefix("embedded.route.") {
		if value := c.value(key); value != "" {
			_, err := ParseHost(value)
			c.addParseError(key, err)
		}
	}

	for _, key := range c.keysWithPrefix("embedded.address.") {
		if value := c.value(key); value != "" && !addressOrNamePattern.MatchString(value) {
			c.addInvalid(key, diag.Say("it must be an IP address or a host name"))
		}
	}

	for _, key := range c.keysWithPrefix("hostkey.") {
		value := c.properties[key]
		if whole := publicKeyPattern.MatchString(value); !whole &&
			!strings.HasPrefix(value, "SHA256:") && strings.Count(value, ":") != 15 {
			c.addInvalid(key,
				diag.Say("it must be a fingerprint as ssh-keygen -l prints it: SHA256:…, or 16 pairs of digits"))
		}
	}
}

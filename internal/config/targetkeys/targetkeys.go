// Package targetkeys describes the keys that the handlers of targets read, with the rules for their values.
//
// Handlers, completion, checks and the reference use it.
package targetkeys

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Handler describes a handler: how the machines of a target are created.
type Handler struct {
	Name  string // in lower case
	Alias string // another name that users can write; "" for none
	Does  i18n.Text
	// Missing is true if this version cannot create such machines.
	Missing bool
	// Refused is true if no future version will support such machines either. Does gives the reason.
	Refused    bool
	Keys       []Key
	checkRules func(*checker) // see Mistakes
}

// Key describes a property of a target.
type Key struct {
	// Name can end with a part in angle brackets, which stands for a name: "docker.option.env.<NAME>".
	Name   string
	Legacy string // an older name
	Type   Type
	Does   i18n.Text
	// Example is a sample value. If it is "", the default serves as the example. For a secret, it is the name of the
	// secret.
	Example          string
	Default          string
	Values           []string // the valid values, if there is a fixed set
	Required, Secret bool
	// Model is true if the data of an instance can also set the key in an environment. That is allowed for keys that
	// can at worst cost money.
	Model bool
}

// Type is the type of a value.
type Type string

// These are the types of values.
const (
	Text     Type = ""
	Prose    Type = "prose" // text in which quotes and # may be intended
	List     Type = "list"  // separated by commas
	Words    Type = "words" // a List whose items have no blanks
	Path     Type = "path"
	Seconds  Type = "seconds"  // a number, or a duration such as 2m
	Lifetime Type = "lifetime" // a duration of at least a minute
	Integer  Type = "integer"
	Count    Type = "count"  // an Integer of at least 0
	Size     Type = "size"   // an Integer of at least 1
	Amount   Type = "amount" // a number of at least 0
	Port     Type = "port"
	Host     Type = "host"
	HostPort Type = "host:port"
	Manager  Type = "manager" // local, or an SSH address
	Email    Type = "e-mail"
	Emails   Type = "e-mails" // a List of e-mail addresses
	URL      Type = "URL"     // an HTTP or HTTPS URL
)

// Prefix returns the fixed part of the name, and whether a variable part follows.
func (k Key) Prefix() (prefix string, open bool) {
	prefix, _, open = strings.Cut(k.Name, "<")
	return prefix, open
}

// TypeName returns the type for users, such as "boolean".
func (k Key) TypeName() string {
	if slices.Equal(k.Values, boolValues) {
		return "boolean"
	}

	switch k.Type {
	case Text, Prose:
		return "text"
	case Words:
		return string(List)
	case Count, Size:
		return string(Integer)
	}

	return string(k.Type)
}

// Find returns a handler by its name or its alias. Letter case does not matter (TG-1).
func Find(name string) (Handler, bool) {
	for _, h := range Handlers {
		if strings.EqualFold(h.Name, name) || (name != "" && strings.EqualFold(h.Alias, name)) {
			return h, true
		}
	}
	return Handler{}, false
}

// WithoutAlias returns the name of the handler if name is an alias. It returns any other name unchanged.
func WithoutAlias(name string) string {
	if h, _ := Find(name); name != "" && strings.EqualFold(h.Alias, name) {
		return h.Name
	}
	return name
}

// Common lists the keys of every target (TG-1).
var Common = []Key{
	{Name: "id", Example: "my-target", Required: true, Does: "The unique name of the target."},
	{Name: "handler", Example: "docker", Required: true, Does: "The handler that creates the machines."},
	{Name: "name", Type: Prose, Example: "My machines", Does: "The display name."},
	{Name: "description", Type: Prose, Example: "What it is for", Does: "What the target is for, in a few words."},
}

// Waits lists the time limits that every handler reads (TG-113).
var Waits = []Key{
	{Name: "wait.creating", Type: Seconds, Default: "600", Does: "How long a machine may take until it runs."},
	{
		Name:    "wait.finish",
		Type:    Seconds,
		Default: "300",
		Does:    "How long a running machine may take until it is ready.",
	},
	{
		Name:    "wait.stopped",
		Type:    Seconds,
		Default: "300",
		Does:    "How long a stopped machine may take until it runs again.",
	},
	{Name: "wait.missing", Type: Seconds, Default: "120", Does: "How long a created machine may be invisible."},
	{
		Name:    "wait.unknown",
		Type:    Seconds,
		Default: "300",
		Does:    "How long calls may fail in a row. `roboconf up` waits 120 seconds.",
	},
	{Name: "wait.deleting", Type: Seconds, Default: "600", Does: "How long a machine may take until it is gone."},
}

// Elsewhere lists the keys of all handlers except docker. They say how long machines are needed, and how they are
// reached.
var Elsewhere = []Key{
	{
		Name:    "expires",
		Type:    Lifetime,
		Example: "8h",
		Does:    "How long the machines are needed, counted from the first deploy: `90m`, `8h` or `14d`.",
	},
	{
		Name:    "address",
		Default: "private",
		Values:  []string{"private", "public"},
		Does:    "By which address the machines of other targets reach these. With `public`, each machine needs a public address.",
	},
	{
		Name:    "network",
		Example: "company",
		Does:    "A name for the network of the machines: targets with the same name reach each other, for example by a VPN.",
	},
}

// Boot lists the keys of clouds that say how a machine gets its user data and its agent (TG-165).
var Boot = []Key{
	{
		Name:    "connect",
		Default: "join",
		Example: "ssh",
		Values:  []string{"ssh", "join"},
		Does:    "`ssh`: the manager connects to the machines. `join`: they connect to it, at `manager.address`.",
	},
	{
		Name:    "allow",
		Type:    Words,
		Default: Anywhere,
		Example: "203.0.113.0/24",
		Does:    "The addresses and networks that reach SSH and the published ports, separated by commas.",
	},
	{
		Name:    "userdata.format",
		Default: "cloud-config",
		Values:  []string{"cloud-config", "properties", "multipart"},
		Does: "Who reads the user data: cloud-init with `cloud-config`, and with `multipart`, " +
			"which demands `userdata.extra`; an agent of the image with `properties`.",
	},
	{
		Name:    "userdata.extra",
		Type:    Path,
		Example: "extra.yaml",
		Does: "A file of the application that cloud-init gets too: cloud-config or a script. Its path begins at " +
			"the folder of the application.",
	},
	{
		Name:    "agent.install",
		Default: "download",
		Example: "image",
		Values:  []string{"download", "image"},
		Does:    "Where cloud-init finds the agent: `download` from the manager, or `roboconf-agent` in the `image`.",
	},
}

// IsCloud reports whether the machines of the handler boot from user data. See Boot.
func (h Handler) IsCloud() bool {
	return slices.Contains([]string{ec2.Name, openStack.Name, azure.Name, vSphere.Name}, h.Name)
}

// Environment lists the keys of an environment, which is a place that an application can be pushed to.
var Environment = append([]Key{
	{
		Name:     "target",
		Example:  "hosts",
		Required: true,
		Does:     "The target with the machines: a file of `.roboconf/targets`, without `.properties`.",
	},
	{Name: "target.@<COMPONENT>", Example: "hosts", Does: "Another target for the machines of a component."},
	{Name: "target./<MACHINE>", Example: "hosts", Does: "Another target for one machine."},
	{
		Name:    "env.<NAME>",
		Type:    Prose,
		Example: "VALUE",
		Does:    "A variable of your program, as `roboconf config set` writes it. `env.@Web.NAME` is for one component.",
	},
	{
		Name:    "export./<INSTANCE>.<VARIABLE>",
		Example: "VALUE",
		Does:    "The value that an instance exports in this environment, whatever the model says: `export./back/mysql.port = 3307`.",
	},
	{
		Name:    "bind./<BINDING>",
		Example: "URL",
		Does: "A service that exists elsewhere replaces a binding in this environment: " +
			"`bind./postgresql/server/shop = postgresql://shop:${secret:db}@db.example.org/shop`.",
	},
	{
		Name:    "manager",
		Type:    Manager,
		Default: "local",
		Example: "ssh://USER@HOST",
		Values:  []string{"local", "ssh://"},
		Does:    "Where the manager runs: `local`, the host of the user, or a host that stays on: `ssh://USER@HOST`.",
	},
	{
		Name:    "manager.address",
		Type:    HostPort,
		Example: "manager.example.org:28568",
		Does: "The address by which machines of a cloud reach the manager: `HOST:PORT`. For a manager on another " +
			"host, that host with the port 28568.",
	},
	{
		Name:    "budget",
		Type:    Amount,
		Example: "100",
		Does:    "The most that the machines may cost in a month, in the currency of their prices. A plan above it is refused.",
	},
	{
		Name:    "expires",
		Type:    Lifetime,
		Example: "8h",
		Does: "How long the machines are needed, counted from the first deploy: `90m`, `8h` or `14d`. A target can have " +
			"its own. It becomes a label of the machines.",
	},
	{
		Name:    "expired",
		Default: "keep",
		Values:  []string{"keep", "remove"},
		Does:    "What the manager does when the machines have expired: with `remove` it undeploys them, otherwise it only warns.",
	},
	{
		Name:    "protected",
		Default: "false",
		Example: "true",
		Values:  boolValues,
		Does:    "`true`: `destroy` and `down` refuse to remove the environment unless its name is given as a confirmation.",
	},
	{
		Name:    "rollback",
		Default: "false",
		Example: "true",
		Values:  boolValues,
		Does:    "`true`: if a release fails, the manager rolls back to the last good one. `env add` writes this line.",
	},
	alarmWebhook,
	alarmRecipients,
	alarmHeartbeat,
	{
		Name:    "disposable",
		Type:    List,
		Example: "COMPONENT",
		Does:    "Components whose data never matter, separated by commas. `deploy -y` may remove and replace them.",
	},
	{
		Name:    "mounts",
		Default: "live",
		Example: "copy",
		Values:  []string{"copy", "live"},
		Does:    "On a container engine or a cluster: whether each release has a copy of the mounted files of the project.",
	},
	{
		Name:    "deployed-as",
		Example: "ENVIRONMENT",
		Does:    "In the file for the old place of a moved environment: its name there. `env move` writes this line.",
	},
	{
		Name:    "moved",
		Example: "2027-01-31T08:00:00Z",
		Does:    "When the environment was last moved, which identifies that move. `env move` writes this line.",
	},
	{
		Name:    "moving-from",
		Example: "ENVIRONMENT",
		Does: "While a move is unfinished: the environment for the old place. " +
			"`env move` writes and removes this line.",
	},
	{
		Name:    "manager.programs",
		Type:    Path,
		Example: "FOLDER",
		Does: "A folder with `roboconf` and `roboconf-agent` for the host of the manager, if that has another " +
			"system or processor than this one.",
	},
	{
		Name:    "manager.listen",
		Type:    HostPort,
		Example: "0.0.0.0:8181",
		Does:    "Where the manager serves its console and its API: `HOST:PORT`. Any address but loopback has TLS.",
	},
	{
		Name:    "manager.url",
		Example: "https://manager.example.org:8181",
		Does:    "The address that users type, if the manager has another name for them or is behind a proxy.",
	},
	{
		Name:    "manager.tls.certificate",
		Type:    Path,
		Example: "FILE",
		Does:    "A PEM certificate on the host of the manager. Without it, the manager makes its own.",
	},
	{Name: "manager.tls.key", Type: Path, Example: "FILE", Does: "The PEM file with the key of that certificate."},
	{
		Name:    "manager.historical",
		Default: "false",
		Example: "true",
		Values:  boolValues,
		Does:    "`true`: the manager also serves the REST interface of the historical Roboconf.",
	},
}, Server...)

// Preferences lists the keys for notifications and for the limits of rules, which all targets share.
var Preferences = []Key{
	{
		Name:    "mail.smtp.host",
		Type:    Host,
		Example: "smtp.example.org",
		Does:    "The server for the messages of commands. Without it, they cannot send any.",
	},
	{
		Name:    "mail.smtp.port",
		Type:    Port,
		Default: "587",
		Does:    "Its port. On 465, the connection is encrypted from the start.",
	},
	{
		Name:    "mail.smtp.localhost",
		Type:    Host,
		Example: "manager.example.org",
		Does:    "The name with which the manager greets the server. Without it, its full host name or its address.",
	},
	{
		Name:    "mail.smtp.starttls.enable",
		Default: "true",
		Values:  boolValues,
		Does:    "Whether the connection is encrypted (STARTTLS). With `false`, everybody on the way can read it, the password too.",
	},
	{
		Name:    "mail.smtp.ssl.trust",
		Type:    Words,
		Example: "smtp.example.org",
		Does:    "Servers whose certificate is not checked; `*` for all.",
	},
	{
		Name:    "mail.smtp.auth",
		Default: "true",
		Values:  boolValues,
		Does:    "Whether `mail.user` and `mail.password` are used.",
	},
	{Name: "mail.user", Example: "robo", Does: "The user at the server. Without it, no password is sent."},
	{Name: "mail.password", Example: "mail", Secret: true, Does: "The password of that user."},
	{
		Name:    "mail.transport",
		Default: "smtp",
		Values:  []string{"smtp", "files"},
		Does:    "`files`: messages are not sent, but written to `output/mail` in the application's folder.",
	},
	{Name: "mail.from", Type: Email, Default: "rbc@localhost", Example: "roboconf@example.org", Does: "The sender."},
	{Name: "email.default.recipients", Type: Emails, Example: "ops@example.org", Does: "Who gets every message."},
	{
		Name:    "email.on-failure",
		Default: "fail",
		Values:  []string{"fail", "continue"},
		Does:    "`continue`: a command goes on after a message that cannot be sent.",
	},
	{
		Name:    "webhook.url",
		Type:    URL,
		Example: "chat",
		Secret:  true,
		Does:    "Where `webhook with TEXT` posts its message.",
	},
	{
		Name:    "webhook.url.<NAME>",
		Type:    URL,
		Example: "chat",
		Secret:  true,
		Does:    "Where `webhook NAME with TEXT` posts its message.",
	},
	{
		Name:    "webhook.escape",
		Default: "true",
		Values:  boolValues,
		Does:    "Whether ampersands and angle brackets are sent as HTML entities, as Slack demands.",
	},
	{
		Name:    "webhook.on-failure",
		Default: "fail",
		Values:  []string{"fail", "continue"},
		Does:    "`continue`: a command goes on after a message that cannot be posted.",
	},
	alarmRecipients,
	alarmWebhook,
	{
		Name:    "autonomic.maximum.vm.number",
		Type:    Integer,
		Example: "5",
		Does:    "How many machines rules may create, of all applications together. Negative: any number.",
	},
	{
		Name:    "autonomic.strict.maximum.vm.number",
		Default: "true",
		Values:  boolValues,
		Does:    "`false`: commands that began below that limit may exceed it.",
	},
}

// Default returns the default of the named key in a list, or "" if there is none.
func Default(list []Key, name string) string {
	k, _ := Known(list, name)
	return k.Default
}

// Known looks up a key in a list by its name or its legacy name. A part in angle brackets matches any name.
func Known(list []Key, name string) (Key, bool) {
	for _, k := range list {
		prefix, open := k.Prefix()
		if name == k.Name || (name == k.Legacy && name != "") ||
			(open && len(name) > len(prefix) && strings.HasPrefix(name, prefix)) {
			return k, true
		}
	}

	return Key{}, false
}

var boolValues = []string{"true", "false"}

const (
	userText         i18n.Text = "The account."
	passwordText     i18n.Text = "The password of the account."
	volumesText      i18n.Text = "Names of volumes, separated by commas; each has keys of its own that end with its name."
	deleteVolumeText i18n.Text = "Whether the volume is deleted with the machine."
	mountText        i18n.Text = "The device that the volume becomes."
	typeText         i18n.Text = "The kind of storage."
	sizeText         i18n.Text = "The size of the volume, in GB."
)

// Handlers lists all handlers, the most useful first.
var Handlers = []Handler{
	docker,
	embedded,
	{
		Name:    "in-memory",
		Missing: true,
		Does:    "Agents live in the manager's process: for trials.",
		Keys: []Key{
			{Name: "in-memory.delay", Type: Count, Default: "0", Does: "Milliseconds before the agent appears."},
			{
				Name:    "in-memory.execute-real-recipes",
				Default: "false",
				Values:  boolValues,
				Does:    "Whether recipes really run; otherwise they are pretended.",
			},
			{
				Name:    "in-memory.ip-address-of-the-agent",
				Default: "localhost",
				Does:    "The address that the agent announces.",
			},
			{
				Name:    "in-memory.write-user-data",
				Default: "false",
				Values:  boolValues,
				Does:    "Whether the agent gets its identity from a file.",
			},
		},
	},
	ec2,
	openStack,
	azure,
	vSphere,
	kubernetes,
	swarm,
	{
		Name:    "jclouds",
		Does:    "Refused: it gives machines no user data, so that no agent could start. Use the handler of the cloud itself.",
		Missing: true,
		Refused: true,
	},
	{
		Name:    "iaas-occi",
		Does:    "Refused: it was an experiment, and hides errors. Use the handler of the cloud itself.",
		Missing: true,
		Refused: true,
	},
}

package targetkeys

import (
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

// These are the keys of a cluster that env add writes.
const (
	Registry     = "engine.registry"
	ClusterPorts = "engine.ports"
)

// WebPorts is the item of ClusterPorts for the usual ports of web servers.
const WebPorts = "web"

// Cluster lists the keys that Kubernetes and Swarm share.
var Cluster = []Key{
	{
		Name:    "engine.image",
		Example: "debian:bookworm",
		Does:    "The image of the machines, with bash and coreutils. Without it, that of the model, or a small Debian.",
	},
	{
		Name:    Registry,
		Example: "REGISTRY/team",
		Does:    "Where machines get built images: those of components from `deploy`, others from `roboconf image push`.",
	},
	{
		Name:    ClusterPorts,
		Type:    Words,
		Example: WebPorts,
		Does:    "The only ports of the model that can be published; `web` stands for the usual ones of web servers.",
	},
	{
		Name:    "engine.cpus",
		Type:    Amount,
		Example: "0.5",
		Model:   true,
		Does:    "The processors that are reserved for a machine, and that it may use at most.",
	},
	{
		Name:    "engine.memory",
		Example: "512m",
		Model:   true,
		Does:    "The memory that is reserved for a machine, and that it may use at most: `512m` or `2Gi`.",
	},
	{Name: "engine.label.<NAME>", Example: "shop", Does: "A label of everything that is created for a machine."},
	{
		Name:    BackupImage,
		Example: "REGISTRY/team/backup-tools",
		Does:    "The image of the containers that make backups: Debian with restic 0.17 or later, and openssh-client.",
	},
	{Name: BackupMemory, Default: DefaultBackupMemory, Does: "The memory that restic may use for a backup."},
	VolumeSize,
}

// These keys describe the containers that make backups in a cluster.
const (
	BackupImage  = "engine.backup.image"
	BackupMemory = "engine.backup.memory"
	BackupSpace  = "kubernetes.backup.space"

	DefaultBackupMemory = "1g"
)

// IsCluster reports whether the handler is Kubernetes or Swarm, where a scheduler places the machines.
func (h Handler) IsCluster() bool { return h.Name == KubernetesHandler || h.Name == "swarm" }

// checkCluster checks the keys of Cluster.
func checkCluster(c *checker) {
	for _, key := range []string{"engine.memory", BackupMemory} {
		if c.hasValue(key) {
			_, err := ParseMemory(c.value(key))
			c.addParseError(key, err)
		}
	}

	for _, key := range c.keysWithPrefix("engine.label.rbc.") {
		c.addInvalid(key, diag.Say("labels that begin with rbc. are reserved"))
	}
}

// minMemory is the memory that an agent needs to start. The limit also catches a number whose unit was forgotten.
const minMemory = 32 << 20

// ParseMemory parses a size in bytes as Docker or Kubernetes write it. All units are powers of 1024.
func ParseMemory(text string) (int64, error) {
	number := strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(strings.TrimSpace(text)), "b"), "i")
	unit := 1.0
	if at := strings.IndexAny(number, "kmgt"); at > 0 && at == len(number)-1 {
		number, unit = strings.TrimSpace(number[:at]), float64(int64(1024)<<(10*strings.IndexByte("kmgt", number[at])))
	}

	n, err := strconv.ParseFloat(number, 64)
	n *= unit
	if err == nil && n >= minMemory && n < 1<<60 {
		return int64(n), nil
	}

	return 0, reasonError(diag.Say("it must be a size from 32m, such as 512m or 2Gi, not %s", strconv.Quote(text)))
}

package swarm

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/api/types/registry"
	"github.com/moby/moby/api/types/swarm"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// These are the properties of a swarm target, besides the ones that package cluster defines.
const (
	keyEndpoint   = "swarm.endpoint"
	keyID         = "swarm.id"
	keyPublish    = "swarm.publish"
	keySubnet     = "swarm.subnet"
	keyNode       = "swarm.node.<NAME>"
	keyRegistry   = "swarm.registry"
	keyUser       = "swarm.registry.user"
	keyPassword   = "swarm.registry.password"
	keyDriver     = "swarm.volume.driver"
	keyOption     = "swarm.volume.option.<NAME>"
	keyConstraint = "engine.constraint"

	keySharedDriver = "swarm.shared-volume.driver"
	keySharedOption = "swarm.shared-volume.option.<NAME>"
)

// The values of keyPublish.
const (
	publishNone = "none"
	publishHost = "host"
)

const (
	maxNameLength   = 63      // the maximum length of the name of a service, secret, config or network
	secretSizeLimit = 512_000 // a secret must have fewer bytes than this
)

// settings contains the spec of a machine and its parsed target properties.
type settings struct {
	spec target.Spec
	cluster.Workload
	endpoint, swarmID string
	hasExplicitImage  bool
	publishesPorts    bool
	subnet            netip.Prefix
	// nodeEndpoints maps the host name of a node to the endpoint of its engine.
	nodeEndpoints map[string]string
	registryLogin registry.AuthConfig
	volumeDriver  mount.Driver
	sharedDriver  mount.Driver // Its name is "" if the target has none.
	constraints   []string
	// records are the volume records of the swarm, by name. See withRecords.
	records map[string]swarm.Config
}

// Describe returns the description of the swarm target and its properties. It implements target.Handler.
func (h *Handler) Describe() target.Description { return cloud.Describe(Name, 0) }

// Check returns findings about invalid or unknown target properties. It does not contact the swarm. It implements
// target.Handler.
func (h *Handler) Check(properties map[string]string) []target.Finding {
	_, r := parseProperties(properties)
	_, waits := target.LimitsOf(properties, target.DefaultLimits())
	unknown := slices.DeleteFunc(r.Unknown(), func(f target.Finding) bool { return cluster.FromPlatform(f.Key) })
	return slices.Concat(r.Findings(), waits, unknown)
}

// setting returns the value of one key of a target, or its default.
func setting(properties map[string]string, key string) string {
	return target.Read(cloud.Describe(Name, 0), properties).Text(key)
}

// parseProperties parses the target properties. The returned reader contains the findings about them.
func parseProperties(properties map[string]string) (settings, *target.Reader) {
	r := cloud.Read(cloud.Describe(Name, 0), properties)
	s := settings{
		endpoint:         r.Text(keyEndpoint),
		swarmID:          r.Text(keyID),
		nodeEndpoints:    r.Family(keyNode),
		hasExplicitImage: r.Text(cluster.ImageKey) != "" || cluster.RunsImage(properties),
		publishesPorts:   r.OneOf(keyPublish, publishNone, publishHost) == publishHost,
		volumeDriver:     mount.Driver{Name: r.Text(keyDriver), Options: r.Family(keyOption)},
		sharedDriver:     mount.Driver{Name: r.Text(keySharedDriver), Options: r.Family(keySharedOption)},
		constraints:      r.List(keyConstraint),
		registryLogin: registry.AuthConfig{
			ServerAddress: r.Text(keyRegistry),
			Username:      r.Text(keyUser),
			Password:      r.Text(keyPassword),
		},
	}

	s.subnet, _ = netip.ParsePrefix(r.Text(keySubnet)) // The reader reports an invalid subnet.

	for name, size := range r.Family(targetkeys.VolumeSize.Name) {
		if _, err := targetkeys.ParseVolumeSize(size); err != nil {
			r.Wrong(target.VolumeSizePrefix+name, err.Error())
		}
	}

	return s, r
}

// readSettings parses and validates the settings of a machine. Even with an error, the result is complete enough to
// find the machine.
func readSettings(spec target.Spec) (s settings, err error) {
	s, r := parseProperties(spec.Properties)
	s.spec = spec

	s.Workload, err = cluster.WorkloadOf(spec)
	switch err = cmp.Or(r.Err(i18n.Key("read the target of"), spec.Key.Scope), err); {
	case err != nil:
	case strings.Count(spec.Key.Scope, "/") > 1:
		err = classifiedErrorf(target.Invalid, "a swarm cannot run a machine inside another one")
	case len(s.Settings+s.Readiness) >= secretSizeLimit:
		err = classifiedErrorf(target.Invalid,
			"its settings and variables have %d bytes, but a secret must have fewer than %d",
			len(s.Settings), secretSizeLimit)
	}

	return s, err
}

// serviceName returns the name of the machine's service, which is also the name of its secret and its host name.
func (s settings) serviceName() string { return s.spec.Key.Name(maxNameLength) }

// labels returns the user's labels together with the labels that identify the machine.
func (s settings) labels() map[string]string {
	all := map[string]string{}
	maps.Copy(all, s.Labels)
	maps.Copy(all, s.spec.Labels())
	return all
}

// sharedLabels returns the labels for objects that all machines of a deployment share.
func (s settings) sharedLabels() map[string]string {
	all := s.labels()
	for _, ofMachine := range []string{target.LabelScope, target.LabelGen, target.LabelToken} {
		delete(all, ofMachine)
	}
	return all
}

// registryAuth returns the encoded registry credentials for the image of the machine.
func (s settings) registryAuth() string { return s.registryAuthFor(s.Image) }

// registryAuthFor returns the encoded credentials for pulling an image. It returns "" for an image from any registry
// other than the configured one, because a model can name any image.
func (s settings) registryAuthFor(image string) string {
	host, _, hasPath := strings.Cut(image, "/")
	if !hasPath || (!strings.ContainsAny(host, ".:") && host != "localhost" && host == strings.ToLower(host)) {
		host = "docker.io" // as in splitDockerDomain of github.com/distribution/reference
	}

	if !strings.EqualFold(host, s.registryLogin.ServerAddress) {
		return ""
	}

	text, _ := json.Marshal(s.registryLogin) // A struct of strings always marshals.
	return base64.URLEncoding.EncodeToString(text)
}

// isBoundToAddress reports whether a port is meant for one address of the host. A swarm can only open a port on all
// addresses.
func isBoundToAddress(p model.PublishedPort) bool {
	return p.Address.IsValid() && !p.Address.IsUnspecified()
}

// publishedPorts returns the ports that are opened on the node. A temporary replica leaves them to its original.
func (s settings) publishedPorts() (list []swarm.PortConfig) {
	if s.isTemporaryReplica() {
		return nil
	}

	for _, p := range s.Ports {
		if s.publishesPorts && !isBoundToAddress(p) {
			list = append(list, swarm.PortConfig{
				Protocol:      network.IPProtocol(p.Protocol),
				TargetPort:    uint32(p.Machine),
				PublishedPort: uint32(p.Host),
				PublishMode:   swarm.PortConfigPublishModeHost,
			})
		}
	}

	return list
}

func (s settings) reservation() swarm.Resources {
	return swarm.Resources{NanoCPUs: s.MilliCPU * 1e6, MemoryBytes: s.Memory}
}

// serviceSpec returns the spec of the machine's service. nodeID is the node that has its volumes, or "" if it has no
// volumes.
func (s settings) serviceSpec(networkID, secretID, nodeID string) swarm.ServiceSpec {
	machine := &swarm.ContainerSpec{
		Image:    s.Image,
		Command:  s.Command,
		Hostname: s.serviceName(),
		User:     "0:0",
		Mounts:   s.mounts(),
		// These labels omit the expiry, because changing them replaces the task.
		Labels:          s.spec.Key.Labels(),
		StopSignal:      "SIGTERM",
		StopGracePeriod: new(cluster.Grace),
		// The health check of the image is meant for the image's own command.
		Healthcheck: &container.HealthConfig{Test: []string{"NONE"}},
		Secrets: []*swarm.SecretReference{{
			SecretID:   secretID,
			SecretName: s.serviceName(),
			File:       &swarm.SecretReferenceFileTarget{Name: cluster.SettingsFile, UID: "0", GID: "0", Mode: 0o400},
		}},
	}

	maps.Copy(machine.Labels, s.Labels)
	placement := &swarm.Placement{Constraints: slices.Clone(s.constraints)}
	reserved := s.reservation()

	if nodeID != "" {
		placement.Constraints = append(placement.Constraints, "node.id == "+nodeID)
		machine.Labels[labelNode] = nodeID
	}

	if s.isTemporaryReplica() {
		machine.Labels[labelSurgeOf] = s.spec.SurgeOf
	}

	if nodeID != "" && s.Program == nil {
		machine.Command = slices.Concat([]string{"bash", "--norc", "-c", lockScript, "roboconf", lockFolder}, s.Command)
	}

	service := swarm.ServiceSpec{
		Annotations:  swarm.Annotations{Name: s.serviceName(), Labels: s.labels()},
		Mode:         swarm.ServiceMode{Replicated: &swarm.ReplicatedService{Replicas: new(uint64(1))}},
		EndpointSpec: &swarm.EndpointSpec{Mode: swarm.ResolutionModeDNSRR, Ports: s.publishedPorts()},
		TaskTemplate: swarm.TaskSpec{
			ContainerSpec: machine,
			Placement:     placement,
			Networks:      []swarm.NetworkAttachmentConfig{{Target: networkID, Aliases: s.Names}},
			Resources: &swarm.ResourceRequirements{
				Reservations: &reserved,
				Limits:       &swarm.Limit{NanoCPUs: reserved.NanoCPUs, MemoryBytes: reserved.MemoryBytes},
			},
		},
	}

	if s.Program != nil {
		s.adaptToProgram(&service.TaskTemplate)
	}

	for what, value := range serviceTraits(service) {
		machine.Labels[labelCreated+what] = value
	}

	return service
}

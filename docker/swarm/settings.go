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

// The properties of the target, besides those of the package cluster.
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
)

// The values of keyPublish.
const (
	publishNone = "none"
	publishHost = "host"
)

const (
	nameLimit   = 63      // of services, secrets, configs and networks
	secretLimit = 512_000 // a secret has fewer bytes
)

// settings are a machine with its parsed properties.
type settings struct {
	spec target.Spec
	cluster.Workload
	endpoint, id string
	namesImage   bool
	publishes    bool
	subnet       netip.Prefix
	engines      map[string]string // by the host names of nodes
	login        registry.AuthConfig
	driver       mount.Driver
	constraints  []string
}

// Describe implements target.Handler.
func (h *Handler) Describe() target.Description { return cloud.Describe(Name, 0) }

// Check implements target.Handler.
func (h *Handler) Check(properties map[string]string) []target.Finding {
	_, r := parse(properties)
	_, waits := target.LimitsOf(properties, target.DefaultLimits())
	unknown := slices.DeleteFunc(r.Unknown(), func(f target.Finding) bool { return cluster.FromPlatform(f.Key) })
	return slices.Concat(r.Findings(), waits, unknown)
}

func parse(properties map[string]string) (settings, *target.Reader) {
	r := cloud.Read(cloud.Describe(Name, 0), properties)
	s := settings{
		endpoint:    r.Text(keyEndpoint),
		id:          r.Text(keyID),
		engines:     r.Family(keyNode),
		namesImage:  r.Text(cluster.ImageKey) != "" || cluster.RunsImage(properties),
		publishes:   r.OneOf(keyPublish, publishNone, publishHost) == publishHost,
		driver:      mount.Driver{Name: r.Text(keyDriver), Options: r.Family(keyOption)},
		constraints: r.List(keyConstraint),
		login: registry.AuthConfig{
			ServerAddress: r.Text(keyRegistry),
			Username:      r.Text(keyUser),
			Password:      r.Text(keyPassword),
		},
	}

	s.subnet, _ = netip.ParsePrefix(r.Text(keySubnet)) // its error is among the findings

	for name, size := range r.Family(targetkeys.VolumeSize.Name) {
		if _, err := targetkeys.ParseVolumeSize(size); err != nil {
			r.Wrong(target.VolumeSizePrefix+name, err.Error())
		}
	}

	return s, r
}

// read returns the settings of a machine. With an error, they are enough to find it.
func read(spec target.Spec) (s settings, err error) {
	s, r := parse(spec.Properties)
	s.spec = spec

	s.Workload, err = cluster.WorkloadOf(spec)
	switch err = cmp.Or(r.Err(i18n.Key("read the target of"), spec.Key.Scope), err); {
	case err != nil:
	case strings.Count(spec.Key.Scope, "/") > 1:
		err = refuse(target.Invalid, "a swarm cannot run a machine inside another one")
	case len(s.Settings) >= secretLimit:
		err = refuse(target.Invalid, "its settings and variables have %d bytes, but a secret must have fewer than %d",
			len(s.Settings), secretLimit)
	}

	return s, err
}

// name returns the name of the service, its secret and its host.
func (s settings) name() string { return s.spec.Key.Name(nameLimit) }

// labels returns those of the user and those of the machine.
func (s settings) labels() map[string]string {
	all := map[string]string{}
	maps.Copy(all, s.Labels)
	maps.Copy(all, s.spec.Labels())
	return all
}

// sharedLabels returns the labels of what the machines of a deployment share.
func (s settings) sharedLabels() map[string]string {
	all := s.labels()
	for _, ofMachine := range []string{target.LabelScope, target.LabelGen, target.LabelToken} {
		delete(all, ofMachine)
	}
	return all
}

// registryAuth returns the login for the image of the machine.
func (s settings) registryAuth() string { return s.authFor(s.Image) }

// authFor returns the login for an image. Other registries do not get it, because a model can name any image.
func (s settings) authFor(image string) string {
	host, _, hasPath := strings.Cut(image, "/")
	if !hasPath || (!strings.ContainsAny(host, ".:") && host != "localhost" && host == strings.ToLower(host)) {
		host = "docker.io" // as splitDockerDomain of github.com/distribution/reference
	}

	if !strings.EqualFold(host, s.login.ServerAddress) {
		return ""
	}

	text, _ := json.Marshal(s.login) // it has only strings
	return base64.URLEncoding.EncodeToString(text)
}

// isRestricted reports whether a port is meant for one address of the host. A swarm can only open it on all.
func isRestricted(p model.PublishedPort) bool {
	return p.Address.IsValid() && !p.Address.IsUnspecified()
}

// ports returns the ports that are opened on the node.
func (s settings) ports() (list []swarm.PortConfig) {
	for _, p := range s.Ports {
		if s.publishes && !isRestricted(p) {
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

// serviceSpec returns the service of the machine. nodeID is the node of its volumes; "" if it has none.
func (s settings) serviceSpec(networkID, secretID, nodeID string) swarm.ServiceSpec {
	machine := &swarm.ContainerSpec{
		Image:           s.Image,
		Command:         s.Command,
		Hostname:        s.name(),
		User:            "0:0",
		Mounts:          s.mounts(),
		Labels:          s.spec.Key.Labels(), // without the expiry, because a change here replaces the task
		StopSignal:      "SIGTERM",
		StopGracePeriod: new(cluster.Grace),
		Healthcheck:     &container.HealthConfig{Test: []string{"NONE"}}, // that of the image is for its own command
		Secrets: []*swarm.SecretReference{{
			SecretID:   secretID,
			SecretName: s.name(),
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

	if nodeID != "" && s.Program == nil {
		machine.Command = slices.Concat([]string{"bash", "--norc", "-c", lockScript, "roboconf", lockFolder}, s.Command)
	}

	service := swarm.ServiceSpec{
		Annotations:  swarm.Annotations{Name: s.name(), Labels: s.labels()},
		Mode:         swarm.ServiceMode{Replicated: &swarm.ReplicatedService{Replicas: new(uint64(1))}},
		EndpointSpec: &swarm.EndpointSpec{Mode: swarm.ResolutionModeDNSRR, Ports: s.ports()},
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

	for what, value := range traits(service) {
		machine.Labels[labelCreated+what] = value
	}

	return service
}

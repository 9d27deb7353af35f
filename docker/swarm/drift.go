package swarm

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/swarm"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// labelCreated is the prefix of the container labels that record the traits that the service had when it was created.
const labelCreated = "rbc.created."

// unsetTrait is the value of a trait that a service does not have.
const unsetTrait = "none"

// serviceTraits returns the traits of a service by name. A trait is a setting that users can change with docker service
// update, formatted as text.
func serviceTraits(service swarm.ServiceSpec) map[string]string {
	machine := containerOf(service.TaskTemplate)
	limits := valueOrZero(valueOrZero(service.TaskTemplate.Resources).Limits)

	var ports, volumes []string
	for _, p := range valueOrZero(service.EndpointSpec).Ports {
		ports = append(ports, fmt.Sprintf("%d:%d/%s", p.PublishedPort, p.TargetPort, p.Protocol))
	}

	for _, m := range machine.Mounts {
		// The name of the agent's volume changes with the agent of the manager.
		if m.Target != cluster.AgentFolder {
			volumes = append(volumes, m.Source+":"+m.Target)
		}
	}

	list := func(items []string) string {
		return cmp.Or(strings.Join(slices.Sorted(slices.Values(items)), ", "), unsetTrait)
	}

	// The client's ServiceCreate shortens the name of an image, and adds the default tag.
	image := strings.TrimPrefix(strings.TrimPrefix(machine.Image, "docker.io/"), "library/")
	return map[string]string{
		"image": strings.TrimSuffix(image, ":latest"), "ports": list(ports), "volumes": list(volumes),
		"constraints": list(valueOrZero(service.TaskTemplate.Placement).Constraints),
		"cpus":        formatCPUs(limits.NanoCPUs), "memory": formatMemory(limits.MemoryBytes),
		"replicas": strconv.FormatUint(max(replicaCount(service), 1), 10), // 0 is reported as the phase Stopped
	}
}

func formatCPUs(nano int64) string {
	if nano <= 0 {
		return unsetTrait
	}
	return strconv.FormatFloat(float64(nano)/1e9, 'f', -1, 64)
}

func formatMemory(bytes int64) string {
	if bytes <= 0 {
		return unsetTrait
	}
	return fmt.Sprintf("%d MiB", bytes>>20)
}

// findDrift returns the differences between a service and the target properties. A trait that the properties do not set
// is compared with its value at creation, because the properties lack the settings from the model while no manager
// runs.
func (s settings) findDrift(service swarm.ServiceSpec) (list []target.Difference) {
	created := containerOf(service.TaskTemplate).Labels
	wanted := serviceTraits(s.serviceSpec("", "", created[labelNode]))
	has := serviceTraits(service)

	unknown := map[string]bool{
		"image": !s.hasExplicitImage, "ports": s.publishesPorts && len(s.Ports) == 0, "volumes": len(s.Volumes) == 0,
		"cpus": s.MilliCPU == 0, "memory": s.Memory == 0,
	}

	for _, what := range slices.Sorted(maps.Keys(wanted)) {
		want := wanted[what]
		if unknown[what] {
			want = created[labelCreated+what]
		}
		if want != has[what] {
			list = append(list, target.Difference{What: what, Want: want, Has: has[what]})
		}
	}

	labels := s.spec.Key.Labels()
	maps.Copy(labels, s.Labels)
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		if has := service.Labels[name]; has != labels[name] {
			list = append(list, target.Difference{
				What: "label " + name,
				Want: labels[name],
				Has:  cmp.Or(has, unsetTrait),
			})
		}
	}

	return list
}

// Compare returns how the machine's service differs from spec. It implements target.Comparer.
func (h *Handler) Compare(ctx context.Context, spec target.Spec) (list []target.Difference, err error) {
	err = h.withSession(ctx, "compare the machine", spec, func(ctx context.Context, s session) error {
		service, err := s.findService(ctx)
		if err == nil {
			err = s.loadRecords(ctx)
		}
		if err == nil {
			list = s.findDrift(service.Spec)
		}
		return err
	})

	return list, err
}

// Relabel sets the labels of spec on the machine's service, and drops an expiry that spec does not have. The task keeps
// running. It implements target.Relabeler.
func (h *Handler) Relabel(ctx context.Context, spec target.Spec) error {
	return h.updateService(ctx, "label the machine", spec, func(s settings, to *swarm.ServiceSpec) {
		labels := map[string]string{}
		maps.Copy(labels, to.Labels)
		delete(labels, target.LabelExpires)
		maps.Copy(labels, s.labels())
		to.Labels = labels
	})
}

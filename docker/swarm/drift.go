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

// labelCreated begins the labels of a container that have the traits of its service at its creation.
const labelCreated = "rbc.created."

// unset is the value of a trait that a service does not have.
const unset = "none"

// traits returns what users can change with docker service update, in words.
func traits(service swarm.ServiceSpec) map[string]string {
	machine := containerOf(service.TaskTemplate)
	limits := valueOf(valueOf(service.TaskTemplate.Resources).Limits)

	var ports, volumes []string
	for _, p := range valueOf(service.EndpointSpec).Ports {
		ports = append(ports, fmt.Sprintf("%d:%d/%s", p.PublishedPort, p.TargetPort, p.Protocol))
	}

	for _, m := range machine.Mounts {
		if m.Target != cluster.AgentFolder { // its name changes with the agent of the manager
			volumes = append(volumes, m.Source+":"+m.Target)
		}
	}

	list := func(items []string) string {
		return cmp.Or(strings.Join(slices.Sorted(slices.Values(items)), ", "), unset)
	}

	// ServiceCreate of the client shortens the name of an image, and adds the default tag.
	image := strings.TrimPrefix(strings.TrimPrefix(machine.Image, "docker.io/"), "library/")
	return map[string]string{
		"image": strings.TrimSuffix(image, ":latest"), "ports": list(ports), "volumes": list(volumes),
		"constraints": list(valueOf(service.TaskTemplate.Placement).Constraints),
		"cpus":        formatCPUs(limits.NanoCPUs), "memory": formatMemory(limits.MemoryBytes),
		"replicas": strconv.FormatUint(max(replicas(service), 1), 10), // 0 is the phase Stopped
	}
}

func formatCPUs(nano int64) string {
	if nano <= 0 {
		return unset
	}
	return strconv.FormatFloat(float64(nano)/1e9, 'f', -1, 64)
}

func formatMemory(bytes int64) string {
	if bytes <= 0 {
		return unset
	}
	return fmt.Sprintf("%d MiB", bytes>>20)
}

// differences compares a service with the properties. Where those say nothing it is compared with its creation,
// because they lack what the model describes while no manager runs.
func (s settings) differences(service swarm.ServiceSpec) (list []target.Difference) {
	created := containerOf(service.TaskTemplate).Labels
	wanted := traits(s.serviceSpec("", "", created[labelNode]))
	has := traits(service)

	unknown := map[string]bool{
		"image": !s.namesImage, "ports": s.publishes && len(s.Ports) == 0, "volumes": len(s.Volumes) == 0,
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
			list = append(list, target.Difference{What: "label " + name, Want: labels[name], Has: cmp.Or(has, unset)})
		}
	}

	return list
}

// Compare implements target.Comparer.
func (h *Handler) Compare(ctx context.Context, spec target.Spec) (list []target.Difference, err error) {
	err = h.call(ctx, "compare the machine", spec, func(ctx context.Context, s session) error {
		service, err := s.service(ctx)
		if err == nil {
			list = s.differences(service.Spec)
		}
		return err
	})

	return list, err
}

// Relabel implements target.Relabeler. The task keeps running.
func (h *Handler) Relabel(ctx context.Context, spec target.Spec) error {
	return h.update(ctx, "label the machine", spec, func(s settings, to *swarm.ServiceSpec) {
		labels := map[string]string{}
		maps.Copy(labels, to.Labels)
		delete(labels, target.LabelExpires)
		maps.Copy(labels, s.labels())
		to.Labels = labels
	})
}

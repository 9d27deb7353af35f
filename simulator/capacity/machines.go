package capacity

import (
	"cmp"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/simulator/weak"
)

// runOptionPrefix begins the keys of a machine that set an option of its container.
const runOptionPrefix = "docker.option.run."

// readMachines finds the CPU of each machine that has a service, and whether the machines share a host.
func (d *Design) readMachines(files fs.FS, r *load.Result, s *weak.Subject) error {
	targets, err := readTargets(files, s)
	if err != nil {
		return i18n.Errorf("read the environment %s: %w", s.Environment, err)
	}

	d.Machines = map[string]Machine{}
	d.SharedHost = true

	for path, i := range model.Walk(s.App.Instances) {
		if !s.App.Graph.IsMachine(s.App.Graph.Component(i.Component)) {
			continue
		}

		own := target.For(targets, path, i.Component)
		handler, _ := targetkeys.Find(own["handler"])
		onEngine := s.Environment == "" || s.OneServer || handler.Name == "docker"
		d.SharedHost = d.SharedHost && onEngine

		limit := cpuLimit(containerOptions(files, r, i, own))
		switch {
		case onEngine:
			d.Machines[path] = Machine{Cores: limit, Limited: limit > 0}
		case handler.IsCluster():
			limit = cmp.Or(positiveNumber(own["engine.cpus"]), limit)
			d.Machines[path] = Machine{Cores: limit, Limited: limit > 0}
		default:
			d.Machines[path] = Machine{Cores: machineSize(own)}
		}
	}

	if s.Environment != "" && !s.OneServer {
		d.findHosts(s)
	}

	return nil
}

// findHosts gives the machines that share a computer its name. It places them as the weak points do.
func (d *Design) findHosts(s *weak.Subject) {
	losses := s.Losses()
	d.SharedHost = d.SharedHost && slices.ContainsFunc(losses, func(l weak.Loss) bool { return l.Kind == weak.Server })

	for _, l := range losses {
		if l.Kind != weak.Host || l.Volumes != nil {
			continue
		}

		for _, path := range l.Machines {
			machine := d.Machines[path]
			machine.Host = l.Name
			d.Machines[path] = machine
		}
	}
}

// hostNames returns the names of the computers that some machines share, sorted.
func (d *Design) hostNames() []string {
	names := map[string]bool{}
	for _, machine := range d.Machines {
		if machine.Host != "" {
			names[machine.Host] = true
		}
	}

	return slices.Sorted(maps.Keys(names))
}

// readTargets returns the targets of the subject's environment, in the form that target.For reads.
func readTargets(files fs.FS, s *weak.Subject) (map[string]string, error) {
	all := map[string]string{}
	if s.Environment == "" || s.OneServer {
		return all, nil
	}

	e, err := config.ReadEnvironment(files, s.Environment)
	if err != nil {
		return nil, err
	}

	for _, element := range slices.Sorted(maps.Keys(e.Targets)) {
		v, err := config.ReadTarget(files, e.Targets[element], func() []*model.Instance { return s.App.Instances })
		if err != nil {
			return nil, err
		}

		target.Put(all, element, v.Map)
	}

	return all, nil
}

// containerOptions returns the options of a machine's container by their normalised names. The environment's target
// overrides the image, which overrides the instance and then the component.
func containerOptions(files fs.FS, r *load.Result, machine *model.Instance, own map[string]string) map[string]string {
	options := map[string]string{}
	add := func(prefix string, keys map[string]string) {
		for _, key := range slices.Sorted(maps.Keys(keys)) {
			if name, ok := strings.CutPrefix(key, prefix); ok {
				options[targetkeys.OptionName(name)] = keys[key]
			}
		}
	}

	add(runOptionPrefix, defaultTarget(files, r, machine.Component))
	add(runOptionPrefix, machine.Data)

	for _, child := range machine.Children {
		if spec := r.Images[child.Component]; spec != nil {
			add(image.KeyOption, spec.Values)
		}
	}

	add(runOptionPrefix, own)
	return options
}

// defaultTarget returns the keys of the target.properties file that a component has or inherits.
func defaultTarget(files fs.FS, r *load.Result, component string) map[string]string {
	const file = "target.properties"

	keys := map[string]string{}
	for _, owner := range r.App.Graph.Supers(r.App.Graph.Component(component)) {
		if !slices.Contains(r.Resources[owner.Name], file) {
			continue
		}

		text, _, _ := textfile.Read(files, r.RecipePath(owner.Name, file)) // roboconf check reports such an error
		for _, e := range properties.Parse(text).Entries {
			keys[e.Key] = e.Value
		}

		break
	}

	return keys
}

// cpuOptions are the normalised names of the container options that cpuLimit reads.
var cpuOptions = []string{"nanocpus", "cpuquota", "cpuperiod", "cpusetcpus"}

// IsCPULimit reports whether a key of a recipe or a machine sets a CPU limit.
func IsCPULimit(key string) bool {
	name, isOption := strings.CutPrefix(key, runOptionPrefix)
	if !isOption {
		name, isOption = strings.CutPrefix(key, image.KeyOption)
	}

	return isOption && slices.Contains(cpuOptions, targetkeys.OptionName(name))
}

// cpuLimit returns the number of cores that the options of a container allow, or 0 if there is no limit.
func cpuLimit(options map[string]string) float64 {
	const defaultPeriod = 100_000 // in microseconds, as for docker run

	period := cmp.Or(positiveNumber(options["cpuperiod"]), defaultPeriod)
	limits := []float64{
		positiveNumber(options["nanocpus"]) / 1e9,
		positiveNumber(options["cpuquota"]) / period,
		countCPUs(options["cpusetcpus"]),
	}

	limits = slices.DeleteFunc(limits, func(cores float64) bool { return cores == 0 })
	if len(limits) == 0 {
		return 0
	}

	return slices.Min(limits)
}

// positiveNumber returns the number in a text, or 0 if the text is not a plausible positive number.
func positiveNumber(text string) float64 {
	n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if isPlausible := err == nil && n > 0 && n < 1e15; !isPlausible {
		return 0
	}

	return n
}

// countCPUs returns the number of CPUs in a list such as "0-2,5", or 0 if the list is invalid.
func countCPUs(list string) (count float64) {
	for _, item := range targetkeys.Items(list) {
		from, to, _ := strings.Cut(item, "-")
		first, firstErr := strconv.ParseUint(from, 10, 16)
		last, lastErr := strconv.ParseUint(cmp.Or(to, from), 10, 16)
		if firstErr != nil || lastErr != nil || last < first {
			return 0
		}

		count += float64(last - first + 1)
	}

	return count
}

// These patterns match the sizes whose name gives their number of cores. They leave out the burstable families, t of
// EC2 and B of Azure, which cannot use their cores for long.
var (
	ec2Size   = regexp.MustCompile(`^[cmr]\d[a-z]*\.(?:large|(\d*)xlarge)$`)
	azureSize = regexp.MustCompile(`^Standard_(?:[DE](\d+)[a-z]*_v[3-9]|F(\d+)[a-z]*(?:_v\d)?)$`)
)

// machineSize returns the number of cores of the virtual machines of a target, or 0 if its keys do not tell.
func machineSize(keys map[string]string) float64 {
	if match := ec2Size.FindStringSubmatch(keys["ec2.instance.type"]); match != nil {
		if strings.HasSuffix(match[0], ".large") {
			return 2
		}

		return 4 * cmp.Or(positiveNumber(match[1]), 1)
	}

	if match := azureSize.FindStringSubmatch(keys["azure.vm.size"]); match != nil {
		return positiveNumber(match[1] + match[2])
	}

	return positiveNumber(keys["vmware.cpus"])
}

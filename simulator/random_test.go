package simulator

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

// sketch is a random application in the form of its files.
type sketch struct {
	graph, instances string
	paths            []string // of its instances
	machines, roots  []string
	software         []string // components
	services         []string // those of them that are services
}

// recipes returns the files that make components services.
func (s *sketch) recipes() (files []txtar.File) {
	for _, component := range s.services {
		files = append(files, txtar.File{
			Name: "graph/" + component + "/recipe.properties",
			Data: []byte("run = serve\n"),
		})
	}
	return files
}

// drawServices makes most components services in every other sketch.
func (s *sketch) drawServices(r *rng) {
	if r.happens(0.5) {
		s.services = slices.DeleteFunc(slices.Clone(s.software), func(string) bool { return r.happens(0.3) })
	}
}

// types are the components of a sketch: instances of kinds[i] can run on those in hosts[i].
type types struct {
	names   []string
	hosts   [][]int
	machine []bool
}

// draw returns a random application: machines, possibly nested, and software on them and on other software. Imports
// have any direction, are mandatory or optional, and refer to components or facets. Dependencies by mandatory imports
// and by hosts may be cyclic.
func draw(r *rng) *sketch {
	k := types{names: []string{"VM"}, hosts: [][]int{nil}, machine: []bool{true}}
	if r.happens(0.2) {
		k.add("Box", true)
		k.hosts[0] = append(k.hosts[0], 1)
	}

	s := &sketch{}
	first := len(k.names)
	for n := 2 + r.intN(5); n > 0; n-- {
		name := string(rune('A' + len(k.names)))
		s.software = append(s.software, name)
		k.add(name, false)

		at := len(k.names) - 1
		k.hosts[0] = append(k.hosts[0], at)
		if first == 2 {
			k.hosts[1] = append(k.hosts[1], at)
		}

		for host := first; host < at; host++ {
			if r.happens(0.35) {
				k.hosts[host] = append(k.hosts[host], at)
			}
		}
	}

	s.graph = k.text(r, s.software)
	var b strings.Builder
	for n := 1 + r.intN(4); n > 0; n-- {
		k.instance(&b, r, s, 0, "", fmt.Sprintf("m%d", n), 0)
	}

	s.instances = b.String()
	return s
}

func (k *types) add(name string, machine bool) {
	k.names = append(k.names, name)
	k.hosts = append(k.hosts, nil)
	k.machine = append(k.machine, machine)
}

// text returns the graph file.
func (k *types) text(r *rng, software []string) string {
	var b strings.Builder
	b.WriteString("facet shared {\n\texports: common = 1;\n}\n")

	faceted := make([]bool, len(k.names))
	for i := range faceted {
		faceted[i] = !k.machine[i] && r.happens(0.25)
	}

	for i, name := range k.names {
		installer := "script"
		if k.machine[i] {
			installer = "target"
		}

		fmt.Fprintf(&b, "%s {\n\tinstaller: %s;\n", name, installer)

		if faceted[i] {
			b.WriteString("\tfacets: shared;\n")
		}

		if children := k.children(i); len(children) > 0 {
			fmt.Fprintf(&b, "\tchildren: %s;\n", strings.Join(children, ", "))
		}

		if exports := exported(r); exports != "" && (!k.machine[i] || r.happens(0.3)) {
			fmt.Fprintf(&b, "\texports: %s;\n", exports)
		}

		if imports := k.imported(r, i, software); len(imports) > 0 {
			fmt.Fprintf(&b, "\timports: %s;\n", strings.Join(imports, ", "))
		}

		b.WriteString("}\n")
	}

	return b.String()
}

func (k *types) children(i int) []string {
	var names []string
	for _, h := range k.hosts[i] {
		names = append(names, k.names[h])
	}
	return names
}

func exported(r *rng) string {
	return [...]string{"", "ip", "port = 80", "ip, port = 8080", "ip, port = 1, path = \"/x y\""}[r.intN(5)]
}

// imported returns random imports with wildcards. Some of them have no exporter.
func (k *types) imported(r *rng, i int, software []string) []string {
	if k.machine[i] {
		return nil
	}

	var names []string
	for _, from := range append(slices.Clone(software), "shared", "VM") {
		self := from == k.names[i]
		rate := 0.22
		if from == "VM" {
			rate = 0.05
		}

		switch {
		case !r.happens(rate):
		case self || r.happens(0.35):
			names = append(names, from+".* (optional)")
		default:
			names = append(names, from+".*")
		}
	}

	return names
}

// instance writes an instance and its children.
func (k *types) instance(b *strings.Builder, r *rng, s *sketch, component int, above, name string, depth int) {
	path := above + "/" + name
	s.paths = append(s.paths, path)

	if k.machine[component] {
		s.machines = append(s.machines, path)
	}
	if depth == 0 {
		s.roots = append(s.roots, path)
	}

	indent := strings.Repeat("\t", depth)
	fmt.Fprintf(b, "%sinstance of %s {\n%s\tname: %s;\n", indent, k.names[component], indent, name)

	if hosts := k.hosts[component]; len(hosts) > 0 && depth < 4 {
		for n := r.intN(4 - depth); n > 0; n-- {
			child := hosts[r.intN(len(hosts))]
			k.instance(b, r, s, child, path, fmt.Sprintf("%s%d", strings.ToLower(k.names[child]), n), depth+1)
		}
	}

	fmt.Fprintf(b, "%s}\n", indent)
}

// plot returns random steps for a sketch. If chaos is set, machines may crash and recipes may fail.
func plot(r *rng, s *sketch, chaos bool) []scenario.Step {
	var steps []scenario.Step
	if r.happens(0.9) {
		steps = append(steps, scenario.Do{Op: manager.DeployAndStart{}})
	}

	p := &plotter{rng: r, sketch: s, paths: slices.Clone(s.paths), roots: slices.Clone(s.roots)}
	for n := 1 + r.intN(12); n > 0; n-- {
		switch {
		case r.happens(0.45):
			steps = append(steps, scenario.Run{For: p.pause()})
		case r.happens(0.5):
			steps = append(steps, scenario.Do{Op: p.op()})
		case chaos:
			steps = append(steps, scenario.Break{Fault: p.fault()})
		default:
			steps = append(steps, scenario.Break{Fault: p.linkFault(p.of(s.machines))})
		}
	}

	return steps
}

type plotter struct {
	*rng
	*sketch
	paths, roots []string
	made         int
}

func (p *plotter) of(list []string) string {
	if len(list) == 0 {
		return "/nobody"
	}
	return list[p.intN(len(list))]
}

// pause returns a random pause: from the time between two messages to the time until everything is settled.
func (p *plotter) pause() time.Duration {
	longest := [...]time.Duration{20 * time.Millisecond, time.Second, 10 * time.Second, time.Minute}[p.intN(4)]
	return max(p.durationBetween(0, longest), timeResolution)
}

func (p *plotter) op() manager.Op {
	path := p.of(p.paths)
	switch p.intN(14) {
	case 0, 1, 2:
		return manager.Request{Path: path, State: lifecycle.DeployedStarted}
	case 3, 4, 5:
		return manager.Request{Path: path, State: lifecycle.DeployedStopped}
	case 6, 7:
		return manager.Request{Path: path, State: lifecycle.NotDeployed}
	case 8:
		return manager.DeployAndStart{Path: path}
	case 9:
		return manager.StopAll{Path: path}
	case 10:
		return manager.Remove{Path: path, Deferred: p.happens(0.7)}
	case 11:
		return p.replicate()
	case 12:
		return p.insert()
	}

	return manager.Resync{}
}

func (p *plotter) replicate() manager.Op {
	p.made++
	root := p.of(p.sketch.roots)
	name := fmt.Sprintf("r%d", 1+p.made%2) // names are reused
	for _, path := range p.sketch.paths {
		if path == root || strings.HasPrefix(path, root+"/") {
			p.paths = append(p.paths, "/"+name+path[len(root):])
		}
	}

	return manager.Replicate{Path: root, Name: name}
}

func (p *plotter) insert() manager.Op {
	parent := p.of(p.paths)
	name := fmt.Sprintf("n%d", p.intN(2))
	p.paths = append(p.paths, parent+"/"+name)
	return manager.Add{Parent: parent, Instance: &model.Instance{Name: name, Component: p.of(p.software)}}
}

func (p *plotter) fault() fault.Fault {
	m := p.of(p.machines)

	if len(p.services) > 0 && p.happens(0.3) {
		return fault.Crash{Machine: p.of(p.paths)}
	}

	switch p.intN(15) {
	case 13, 14:
		return p.lostDisk(m)
	case 12:
		return fault.Pause{Machine: m}
	case 0:
		return fault.Stop{Machine: m}
	case 1, 2:
		return fault.Kill{Machine: m}
	case 3, 4:
		return fault.Crash{Machine: m}
	case 5:
		return fault.Destroy{Machine: m}
	case 6, 7:
		return fault.Heal{Machine: m}
	case 8:
		return fault.Fail{Path: p.of(p.paths), Op: lifecycle.Operation(p.intN(6)), Times: 1 + p.intN(2)}
	case 9:
		return fault.Slow{Path: p.of(p.paths), Factor: float64(2 + p.intN(20))}
	}

	return p.linkFault(m)
}

func (p *plotter) lostDisk(m string) fault.Fault {
	return [...]fault.Fault{fault.Evict{Machine: m}, fault.Wipe{Machine: m}, fault.Split{Machine: m}}[p.intN(3)]
}

func (p *plotter) linkFault(m string) fault.Fault {
	switch p.intN(13) {
	case 10:
		return fault.StopBroker{}
	case 11:
		return fault.StartBroker{}
	case 12:
		return fault.RestartBroker{Away: p.pause()}
	case 7:
		return fault.Limit{Machine: m, Rate: 500 + p.intN(100_000)}
	case 8:
		return fault.Reset{Machine: m}
	case 9:
		return fault.Reset{}
	case 0:
		return fault.Drop{Machine: m, Rate: float64(1+p.intN(9)) / 10}
	case 1:
		return fault.Delay{Machine: m, By: p.durationBetween(time.Millisecond, 8*time.Second)}
	case 2, 3:
		return fault.Duplicate{Machine: m, Rate: float64(1+p.intN(10)) / 10}
	case 4:
		return fault.Partition{Machine: m}
	case 5:
		return fault.Partition{}
	}

	if p.happens(0.5) {
		return fault.Heal{}
	}

	return fault.Heal{Machine: m}
}

package check

import (
	"math"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// checkTargetDatum warns of an invalid value for a target key in the data of the instance at index k.
func (s *checker) checkTargetDatum(k int, key string, at source.Place) []diag.Problem {
	data := s.instances[k].Data
	other := model.DockerName(key)
	invalid := config.CheckDatum(key, data[key])
	if other == model.DockerPorts { // checkSavedData reports each invalid port.
		invalid = nil
	}

	if _, twice := data[other]; twice && other != key {
		invalid = &properties.Invalid{Reason: targetkeys.NamedTwice("data." + other)}
	}

	if invalid == nil {
		return nil
	}

	p := problemOnInstance(diag.XPropertyValue, s.instancePath(k), s.instances[k].Instance, detail(diag.KindName, key))
	p.Place = at
	p.Reason = invalid.Reason
	properties.Soften(&p)

	return []diag.Problem{p}
}

// checkSavedData reports saved states and data of instances, because they are lost when an application is created
// (MOD-160), and only the first of several replicas has them (MOD-101). It also checks the ports in such data, as it is
// done for targets.
func checkSavedData(s *checker) (found []diag.Problem) {
	for k := range s.instances {
		l := &s.instances[k]
		if l.State == "" && !s.hasData(l) {
			continue
		}

		for name, at := range s.instanceProperties(l.Instance) {
			private := syntax.IsData(name)
			if !private && name != "instance-data" && name != "instance-state" {
				continue
			}

			if key := strings.TrimPrefix(name, "data."); private && model.DockerName(key) == model.DockerPorts {
				for _, problem := range invalidPortItems(l.Data[key]) {
					p := problemOnInstance(diag.XPublishedPort, s.instancePath(k),
						l.Instance, detail(diag.KindValue, problem))
					p.Place = at
					found = append(found, p)
				}
			}

			if private {
				found = append(found, s.checkTargetDatum(k, name[len("data."):], at)...)
			}

			if l.countOwner != nil {
				p := problemOnInstance(diag.XDataNotReplicated,
					s.instancePath(k), l.Instance, detail(diag.KindName, name))
				p.Place = at
				p.Related = relatedPlace(l.countOwner.Place(l.countOwner.CountSpan), diag.Say("copied by this count"))
				found = append(found, p)
			}

			if !private && !s.result.Recipe {
				p := problemOnInstance(diag.XStateInTemplate,
					s.instancePath(k), l.Instance, detail(diag.KindName, name))
				p.Place = at
				p.Fixes = s.removeLineFix(diag.Say("Remove the line"), at)
				found = append(found, p)
			}
		}
	}

	return found
}

// hasData reports whether the instance has data besides the data that the loader adds (MOD-105).
func (s *checker) hasData(l *instanceNode) bool {
	if l.parent < 0 && len(l.Data) == 1 {
		_, named := l.Data["application.name"]
		return !named
	}
	return len(l.Data) > 0
}

// instanceProperties yields the name and place of each property of an instance, as written in its file.
func (s *checker) instanceProperties(i *model.Instance) func(yield func(string, source.Place) bool) {
	return func(yield func(string, source.Place) bool) {
		f := s.result.Files[i.File]
		if f == nil || f.Tree == nil {
			return
		}

		base, chunk := f.Tree.ChunkAt(i.Base)
		if chunk == nil || base != i.Base {
			return
		}

		node, found := findBlockByHeader(chunk.Item(), i.Header)
		if !found {
			return
		}

		for child := range node.Children() {
			if child.Kind() != syntax.Property {
				continue
			}

			whole := source.Span{Start: child.Name().Start, End: child.Head().End}
			if !yield(syntax.Clean(child.Name().Of(chunk.Text())), i.Place(whole)) {
				return
			}
		}
	}
}

// findBlockByHeader returns the block that has the given header, which is either n or a block nested in n.
func findBlockByHeader(n syntax.Node, header source.Span) (syntax.Node, bool) {
	if n.Opens() && n.Head() == header {
		return n, true
	}

	for child := range n.Children() {
		if child.Opens() && child.Span().Contains(header.Start) {
			if found, ok := findBlockByHeader(child, header); ok {
				return found, true
			}
		}
	}

	return syntax.Node{}, false
}

// checkInstanceLimit reports counts that create too many instances. The finding is placed on the count that exceeds the
// limit. It is severe if the loader has left out replicas, because the deployment would differ from the files.
func checkInstanceLimit(s *checker) (found []diag.Problem) {
	limit := s.settings.MaxInstances
	if limit == 0 {
		limit = DefaultMaxInstances
	}

	maximum := s.result.MaxInstances() // The loader creates no replicas above this number.
	limit = min(limit, maximum)

	times := make([]int, len(s.instances)) // This is the number of replicas of each instance.
	total := 0
	for k := range s.instances {
		l := &s.instances[k]
		times[k] = max(1, l.Count)
		if l.parent >= 0 {
			times[k] = saturatingMultiply(times[k], times[l.parent])
		}

		total = min(total+times[k], math.MaxInt32)
		cut := total > maximum
		if l.countOwner == nil || (!cut && (total <= limit || found != nil)) {
			continue
		}

		if cut {
			limit = maximum
		}

		p := problemOnInstance(diag.XCountExplosion, s.instancePath(k), l.countOwner,
			detail(diag.KindValue, strconv.Itoa(total)), detail(diag.KindExpected, strconv.Itoa(limit)))
		p.Place = l.countOwner.Place(l.countOwner.CountSpan)
		found = []diag.Problem{p}

		if cut {
			found[0].Set = diag.SetTo(diag.Severe)
			break
		}
	}

	return found
}

// saturatingMultiply returns the product of a and b, capped so that it does not overflow.
func saturatingMultiply(a, b int) int {
	if a > math.MaxInt32/b {
		return math.MaxInt32
	}
	return a * b
}

// machinePort identifies a port of a machine that an instance assigns to a random port variable.
type machinePort struct {
	// machine is the index of the machine in checker.instances.
	machine int
	port    string
}

// checkPortConflict reports instances that set the same port on one machine, because the platform would change one of
// the ports (MOD-122).
func (s *checker) checkPortConflict(taken map[machinePort]portAssignment, k int, o *model.Override) []diag.Problem {
	l := &s.instances[k]
	key := machinePort{s.machineIndex(k), strings.TrimLeft(strings.TrimSpace(o.Value), "0+")}
	at := l.Place(o.ValueSpan)
	first, again := taken[key]
	if !again {
		taken[key] = portAssignment{k, at}
		if !s.isReplicatedOn(k, key.machine) {
			return nil
		}
		first.at = l.countOwner.Place(l.countOwner.CountSpan) // Each replica has the same port.
	} else if first.instance == k {
		return nil // These are two names of the same variable.
	}

	p := problemOnInstance(diag.XPortConflict, s.instancePath(k), l.Instance, detail(diag.KindValue, o.Value))
	p.Place = at
	p.Related = relatedPlace(first.at, diag.Say("first set here"))

	return []diag.Problem{p}
}

// portAssignment records which instance has set a port, and where.
type portAssignment struct {
	instance int
	at       source.Place
}

// machineIndex returns the index of the machine that hosts the instance at index k (MOD-92).
func (s *checker) machineIndex(k int) int {
	for {
		l := &s.instances[k]
		if l.parent < 0 || (l.component != nil && s.graph.IsMachine(l.component)) {
			return k
		}
		k = l.parent
	}
}

// isReplicatedOn reports whether a count creates several replicas of an instance on one machine.
func (s *checker) isReplicatedOn(k, machine int) bool {
	for ; k != machine; k = s.instances[k].parent {
		if s.instances[k].Count >= 2 {
			return true
		}
	}
	return false
}

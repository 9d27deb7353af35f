package weak

import (
	"encoding/json"
	"path"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
)

// Losses returns all processes and machines that can be lost, without outcomes. Equal machines are represented by a
// single loss.
func (s *Subject) Losses() (list []Loss) {
	type likeness struct {
		kind           Kind
		parent, inside string
		declared       string
		hosting        hosting
		role           Role
	}

	first := map[likeness]int{}
	titles := map[i18n.Text]bool{}
	for at, i := range model.Walk(s.App.Instances) {
		if !s.isMachine(i) {
			continue
		}

		declared, _ := json.Marshal([]any{i.Component, i.Data, i.Overrides, i.Children}) // plain values
		for _, l := range append(s.processLosses(at), Loss{Kind: Machine, Path: at, Name: at}) {
			if role, service := s.roleAt(l.Path); role != "" {
				l.Role = role
				l.Name = service
			}

			like := likeness{l.Kind, model.Parent(at), l.Path[len(at):], string(declared), s.hosting[at], l.Role}
			if k, known := first[like]; known {
				list[k].Alike = append(list[k].Alike, l.Path)
				continue
			}

			if title := l.Title(); titles[title] {
				l.Name = l.Path
			} else {
				titles[title] = true
			}

			first[like] = len(list)
			list = append(list, l)
		}
	}

	if list != nil {
		list = append(list, s.hostLosses()...)
	}

	for k, l := range list {
		list[k].Services = []string{}
		for _, service := range s.Services.Services {
			if slices.ContainsFunc(service.Copies, l.affects) {
				list[k].Services = append(list[k].Services, service.Name)
			}
		}

		list[k].Clusters = s.sharedClusters(list[k])
	}

	return list
}

// processLosses returns the losses of the programs on a machine.
func (s *Subject) processLosses(machine string) (list []Loss) {
	g := s.App.Graph
	for _, service := range s.Services.Services {
		for _, c := range service.Copies {
			if c.Machine != machine || !services.Callable(g, model.Find(s.App.Instances, c.Path)) {
				continue
			}

			watched := slices.DeleteFunc(append([]string{c.Path}, c.Parts...), func(at string) bool {
				i := model.Find(s.App.Instances, at)
				return !services.Callable(g, i) || !g.Policy(i.Component).Service()
			})

			for _, at := range watched {
				l := Loss{Kind: Process, Path: at, Name: service.Name}
				if len(watched) > 1 && at != c.Path {
					l.Name += "/" + path.Base(at)
				}
				list = append(list, l)
			}

			if len(watched) == 0 && service.Host == "" {
				list = append(list, Loss{Kind: Process, Path: c.Path, Name: service.Name, Unwatched: true})
			}
		}
	}

	return list
}

// isBackend reports whether a load balancer that retries depends on a service.
func (s *Subject) isBackend(service string) bool {
	return slices.ContainsFunc(s.Services.Dependencies, func(d services.Dependency) bool {
		return d.To == service && slices.Contains(s.balancers, s.Services.Named(d.From).Component)
	})
}

// CanBeBalanced reports whether a service is behind a load balancer, or is an entry point that could be put behind one.
func (s *Subject) CanBeBalanced(service *services.Service) bool {
	return s.isBackend(service.Name) || (service.Entry && !slices.Contains(s.balancers, service.Component))
}

// faultTargets returns the paths of the instances into which a fault is injected to cause a loss.
func (s *Subject) faultTargets(l Loss) (paths []string) {
	if l.Kind == Server {
		for _, root := range s.App.Instances {
			paths = append(paths, "/"+root.Name)
		}
	} else if l.Kind == Host {
		paths = l.Machines
	} else if !l.Unwatched {
		paths = append(paths, l.Path)
	}

	return paths
}

// Restarts reports whether an agent restarts the lost process.
func (s *Subject) Restarts(l Loss) bool {
	return !l.Unwatched && s.App.Graph.Policy(model.Find(s.App.Instances, l.Path).Component).Retries > 0
}

// guessesOf returns the assumptions behind the result of a loss.
func (s *Subject) guessesOf(l Loss, entries []string) (list []Guess) {
	inFront := func(name string) bool { return slices.Contains(entries, name) || s.isBackend(name) }
	runs := func(name string) bool { return !s.Services.Named(name).Job }
	switch {
	case l.Visitors == Unknown:
		list = append(list, GuessCallers)
	case slices.ContainsFunc(l.Services, inFront):
	case slices.ContainsFunc(l.Services, s.isGuessedCallee):
		list = append(list, GuessHost)
	case l.Noticed():
		list = append(list, GuessNeeded)
	case l.Visitors == Unnoticed && s.clustersOf(l) != nil: // the other members serve
	case l.Visitors == Unnoticed && slices.ContainsFunc(l.Services, runs):
		list = append(list, GuessUnneeded)
	}

	if slices.ContainsFunc(l.Data, func(d Data) bool { return d.Guessed && d.Fate == SinceSave }) {
		list = append(list, GuessUnsaved)
	}
	if l.Kind != Process && slices.ContainsFunc(l.Data, func(d Data) bool { return d.Guessed && d.Fate != SinceSave }) {
		list = append(list, GuessData)
	}
	if l.Loses(Replicated) {
		list = append(list, GuessReplicas)
	}
	if s.isPlacementGuessed(l) {
		list = append(list, GuessPlacement)
	}

	return list
}

// publishesPorts reports whether the files publish a port, and so say where requests enter.
func (s *Subject) publishesPorts() bool {
	for _, i := range model.Walk(s.App.Instances) {
		if model.WithDockerNames(i.Data)[model.DockerPorts]+s.App.Traits[i.Component].Ports != "" {
			return true
		}
	}
	return false
}

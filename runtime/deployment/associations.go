package deployment

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/platform"
)

// CheckTarget returns an error unless the platform would create machines exactly as a target specifies. A target with
// the test handler in-memory is accepted, because the machines of a lab substitute for its machines.
func (s *Running) CheckTarget(t manager.Target) error {
	if s.Environment != "" {
		return i18n.Errorf("use the target %s: the file of the environment %s has the targets of all its machines",
			t.ID, s.Environment)
	}

	own := s.provider.Handler().Describe().Handler
	if handler := platform.HandlerOf(t.Properties); handler != own && handler != managerd.InMemory {
		return i18n.Errorf("use the target %s: it has the handler %s, and this deployment makes all its machines "+
			"with the handler %s, also without an association", t.ID, t.Properties["handler"], own)
	}

	used := s.provider.Properties(manager.Machine{Properties: t.Properties}, s.opt.Agent)
	for _, key := range slices.Sorted(maps.Keys(t.Properties)) {
		describes := slices.Contains([]string{"id", "name", "description", "handler"}, key)
		if !describes && used[model.DockerName(key)] != t.Properties[key] {
			return i18n.Errorf("use the target %s: in this deployment, a target cannot set %s", t.ID, key)
		}
	}

	return nil
}

// Associate sets the target of an element, see manager.Associate and CheckTarget. Machines that are left without a
// target get the target of the deployment.
func (s *Running) Associate(ctx context.Context, element, target string) error {
	if err := s.Do(ctx, manager.Associate{Element: element, Target: target}); err != nil {
		return err
	}
	return s.assignDefaultTargets(ctx, func(t manager.Target) bool { return element == "" && IsOwnTarget(t.ID) })
}

// IsOwnTarget reports whether an id is reserved for the targets that a deployment defines for its machines.
func IsOwnTarget(id string) bool { return strings.HasPrefix(id, ownTargetPrefix) }

const ownTargetPrefix = "here-"

// assignDefaultTargets gives a target to each machine component that has none, or whose target is selected by replace.
// It uses the default target of the application, or else the target of the deployment.
func (s *Running) assignDefaultTargets(ctx context.Context, replace func(manager.Target) bool) error {
	ops, err := managerd.Query(ctx, s.manager, func(m *manager.Manager) (ops []manager.Associate) {
		g := m.Graph(s.Name)
		all := m.Targets()
		chosen := map[string]manager.Target{}

		if g == nil {
			return nil
		}

		for _, a := range m.Associations(s.Name) {
			if at := slices.IndexFunc(all, func(t manager.Target) bool { return t.ID == a.Target }); at >= 0 {
				chosen[a.Element] = all[at]
			}
		}

		for _, c := range g.Components() {
			op := manager.Associate{Element: "@" + c.Name}
			if chosen[""].ID == "" {
				op.Target = s.targetID(c.Name)
			}

			if t, ok := chosen[op.Element]; g.IsMachine(c) && t.ID != op.Target && (!ok || replace(t)) {
				ops = append(ops, op)
			}
		}

		return ops
	})

	for _, op := range ops {
		err = errors.Join(err, s.Do(ctx, op))
	}

	return err
}

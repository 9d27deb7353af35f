package cluster

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// Review checks for a plan whether the cluster can run all new machines together. It returns the lines of the plan, and
// the reasons why machines would be refused.
func (p *provider) Review(ctx context.Context, q platform.Review) (lines []planline.Line, blockers []i18n.Text) {
	var specs []target.Spec
	var installing, pushed, volatile, unused, closed []string

	permanent := withoutTemporaryReplicas(q)
	blockers = p.refusals(permanent)
	if blockers != nil { // the engine would only report their consequences
		return nil, blockers
	}

	for m := range platform.ModelMachines(q.Template) {
		st := q.Status(m.Path)
		if st.MachineID != "" && !slices.Contains(q.Replaced, m.Path) {
			continue
		}

		if strings.Count(m.Path, "/") > 1 {
			blockers = append(blockers,
				i18n.Textf("%s is a machine inside another one, which a cluster cannot run", m.Path))
			continue
		}

		m.SurgeOf = q.Surge[m.Path]
		properties, described, err := p.plannedProperties(permanent, m)
		if err != nil { // the user is asked for secrets after the plan
			return []planline.Line{planline.Notef("warning: the cluster is not checked: %s", err)}, blockers
		}

		key := target.Key{Domain: p.Domain, App: q.App, Scope: m.Path, Gen: st.Gen + 1}
		if described[model.DockerSuccessor] != "" { // It becomes the next machine of its original.
			key.Gen = q.Status(m.SurgeOf).Gen + 1
		}

		specs = append(specs, target.Spec{
			Key:        key,
			ID:         st.MachineID,
			Origin:     p.Origin,
			Component:  m.Component,
			Properties: properties,
			SurgeOf:    m.SurgeOf,
		})

		if name, _ := pushedImage(target.For(p.Target, m.Path, m.Component), described); name != "" {
			pushed = append(pushed, name)
		} else if properties[target.PackagesKey]+platform.ModelKeys(described)[model.DockerPackages] != "" {
			installing = append(installing, m.Path)
		}

		closed = append(closed, closedPorts(m.Path, properties, described)...)

		if len(targetkeys.VolumesOf(properties)) == 0 && m.SurgeOf == "" {
			volatile = append(volatile, m.Path)
		}
		if !runsImage(described) {
			unused = append(unused, unusedOptions(described)...)
		}
	}

	if len(specs) == 0 {
		return nil, blockers
	}

	if err := p.CheckAgent(ctx, ""); err != nil {
		blockers = append(blockers, i18n.FromError(err))
	}

	lines, refused := p.reviewWithEngine(ctx, specs)

	notes := slices.Concat(
		warnAbout("not published, because engine.ports of the target lacks them: %s", closed),
		warnAbout("no volume, so all files are lost when the cluster moves them: %s; machine.volumes keeps folders",
			volatile),
		warnAbout("packages that the image lacks are installed again after each move: %s", installing),
		warnAbout("the registry must have %s; roboconf image push sends it", imagesToPushManually(q, pushed)),
		warnAbout("a cluster does not use %s", slices.Compact(slices.Sorted(slices.Values(unused)))),
	)

	return append(lines, planline.Notes(notes)...), append(blockers, refused...)
}

// plannedProperties returns the properties that a machine of a template would get, and those that the model gives it.
// Variables are missing, because the user may not have allowed their references yet.
func (p *provider) plannedProperties(
	t *template.Template, m manager.Machine,
) (properties, described map[string]string, err error) {
	described = p.SharedProperties(platform.ModelProperties(t.App.Graph, t.Targets, m.Component))
	maps.Copy(described, m.Properties)
	m.Properties = described

	if len(t.Images) > 0 {
		described[modelPeers] = ""
		platform.AddVolumeUsers(described, t)
	}

	properties = p.Properties(m, nil)
	maps.DeleteFunc(properties, func(key, _ string) bool { return strings.HasPrefix(key, cluster.VariablePrefix) })
	properties, err = p.Secrets.Resolve(properties)

	return properties, described, err
}

// withoutTemporaryReplicas returns the template of a review with only the machines that stay.
func withoutTemporaryReplicas(q platform.Review) *template.Template {
	isTemporary := func(i *model.Instance) bool { return q.Surge["/"+i.Name] != "" }

	app := *q.Template.App
	app.Instances = slices.DeleteFunc(slices.Clone(app.Instances), isTemporary)

	permanent := *q.Template
	permanent.App = &app

	return &permanent
}

// imagesToPushManually returns the images of machines that "roboconf push" does not send to the registry. If the push
// needs a container engine anyway, it sends all of them.
func imagesToPushManually(q platform.Review, images []string) []string {
	if len(q.Template.UsedImages()) > 0 {
		return nil
	}
	return slices.Compact(slices.Sorted(slices.Values(images)))
}

// reviewWithEngine asks the engine to review the new machines, and returns its lines and blockers.
func (p *provider) reviewWithEngine(
	ctx context.Context, specs []target.Spec,
) (lines []planline.Line, blockers []i18n.Text) {
	r, err := p.engine.Review(ctx, specs)
	if err != nil {
		r.Blockers = append(r.Blockers, i18n.FromError(err))
	}
	if r.Installs != "" {
		lines = append(lines, planline.Additionf("%s", r.Installs))
	}

	return append(lines, planline.Notes(r.Notes)...), r.Blockers
}

// unusedOptions returns the options of containers in a model that have no effect in a cluster.
func unusedOptions(properties map[string]string) (keys []string) {
	for key := range properties {
		if strings.HasPrefix(key, modelOptions) && key != modelMemory {
			keys = append(keys, key)
		}
	}
	return keys
}

// warnAbout returns one warning with names inserted into format, or nil if there are no names.
func warnAbout(format i18n.Text, names []string) []i18n.Text {
	if len(names) == 0 {
		return nil
	}
	return []i18n.Text{i18n.Textf("warning: %s", i18n.Textf(format, api.Few(names)))}
}

package deployment

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// machineVolumes are the volumes of one machine.
type machineVolumes struct {
	spec target.Spec
	target.VolumePlan
	exists   bool                 // The machine exists and is set up, so the user knows its volumes.
	restored map[string]time.Time // see offsite.Data.RestoredVolumes
}

// planVolumes adds notes to c about where the data of each volume come from: whether it is new, which volumes a user
// might expect in its place, and who else writes to it. It adds a blocker if the plan would start a second writer.
func (p *planner) planVolumes(ctx context.Context, c *Plan) {
	machines, notes := p.findVolumes(ctx, c.deployedFiles, c.Before)
	if p.Platform().Containers { // A temporary replica of a container has no volumes of its own.
		machines = slices.DeleteFunc(machines, func(m machineVolumes) bool {
			return c.Diff.Surge[m.spec.Key.Scope] != ""
		})
	}
	c.volumeCopies = findVolumeCopies(machines)

	inModel := func(path string) bool { return model.Find(c.deployedFiles.App.Instances, path) != nil }
	lines := append(planline.Notes(describeVolumes(machines, inModel)), p.volumeCopyWarnings(c.volumeCopies)...)
	refusals, warnings := checkVolumeWriters(machines, c.Before)
	for _, text := range warnings {
		lines = append(lines, planline.Warningf(text))
	}

	c.Notes = append(c.Notes, planline.Notes(notes)...)
	for _, line := range lines {
		c.Notes = append(c.Notes, line.About(planline.Volume))
	}
	for _, reason := range refusals {
		c.addBlocker(planline.Volume, reason)
	}
}

// findVolumes queries the volumes of the new machines, and of all containers, because a replaced container may get
// other volumes.
func (p *planner) findVolumes(
	ctx context.Context, t *template.Template, app managerd.App,
) (machines []machineVolumes, notes []i18n.Text) {
	keeper := p.capabilities.VolumeKeeper
	for own := range platform.ModelMachines(t) {
		st, _ := app.Status(own.Path)
		m := machineVolumes{exists: st.MachineID != "" && !st.SetupFailed}
		if !m.exists {
			notes = appendNew(notes, p.descriptionNotes(own))
		}
		if keeper == nil || (m.exists && !p.platforms.ForTarget(p.provider.Properties(own, nil)).ModelTarget) {
			continue
		}

		properties, err := p.volumeProperties(t, own)
		m.spec = target.Spec{
			Key:        target.Key{Domain: p.Domain, App: p.Name, Scope: own.Path},
			Origin:     p.machineOrigin(nil),
			Properties: properties,
		}
		if st.SetupFailed {
			m.spec.Key.Gen = st.Gen
		}
		if err == nil {
			m.VolumePlan, err = keeper.Volumes(ctx, m.spec)
		}
		if err != nil {
			notes = append(notes, i18n.Textf("warning: the volumes of %s are not known: %v", own.Path, err))
			continue
		}

		m.Wanted = slices.DeleteFunc(m.Wanted, func(w target.WantedVolume) bool { return w.Transient && m.exists })
		m.restored = p.Data().RestoredVolumes(m.spec.Key.Scope, m.Wanted)
		machines = append(machines, m)
	}

	return machines, notes
}

// checkVolumeWriters returns the reasons why machines must not start, and warnings for the user. Another writer of data
// that the deployment already writes only causes a warning, because a refusal would block fixes to a running site. A
// second replica of the same program is always refused.
func checkVolumeWriters(machines []machineVolumes, app managerd.App) (refusals, warnings []i18n.Text) {
	written := writtenStorage(app)
	refused := map[string]bool{} // One reason is enough for each container.
	for _, m := range machines {
		refusals = appendNew(refusals, m.Refusals)
		warnings = appendNew(warnings, m.Warnings)
		for _, w := range m.Writers {
			isTolerated := written[cmp.Or(w.Source, m.spec.Key.Scope)] && !w.SameProgram
			switch {
			case !w.Harmful || isTolerated:
				warnings = appendNew(warnings, []i18n.Text{w.Text})
			case !refused[w.ID]:
				refused[w.ID] = true
				refusals = appendNew(refusals, []i18n.Text{w.Text})
			}
		}
	}

	return refusals, warnings
}

// writtenStorage returns one set with the machines whose software was not stopped, and the volumes and folders that
// they write to.
func writtenStorage(app managerd.App) map[string]bool {
	written := map[string]bool{}
	for machine, claims := range heldClaims(app) {
		runs := slices.ContainsFunc(app.Statuses, func(st manager.Status) bool {
			isIdle := st.Job || st.State == lifecycle.NotDeployed ||
				(st.State == lifecycle.DeployedStopped && st.Failure == nil)
			return model.Parent(st.Path) == machine && !isIdle
		})
		if !runs {
			continue
		}

		written[machine] = true
		for _, claim := range claims {
			written[claim.Storage] = true
		}
	}

	return written
}

// descriptionNotes says where a new cloud machine or host keeps the volumes of the model, and which properties such a
// machine ignores.
func (p *planner) descriptionNotes(m manager.Machine) (notes []i18n.Text) {
	if !p.Platform().Remote {
		return nil
	}

	properties := p.provider.Properties(m, nil)
	place := p.platforms.ForTarget(properties)
	if place.ModelTarget {
		return nil
	}

	_, unused := platform.Description(m.Properties)
	for _, text := range unused {
		notes = append(notes, i18n.Textf("warning: for %s, %s", m.Path, text))
	}

	_, attaches := target.As[target.VolumeAttacher](p.provider.Handler(), properties)
	for _, v := range targetkeys.VolumesOf(properties) {
		text := i18n.Text("warning: %s of %s is on the disk of the machine, and is lost with it")
		switch {
		case place.Restarts:
			text = "%s of %s is on a volume that outlives the machine, until destroy --volumes removes it"
		case attaches:
			text = "%s of %s is on a volume that outlives the machine, and costs until destroy --volumes removes it"
		case place.HostsStay:
			text = "%s of %s is a folder of its host; it stays there, and the next machine returns to it"
		}

		notes = append(notes, i18n.Textf(text, v.Folder, m.Path))
	}

	return notes
}

// volumeProperties returns the properties with which a handler finds the volumes of a machine. References in the
// properties of a container are not resolved, because they come from the model, which the user may not have trusted
// yet.
func (p *planner) volumeProperties(
	t *template.Template, m manager.Machine,
) (map[string]string, error) {
	// A cluster also keeps the named volumes of an image. An encrypted variable cannot be decrypted before the first
	// push.
	if len(t.Images) > 0 && p.Platform().Restarts {
		described := platform.ModelKeys(platform.ModelProperties(t.App.Graph, t.Targets, m.Component))
		maps.Copy(described, m.Properties)
		maps.DeleteFunc(described, func(key, _ string) bool { return strings.HasPrefix(key, platform.VariablePrefix) })
		platform.AddVolumeUsers(described, t)
		m.Properties = described
	}

	properties := p.provider.Properties(m, nil)
	if !p.platforms.ForTarget(properties).ModelTarget {
		return p.resolveSecrets(properties)
	}

	all := platform.ModelKeys(template.InheritedTarget(t.App.Graph, t.Targets, m.Component).Properties())
	maps.Copy(all, properties)
	return all, nil
}

// describeVolumes returns a line for each volume that is new or goes to a new machine, then a line for each volume that
// the user may expect but that is not used. inModel reports whether the model has an instance.
func describeVolumes(machines []machineVolumes, inModel func(path string) bool) (lines []i18n.Text) {
	told := map[string]bool{} // the volumes that need no further line, by id
	var unused []i18n.Text
	for _, m := range machines {
		for _, w := range m.Wanted {
			if w.Existing != nil {
				told[w.Existing.ID] = true
			}
			if w.Transient || (m.exists && w.Existing != nil) {
				continue
			}

			lines = append(lines, i18n.Textf("volume %s of %s: %s", w.Name, m.spec.Key.Scope, m.describeContent(w)))
			if previous := w.Former; previous != nil && w.Existing != nil && !told[previous.Name] {
				told[previous.Name] = true
				unused = append(unused,
					i18n.Textf("not used for %s: the volume %s, %s", m.spec.Key.Scope, previous.Name, previous.Origin))
			}
		}
	}

	lines = append(lines, unused...)
	for _, m := range machines {
		for _, v := range m.Stored {
			if !m.exists && !told[v.ID] && m.mayBeExpected(v, inModel) {
				told[v.ID] = true
				which := i18n.Textf("[[volume and date]]%s of %s", v.Name, describeVolumeDate(v))
				if v.ID != v.Name {
					which = i18n.Textf("%s (%s)", which, v.ID)
				}
				lines = append(lines,
					i18n.Textf("not used for %s: the volume %s, %s", m.spec.Key.Scope, which, describeVolumeOwner(v)))
			}
		}
	}
	return lines
}

// describeContent says where the data of a volume come from.
func (m machineVolumes) describeContent(w target.WantedVolume) i18n.Text {
	content := i18n.Text("[[volume]]new")
	switch restored := m.restored[w.Name]; {
	case w.Place != "":
		content = w.Place
	case w.Existing != nil && !restored.IsZero():
		content = i18n.Textf("restored from the backup of %s", restored.Format("2006-01-02 15:04:05 MST"))
	case w.Existing != nil:
		content = i18n.Textf("the one of %s", describeVolumeDate(*w.Existing))
	}

	switch {
	case w.Fixed && m.spec.Origin.Environment != "":
		return i18n.Textf("%s; all that name it on this engine share it, and it is neither backed up nor removed",
			content)
	case w.Fixed:
		return i18n.Textf("%s; all that name it share it, and down --volumes leaves it", content)
	}

	return content
}

// mayBeExpected reports whether a user may expect the machine to use a kept volume. That is so if the volume has a
// wanted name, belongs to the same instance in any environment, or belongs to a removed or renamed instance of this
// environment.
func (m machineVolumes) mayBeExpected(v target.Volume, inModel func(path string) bool) bool {
	if !v.Kept {
		return false
	}
	if slices.ContainsFunc(m.Wanted, func(w target.WantedVolume) bool { return w.Name == v.Name }) {
		return true
	}

	path := v.Labels[target.LabelScope]
	renamed := v.Labels[target.LabelEnvironment] == m.spec.Origin.Environment && !inModel(path)
	return v.Labels[target.LabelApp] == m.spec.Key.App && (path == m.spec.Key.Scope || renamed)
}

func describeVolumeDate(v target.Volume) i18n.Text {
	if v.Created.IsZero() {
		return "an unknown date"
	}
	return i18n.Raw(v.Created.Local().Format(time.DateOnly + " 15:04"))
}

func describeVolumeOwner(v target.Volume) i18n.Text {
	if v.Unlabelled() {
		return "which roboconf did not create"
	}
	return i18n.Textf("made for %s of %s in %s", v.Labels[target.LabelScope], v.Labels[target.LabelApp],
		cmp.Or(v.Labels[target.LabelEnvironment], v.Labels[target.LabelDomain]))
}

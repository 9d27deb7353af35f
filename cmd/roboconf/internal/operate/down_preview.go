package operate

import (
	"cmp"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// removalPreview is what down and destroy would remove.
type removalPreview struct {
	Name        string           `json:"name"`
	Environment string           `json:"environment,omitempty"`
	Deployed    bool             `json:"deployed"`
	Services    []previewService `json:"services"`
	// Deleted and Kept divide the volumes of the application.
	Deleted []api.Volume `json:"deletedVolumes"`
	Kept    []api.Volume `json:"keptVolumes"`
}

type previewService struct {
	Name     string `json:"name"`
	Replicas int    `json:"replicas"`
}

// newRemovalPreview returns the preview for a status, which is empty if nothing is deployed, and for all known volumes.
func newRemovalPreview(st api.Status, volumes []api.Volume, deleteVolumes bool) removalPreview {
	p := removalPreview{
		Name: st.Name, Environment: st.Environment,
		Services: []previewService{}, Deleted: []api.Volume{}, Kept: []api.Volume{},
	}

	for _, service := range st.Services() {
		p.Services = append(p.Services, previewService{service.Name, len(service.Replicas)})
	}

	for _, v := range slices.DeleteFunc(slices.Clone(volumes), func(v api.Volume) bool { return !v.Own }) {
		if deleteVolumes && v.Stays == "" {
			p.Deleted = append(p.Deleted, v)
		} else {
			p.Kept = append(p.Kept, v)
		}
	}

	return p
}

// lines returns the preview for people.
func (p removalPreview) lines() []i18n.Text {
	var lines []i18n.Text
	switch {
	case !p.Deployed:
		lines = append(lines, notDeployedText(p.Name, p.Environment))
	case p.Environment == "":
		lines = append(lines, i18n.Textf("This would stop and remove %s:", p.Name))
	default:
		lines = append(lines, i18n.Textf("This would stop %s and remove it from %s:", p.Name, p.Environment))
	}

	for _, service := range p.Services {
		name := i18n.Raw(service.Name)
		if service.Replicas > 1 {
			name = i18n.Textf("%s (%d replicas)", service.Name, service.Replicas)
		}

		lines = append(lines, i18n.Join("", i18n.Raw("  - "), name))
	}

	for _, v := range p.Deleted {
		lines = append(lines, i18n.Textf("The volume %s would be deleted with its data.", v.Name))
	}

	for _, v := range p.Kept {
		lines = append(lines, i18n.Textf("The volume %s would be kept.", v.Name))
	}

	return append(lines, "Dry run: nothing was changed.")
}

// preview prints what the removal of a deployment would do.
func (o downOptions) preview(cmd *cobra.Command, d reach.Deployed) error {
	st, err := d.Status(cmd.Context())
	deployed := err == nil
	if err != nil && !errors.Is(err, api.ErrNoDeployment) {
		return err
	}

	volumes, err := o.volumesOf(cmd, d)
	if err != nil && o.volumes {
		o.streams.Notify("Warning: the volumes could not be listed, and would be deleted too: %v", err)
	}

	p := newRemovalPreview(st, volumes, o.volumes)
	p.Name, p.Environment, p.Deployed = cmp.Or(st.Name, applicationName(d)), d.Environment, deployed

	if o.json {
		return cli.WriteJSON(o.streams.Out, p, "")
	}

	for _, line := range p.lines() {
		o.streams.Cleaned().Print("%s", line)
	}

	return nil
}

// volumesOf returns the volumes at the place of a deployment, whether it runs or not.
func (o downOptions) volumesOf(cmd *cobra.Command, d reach.Deployed) ([]api.Volume, error) {
	files, err := o.host.ConnectFiles(cmd, o.streams, d.Source, d.Environment)
	if err != nil {
		return nil, err
	}

	return client.Get(cmd.Context(), files.Client, api.GetVolumes, api.None{})
}

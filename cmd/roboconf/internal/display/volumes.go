package display

import (
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
)

// ReportKeptVolumes tells the user which volumes a removal has kept, and how to remove the volumes that cost money.
func ReportKeptVolumes(s cli.Streams, selector appdir.Selector, r api.Removal) {
	if r.Environment == "" {
		selector = appdir.Selector{}
	}

	list := strings.TrimSpace(selector.CommandWith("volume list", ""))
	if r.Volumes > len(r.CloudVolumes)+len(r.HostVolumes) {
		s.Notify("its volumes are kept: see %s", list)
	}

	var names []string
	for _, v := range r.CloudVolumes {
		names = append(names, v.Name)
		s.Notify("the volume %s of %s is kept for the next deployment, and costs until it is removed", v.Name, v.Path)
	}

	for _, v := range r.HostVolumes {
		if v.Stays != "" {
			s.Notify("the volume %s of %s stays: %s", v.Name, v.Path, v.Stays)
			continue
		}
		names = append(names, v.Name)
		s.Notify("the volume %s of %s is kept for the next deployment", v.Name, v.Path)
	}

	if names != nil {
		s.Notify("to delete the data permanently: %s", selector.CommandWith("volume remove", shellword.Join(names...)))
	}
	if r.VolumesUnknown != "" {
		s.Notify("warning: could not check for remaining volumes, which may cost money: %s; see %s",
			r.VolumesUnknown, list)
	}
}

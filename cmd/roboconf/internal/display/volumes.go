package display

import (
	"path"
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
		s.Notify("Its volumes are kept. To list them: %s", list)
	}

	var names []string
	for _, v := range r.CloudVolumes {
		names = append(names, v.Name)
		s.Notify("The volume %s of %s is kept for the next deployment, and is billed until you remove it.",
			v.Name, path.Base(v.Path))
	}

	for _, v := range r.HostVolumes {
		if v.Stays != "" {
			s.Notify("The volume %s of %s cannot be removed: %s", v.Name, path.Base(v.Path), v.Stays)
			continue
		}
		names = append(names, v.Name)
		s.Notify("The volume %s of %s is kept for the next deployment.", v.Name, path.Base(v.Path))
	}

	if names != nil {
		s.Notify("To delete the data permanently: %s", selector.CommandWith("volume remove", shellword.Join(names...)))
	}
	if r.VolumesUnknown != "" {
		s.Notify("warning: could not check for remaining volumes, which may cost money: %s; see %s",
			r.VolumesUnknown, list)
	}
}

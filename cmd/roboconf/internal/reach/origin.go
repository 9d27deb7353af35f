package reach

import (
	"os"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/changes/origin"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// withProject returns d with Project set, and wraps the transport of its client with that project. It changes nothing
// if this host does not have the folder of the application.
func (d Deployed) withProject() Deployed {
	root, err := deployment.Root(os.Getenv)
	if err != nil || d.Client == nil || appdir.CheckFolder(d.Source) != nil {
		return d
	}

	model := trust.Folder(d.Source)
	d.Project = &origin.Project{
		Dir:      deployment.ProjectOf(model),
		Model:    model,
		LockFile: template.LockFile,
		Store:    strings.TrimSuffix(deployment.LockPath(root, model, d.Environment), ".json") + ".sources",
	}

	d.Transport = d.Project.Wrap(d.Transport)
	return d
}

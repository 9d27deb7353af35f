package reach

import (
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/platform/cloud/oneserver"
	"github.com/roboconf/workbench/runtime/target"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// CloudServer returns the cloud machine of an environment that runs on one server. It sends no request.
func (h *Host) CloudServer(dir, name string) (oneserver.Server, error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return oneserver.Server{}, err
	}

	owner, err := deployment.OwnerOf(root, dir, name)
	if err != nil {
		return oneserver.Server{}, err
	}

	return oneserver.Server{
		Dir:         dir,
		App:         remote.NameOf(dir),
		Environment: name,
		Keys:        filepath.Join(filepath.Dir(root), "server-keys"),
		Secrets:     owner.Secrets().Value,
		Run:         oneserver.RunOverSSH,
		OwnKeys:     sshtarget.OwnKeys,
		Open: func(handler string) target.Handler {
			cloud, _ := h.NewHandler(handler).(target.Handler)
			return cloud
		},
	}, nil
}

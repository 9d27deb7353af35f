package deployment

import (
	"cmp"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"github.com/roboconf/workbench/runtime/platform"
)

// User returns the user who owns these deployments. Two state folders of one account count as two users, because
// neither knows the deployments of the other.
func (h Host) User() platform.User {
	name := cmp.Or(os.Getenv("USER"), strconv.Itoa(os.Getuid()))
	if u, err := user.Current(); err == nil {
		name = u.Username
	}

	root := filepath.Clean(h.Root)
	state := filepath.Dir(root)
	return platform.User{
		ID:       domainOf(root, "user"),
		Name:     name,
		PortsDir: filepath.Join(state, "ports"),
		HostsDir: filepath.Join(state, "hosts"),
	}
}

// sourceOf returns the folder of an application of the deployment, which may have joined it since the record was read.
func (f Record) sourceOf(app string) string {
	if now, err := readFolder(f.Dir); err == nil {
		for _, a := range now.Applications() {
			if a.Name == app {
				return a.Source
			}
		}
	}

	return f.Source
}

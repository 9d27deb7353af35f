package environment

import (
	"path/filepath"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
)

// PossibleServers returns an environment without one server as it would be with one: in its cloud, or on each of its
// hosts. The results only serve to look for that server.
func (e Environment) PossibleServers() (list []Environment) {
	handler, known := targetkeys.Find(e.Target["handler"])
	if !known || e.OneServer() {
		return nil
	}
	if handler.IsCloud() {
		return []Environment{{Name: e.Name, Server: e.Target, Manager: Host{name: "its server", cloud: true}}}
	}

	hosts, _ := targetkeys.ParseHosts(e.Target["embedded.ip"]) // e.invalid has the error
	for _, h := range hosts {
		list = append(list, Environment{Name: e.Name, Server: e.Target, Manager: hostOf(h, e.Target)})
	}

	return list
}

// LineAdded says why an environment that is deployed with a machine each cannot become one server.
func LineAdded(name string) i18n.Text {
	return i18n.Textf("%s is deployed without the line one-server = true, and its data would not move: remove that "+
		"line. For one server, add another environment, or destroy this one before you add the line", name)
}

// PushCommand returns the command that deploys an application. Commands find the model of a project without its folder.
func PushCommand(dir, name string) string {
	if filepath.Base(dir) == "roboconf" {
		dir = filepath.Dir(dir)
	}

	if dir == "." {
		return shellword.Join("roboconf", "push", "--to", name)
	}

	return shellword.Join("roboconf", "push", "--to", name) + " " + shellword.File(dir)
}

package environment

import (
	"path/filepath"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
)

// PossibleServers returns the one-server variants of an environment that is not one-server: one in its cloud, or one
// for each of its hosts. The results are only meant for finding out whether such a server exists.
func (e Environment) PossibleServers() (list []Environment) {
	handler, known := targetkeys.Find(e.Target["handler"])
	if !known || e.OneServer() {
		return nil
	}
	if handler.IsCloud() {
		return []Environment{{Name: e.Name, Server: e.Target, Manager: Host{name: "its server", inCloud: true}}}
	}

	hosts, _ := targetkeys.ParseHosts(e.Target["embedded.ip"]) // e.findingsErr has the error
	for _, h := range hosts {
		list = append(list, Environment{Name: e.Name, Server: e.Target, Manager: hostOf(h, e.Target)})
	}

	return list
}

// OneServerAddedText returns the message for a user who has added one-server = true to an environment that is already
// deployed with one server per machine.
func OneServerAddedText(name string) i18n.Text {
	return i18n.Textf("%s is deployed without the line one-server = true, and its data would not move: remove that "+
		"line. For one server, add another environment, or destroy this one before you add the line", name)
}

// PushCommand returns the command line that deploys an application to an environment.
func PushCommand(dir, name string) string {
	return shellword.Join("roboconf", "deploy", "-e", name) + folderFlag(dir)
}

// UpCommand returns the command line that starts an application on this host.
func UpCommand(dir string) string { return "roboconf up" + folderFlag(dir) }

// folderFlag returns " -C DIR", or "" for the current folder. It omits the model folder "roboconf", because commands
// find the model from the project's folder.
func folderFlag(dir string) string {
	if filepath.Base(dir) == "roboconf" {
		dir = filepath.Dir(dir)
	}

	if dir == "." {
		return ""
	}

	return " -C " + shellword.File(dir)
}

package reach

import (
	"cmp"
	"context"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
)

// Logins is the store of the user's logins to remote managers.
var Logins = remote.Logins(os.Getenv)

// NamedBy converts a reference into a remote.Named. It identifies the application by its folder if the reference is the
// folder of an application, and by its name otherwise.
func NamedBy(reference string) (n remote.Named) {
	what, environment := deployment.SplitReference(reference)
	n.Environment = environment
	if appdir.IsApplication(what) || appdir.IsApplication(what+"/src/main/model") {
		n.Dir = workspace.ProjectOf(what)
	} else if what != "." {
		n.Name = what
	}

	return n
}

// UsesLogin reports whether the manager of a reference is reached with a token. It also returns true if the login
// cannot be read, so that Connect reports the error.
func UsesLogin(reference string) bool {
	l, err := Logins.Find(NamedBy(reference))
	return err != nil || l.Address != ""
}

// connectWithLogin implements Connect for a reference that uses a login.
func connectWithLogin(reference string, allow remote.Consent) (d Deployed, disconnect func() error, err error) {
	n := NamedBy(reference)
	n.Lock = buildLockPath(deployment.In(n.Dir, n.Environment))

	l, err := Logins.Find(n)
	if err == nil {
		d.Manager, err = remote.OpenManager(l, n)
	}

	if err != nil {
		return d, nil, err
	}

	d.Manager.Allow = allow
	if allow == nil {
		d.Manager.Allow = Consent(n.Dir, false)
	}

	d.Client = d.Manager.Client()
	d.Source = cmp.Or(n.Dir, n.Name, ".")
	d.Environment = n.Environment

	if n.Dir != "" {
		d = d.withProject()
	}

	return d, d.Manager.Close, nil
}

// findByLogin implements FindDeployed for a reference that uses a login.
func (h *Host) findByLogin(ctx context.Context, reference string) (Deployed, error) {
	d, err := h.ConnectCommand(reference)
	if err != nil {
		return Deployed{}, err
	}

	found, err := d.Manager.Find(ctx)
	if err != nil {
		return Deployed{}, err
	}

	d.Name = found.Name
	d.Source = cmp.Or(found.Dir, found.Name)
	return d, nil
}

// isResolvedByLogin reports whether an argument is treated as the name of an application that the manager of a login
// looks up. The path of an instance never is.
func isResolvedByLogin(cmd *cobra.Command, arg string) bool {
	at, _ := cmd.Flags().GetString("at") // a command without the flag names no environment
	return !strings.Contains(arg, "/") && UsesLogin(deployment.In(arg, at))
}

// ManagerHost returns the remote host on which the manager of an environment runs, according to a login or to the files
// of the environment. It returns "" if the manager runs on this host.
func ManagerHost(dir, name string) string {
	if l, _ := Logins.Find(NamedBy(deployment.In(dir, name))); l.Address != "" { // Connect reports errors
		return l.Address
	}

	if e, err := environment.Open(dir, name); err == nil && e.Manager != (environment.Host{}) {
		return e.Manager.String()
	}

	return ""
}

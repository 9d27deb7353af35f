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

// Logins are those of the user.
var Logins = remote.Logins(os.Getenv)

// NamedBy returns the application of a reference: by its folder if it is one, otherwise by its name.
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

// UsesLogin reports whether a reference is reached with a token. connect reports a login that cannot be read.
func UsesLogin(reference string) bool {
	l, err := Logins.Find(NamedBy(reference))
	return err != nil || l.Address != ""
}

// connectLogin is connect for a reference that uses a login.
func connectLogin(reference string, allow remote.Consent) (d Deployed, disconnect func() error, err error) {
	n := NamedBy(reference)
	n.Lock = lockOf(deployment.In(n.Dir, n.Environment))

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

// findByLogin is FindDeployed for a reference that uses a login.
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

// namesByLogin reports whether an argument that is no path of an instance is left to the manager of a login.
func namesByLogin(cmd *cobra.Command, arg string) bool {
	at, _ := cmd.Flags().GetString("at") // a command without the flag names no environment
	return !strings.Contains(arg, "/") && UsesLogin(deployment.In(arg, at))
}

// ManagerHost returns the other host on which a login or the files of an environment put its manager; "" for none.
func ManagerHost(dir, name string) string {
	if l, _ := Logins.Find(NamedBy(deployment.In(dir, name))); l.Address != "" { // connect reports errors
		return l.Address
	}

	if e, err := environment.Open(dir, name); err == nil && e.Manager != (environment.Host{}) {
		return e.Manager.String()
	}

	return ""
}

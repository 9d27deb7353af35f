package remote

import (
	"context"
	"encoding/json"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/target"
)

// Serves reports whether the host of an environment answers, and is the one server of an application. It asks the user
// nothing, and changes nothing.
func Serves(ctx context.Context, e environment.Environment, app string) bool {
	conn, err := Connect(e.Manager, true)
	if err != nil {
		return false
	}
	defer conn.Close()

	st, err := conn.Inspect(ctx, (&Application{env: e, name: app}).folder())
	return err == nil && st.OneServer
}

// lineAdded returns why a host that is a machine of the environment cannot be its one server; "" for any other host.
// The caller holds the lock.
func (r *Application) lineAdded() i18n.Text {
	var lease struct { // as runtime/target/ssh writes it
		target.Key
		Origin target.Origin
	}
	if r.survey == nil || json.Unmarshal([]byte(r.survey.lease), &lease) != nil ||
		lease.App != r.name || lease.Origin.Environment != r.env.Name {
		return ""
	}

	return environment.LineAdded(r.env.Name)
}

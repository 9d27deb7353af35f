package remote

import (
	"context"
	"encoding/json"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/target"
)

// Serves reports whether the host of an environment answers, and runs the application as a one-server deployment. It
// does not prompt the user, and changes nothing.
func Serves(ctx context.Context, e environment.Environment, app string) bool {
	conn, err := Connect(e.Manager, true)
	if err != nil {
		return false
	}
	defer conn.Close()

	st, err := conn.Inspect(ctx, (&Application{env: e, name: app}).remoteName())
	return err == nil && st.OneServer
}

// layoutChangeReason returns why the host cannot become the environment's single server if it is already one of the
// environment's machines, and "" otherwise. The caller must hold r.mu.
func (r *Application) layoutChangeReason() i18n.Text {
	var lease struct { // as runtime/target/ssh writes it
		target.Key
		Origin target.Origin
	}
	if r.survey == nil || json.Unmarshal([]byte(r.survey.lease), &lease) != nil ||
		lease.App != r.name || lease.Origin.Environment != r.env.DeployedName() {
		return ""
	}

	return environment.OneServerAddedText(r.env.Name)
}

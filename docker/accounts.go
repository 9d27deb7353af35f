package docker

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/bus"
)

// rabbitctlScript begins a script that finds rabbitmqctl in the image and runs it as the server's own user would.
// Unlike the server, rabbitmqctl busy-waits by default (see the script rabbitmq-env), which makes it four times slower
// on a loaded host.
const rabbitctlScript = `set -e
export RABBITMQ_CTL_ERL_ARGS='+sbwt none +sbwtdcpu none +sbwtdio none'
own=$(ls /usr/lib/rabbitmq/lib/rabbitmq_server-*/sbin/rabbitmqctl 2>/dev/null || command -v rabbitmqctl)
if [ "$own" != "$(command -v rabbitmqctl)" ]; then
	export HOME=/var/lib/rabbitmq RABBITMQ_CONF_ENV_FILE=/dev/null RABBITMQ_NODENAME=rabbit@localhost
fi
`

// Ensure creates or changes a user with a password and permissions in the only virtual host. The password is sent on
// standard input.
func (r *Rabbit) Ensure(ctx context.Context, a bus.Account) error {
	if a.Name == "" || a.Password == "" {
		return i18n.Errorf("create a RabbitMQ user: a name and a password are required")
	}

	const script = rabbitctlScript + `IFS= read -r pass
printf '%s\n' "$pass" | "$own" --quiet add_user "$1" >/dev/null 2>&1 || printf '%s\n' "$pass" | "$own" --quiet change_password "$1" >/dev/null
"$own" --quiet set_permissions "$1" "$2" "$3" "$4"
if [ -n "$5" ]; then "$own" --quiet set_topic_permissions "$1" "$5" '.*' "$6"; fi`

	_, err := r.engine.exec(ctx, r.id, a.Password+"\n", "bash", "-c", script, "bash",
		a.Name, anchorPermission(a.Configure), anchorPermission(a.Write),
		anchorPermission(a.Read), a.Topic, anchorPermission(a.Keys))
	if err != nil {
		return i18n.Errorf("create the RabbitMQ user %s: %w", a.Name, err)
	}

	return nil
}

// Remove deletes a user. It succeeds if the user does not exist.
func (r *Rabbit) Remove(ctx context.Context, name string) error {
	const script = rabbitctlScript +
		`said=$("$own" --quiet delete_user "$1" 2>&1) || case $said in *no_such_user* | *"not ` +
		`found"* | *"does not exist"*) ;; *) echo "$said"; exit 1 ;; esac`
	if _, err := r.engine.exec(ctx, r.id, "", "bash", "-c", script, "bash", name); err != nil {
		return i18n.Errorf("delete the RabbitMQ user %s: %w", name, err)
	}
	return nil
}

// anchorPermission anchors the regular expression of a permission, because RabbitMQ would otherwise also match a part
// of a name. An empty permission becomes an expression that matches no name.
func anchorPermission(expr string) string {
	if expr == "" {
		return "^$"
	}
	return "^(?:" + expr + ")$"
}

var _ bus.Accounts = (*Rabbit)(nil)

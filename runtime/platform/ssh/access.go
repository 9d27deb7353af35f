package ssh

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"

	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// access implements platform.Access by editing the authorized_keys files of the hosts.
type access struct{}

// Admit authorizes a public key on the hosts of a target. It returns their host keys as lines of a known_hosts file.
func (access) Admit(ctx context.Context, properties map[string]string, key string) (string, error) {
	hosts := sshtarget.New()
	defer hosts.Close()
	return hosts.Admit(ctx, properties, key)
}

// Dismiss removes a public key from the hosts of all targets. Admitted hosts that have left the environment are reached
// with the settings of the first target.
func (access) Dismiss(ctx context.Context, targets []map[string]string, admitted []string, key string) (err error) {
	for _, properties := range targets {
		admitted = slices.DeleteFunc(admitted, func(host string) bool { return sshtarget.ListsHost(properties, host) })
	}

	hosts := sshtarget.New()
	defer hosts.Close()

	for n, properties := range targets {
		if n == 0 {
			properties["embedded.ip"] = strings.Join(append(admitted, properties["embedded.ip"]), ", ")
		}
		err = errors.Join(err, hosts.Dismiss(ctx, properties, key))
	}

	return err
}

// Relocate rewrites properties in place for a manager on another host. keys is the folder with the SSH files on that
// host. upload sends an agent executable, and returns its path there.
func (access) Relocate(properties map[string]string, keys string, upload func(string, []byte) (string, error)) error {
	maps.Copy(properties, sshtarget.Routes(context.Background(), properties))
	properties["scp.keyfile"] = path.Join(keys, "key")
	properties["scp.known.hosts.file"] = path.Join(keys, "known_hosts")
	for key, file := range properties {
		if !isAgentFileKey(key) || file == "" {
			continue
		}

		content, err := sshtarget.ReadAgent(file)
		if err == nil {
			properties[key], err = upload(key, content)
		}

		if err != nil {
			return i18n.Errorf("copy the agent for %s: %w", key, err)
		}
	}

	return nil
}

// Relocates reports whether Relocate may change or add a property.
func (access) Relocates(key string) bool {
	return key == "scp.keyfile" || key == "scp.known.hosts.file" || strings.HasPrefix(key, "embedded.route.") ||
		isAgentFileKey(key)
}

// isAgentFileKey reports whether the value of a property is the path of an agent executable.
func isAgentFileKey(key string) bool {
	return strings.HasPrefix(key, "embedded.agent") && key != "embedded.agent.args"
}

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

// access implements platform.Access with the files authorized_keys of the hosts.
type access struct{}

func (access) Admit(ctx context.Context, properties map[string]string, key string) (string, error) {
	hosts := sshtarget.New()
	defer hosts.Close()
	return hosts.Admit(ctx, properties, key)
}

// Dismiss reaches the hosts that left the environment like those of the first target.
func (access) Dismiss(ctx context.Context, targets []map[string]string, admitted []string, key string) (err error) {
	for _, properties := range targets {
		admitted = slices.DeleteFunc(admitted, func(host string) bool { return sshtarget.Has(properties, host) })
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

func (access) Relocate(properties map[string]string, keys string, bring func(string, []byte) (string, error)) error {
	maps.Copy(properties, sshtarget.Routes(context.Background(), properties))
	properties["scp.keyfile"] = path.Join(keys, "key")
	properties["scp.known.hosts.file"] = path.Join(keys, "known_hosts")
	for key, file := range properties {
		if !namesAgent(key) || file == "" {
			continue
		}

		content, err := sshtarget.ReadAgent(file)
		if err == nil {
			properties[key], err = bring(key, content)
		}

		if err != nil {
			return i18n.Errorf("copy the agent for %s: %w", key, err)
		}
	}

	return nil
}

func (access) Relocates(key string) bool {
	return key == "scp.keyfile" || key == "scp.known.hosts.file" || strings.HasPrefix(key, "embedded.route.") ||
		namesAgent(key)
}

func namesAgent(key string) bool {
	return strings.HasPrefix(key, "embedded.agent") && key != "embedded.agent.args"
}

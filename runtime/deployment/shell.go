package deployment

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/platform"
)

// Shell runs a command on the machine of an instance, and returns its exit code. The default command is a login shell.
// It needs no manager.
func Shell(ctx context.Context, f Handle, path string, t platform.Terminal, command ...string) (int, error) {
	provider := f.openProvider(nil)
	defer provider.Close()

	m, err := nearestMachine(ctx, f, provider, path)
	if err != nil {
		return 0, err
	}

	if len(command) == 0 {
		command = []string{"sh", "-c", "exec $(command -v bash || echo sh) -l"}
	}

	return provider.Shell(ctx, m, t, command)
}

// nearestMachine returns the innermost machine that contains an instance.
func nearestMachine(ctx context.Context, f Handle, provider platform.Provider, path string) (platform.Machine, error) {
	// A host that does not answer only matters if no other host has the machine.
	all, err := f.listOwnMachines(ctx, provider)
	var scopes []string
	all = slices.DeleteFunc(all, func(m platform.Machine) bool {
		if m.Key.App != f.Name {
			return true
		}
		scopes = append(scopes, m.Key.Scope)
		return m.Key.Scope != path && !strings.HasPrefix(path, m.Key.Scope+"/")
	})
	if len(all) == 0 && err != nil {
		return platform.Machine{}, err
	}

	if len(all) == 0 {
		slices.Sort(scopes)
		known := i18n.Text("roboconf up makes them")
		if scopes != nil {
			known = i18n.Textf("there are %s", strings.Join(slices.Compact(scopes), ", "))
		}
		return platform.Machine{}, i18n.Errorf("find the machine of %s: %s has none; %s", path, f.Name, known)
	}

	return slices.MaxFunc(all, func(x, y platform.Machine) int {
		return cmp.Or(len(x.Key.Scope)-len(y.Key.Scope), x.Key.Gen-y.Key.Gen)
	}), nil
}

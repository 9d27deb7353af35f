package session

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// applyOptions returns the context of an instance with the user, the directory and the variables of a request.
func applyOptions(instance service.ExecContext, o execwire.Options) (service.ExecContext, error) {
	if o.User != "" {
		account, err := program.LookUp(os.DirFS("/"), o.User)
		if err != nil {
			return instance, err
		}

		isCurrent := int(account.UID) == os.Getuid() && int(account.GID) == os.Getgid()
		if os.Getuid() != 0 && !isCurrent {
			return instance, i18n.Errorf("cannot switch to the user %s, because Roboconf does not run as root there",
				o.User)
		}

		instance.Account = &account
		if account.Home != "" {
			instance.Env = withVariable(instance.Env, "HOME="+account.Home)
		}
	}

	if o.Dir != "" {
		dir := o.Dir
		if !filepath.IsAbs(dir) {
			dir = filepath.Join(instance.Dir, dir)
		}

		if info, err := os.Stat(dir); err != nil || !info.IsDir() {
			return instance, i18n.Errorf("the directory %s does not exist", dir)
		}

		instance.Dir = dir
	}

	for _, variable := range o.Variables {
		instance.Env = withVariable(instance.Env, variable)
	}

	return instance, nil
}

// withVariable returns a copy of env in which a variable of the form NAME=VALUE replaces any other of that name.
func withVariable(env []string, variable string) []string {
	name, _, _ := strings.Cut(variable, "=")
	hasName := func(other string) bool { return strings.HasPrefix(other, name+"=") }

	return append(slices.DeleteFunc(slices.Clone(env), hasName), variable)
}

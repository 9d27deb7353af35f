package service

import (
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/environ"
	"github.com/roboconf/workbench/runtime/plugin/listen"
)

// envWithListenAddresses returns the inherited variables of a call, together with the ROBOCONF_LISTEN_ variables that
// its recipe mentions.
func (s *Supervisor) envWithListenAddresses(c *plugin.Call) []string {
	if published, _ := (environ.Environ{Vars: c.Environ}).Lookup(listen.PublishedVariable); published == "" {
		return c.Environ
	}

	address := listen.Address(s.options.Address, func(ip netip.Addr) bool {
		return candidateAddresses(s.options.Address)[0] == ip
	})
	env, _ := environ.Of(c, "") // the operation reports an error
	others := slices.DeleteFunc(slices.Clone(c.Environ), isListenVariable)

	return append(others, listen.Variables(address, listenNames(os.DirFS(c.Dir)), env.Lookup)...)
}

func isListenVariable(v string) bool { return strings.HasPrefix(v, listen.Prefix) }

// listenNames applies listen.Names to the files of a recipe. It ignores files that cannot be read, because they cannot
// be run either.
func listenNames(recipe fs.FS) (names []string) {
	_ = fs.WalkDir(recipe, ".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || file == ".":
		case d.IsDir() && !listen.Searched(file):
			return fs.SkipDir
		case d.Type().IsRegular() && listen.Searched(file):
			text, _ := fs.ReadFile(recipe, file)
			names = append(names, listen.Names(text)...)
		}

		return nil
	})

	return names
}

// listenVariables returns the variables that tell the program where to listen.
func (spec commandSpec) listenVariables() []string {
	return slices.DeleteFunc(slices.Clone(spec.Env), func(v string) bool { return !isListenVariable(v) })
}

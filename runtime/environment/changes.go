package environment

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
)

// ReplaceChanges replaces the Changes in the file of an environment, except for its rollout file. The file is not
// touched if it already has them, and is created if it does not exist.
func ReplaceChanges(dir, name string, c Changes) error {
	keys := map[string]string{}
	own := Changes{}
	if file, err := readFile(dir, name); err == nil {
		keys = maps.Clone(file.Map)
		own = changesIn(file)
	} else if !errors.Is(err, ErrNone) {
		return err
	}

	sameValues := maps.Equal(own.Exports, c.Exports) && maps.Equal(own.Variables, c.Variables)
	sameSettings := slices.Equal(own.Disposable, c.Disposable) && own.Rollback == c.Rollback &&
		own.CheckPath == c.CheckPath
	if sameValues && sameSettings && maps.Equal(own.Bindings, c.Bindings) {
		return nil
	}

	if own.CheckPath != "" {
		delete(keys, targetkeys.WebCheck)
	}

	delete(keys, config.KeyDisposable)
	delete(keys, config.KeyRollback)
	maps.DeleteFunc(keys, func(key, _ string) bool {
		return strings.HasPrefix(key, config.ExportPrefix) || strings.HasPrefix(key, config.BindPrefix) ||
			strings.HasPrefix(key, config.EnvPrefix)
	})

	c.addTo(keys)
	return writeProperties(dir, config.Environments, name, keys)
}

// addTo writes the changes into keys, as properties of an environment file. It is the inverse of changesIn.
func (c Changes) addTo(keys map[string]string) {
	if len(c.Disposable) > 0 {
		keys[config.KeyDisposable] = strings.Join(c.Disposable, ", ")
	}
	if c.Rollback != RollbackUnset {
		keys[config.KeyRollback] = string(c.Rollback)
	}
	if c.CheckPath != "" {
		keys[targetkeys.WebCheck] = c.CheckPath
	}

	for name, value := range c.Exports {
		keys[config.ExportPrefix+name] = value
	}

	for v, value := range c.Variables {
		keys[v.Key()] = value
	}

	for path, url := range c.Bindings {
		keys[config.BindPrefix+path] = url
	}
}

// Files returns the paths of the environment's file and of its target files.
func (e Environment) Files() []string {
	list := []string{config.Path(config.Environments, e.Name)}
	for _, name := range e.targetNames {
		list = append(list, config.Path(config.Targets, name))
	}
	return list
}

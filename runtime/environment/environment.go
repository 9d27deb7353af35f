// Package environment reads where an application can be pushed to.
//
// The folder .roboconf/environments of an application has a file for each environment, such as staging.properties. It
// names a target, which is a file in .roboconf/targets.
package environment

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/javaprops"
	"github.com/roboconf/workbench/internal/targetkeys"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/remote"
	"github.com/roboconf/workbench/runtime/target"
)

// Environment is a place where an application runs, besides this host.
type Environment struct {
	Name    string
	Target  map[string]string // the properties of its targets, see target.For
	Manager remote.Host       // where its manager runs; the zero value for this host
	// Programs is a folder with the programs for the host of the manager; "" for those of this host.
	Programs string
	// Protected means that a command must not destroy the environment without a confirmation by its name.
	Protected bool
	files     map[string]string // names of the targets, by element
	exports   map[string]string // see Exports
}

const (
	environments = "environments"
	targets      = "targets"
	extension    = ".properties"
	// cloudPort is where a manager on another host serves machines of clouds.
	cloudPort = "28568"
	// localManager is the host of the user.
	localManager = "local"
)

// ErrNone reports that there is no such file.
var ErrNone = errors.New("no such file")

// Read reads an environment of the application in a folder, with its target.
func Read(dir, name string) (Environment, error) {
	e := Environment{Name: name, Target: map[string]string{}, files: map[string]string{}}
	keys, file, err := read(dir, environments, name)
	if err != nil {
		return e, err
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if _, known := targetkeys.Known(targetkeys.Environment, key); !known {
			return e, fmt.Errorf("%s: the key %s is unknown; an environment has %s", file, key, strings.Join(targetkeys.Names(targetkeys.Environment), ", "))
		}
		if element, own := strings.CutPrefix(key, "target."); own {
			e.files[element] = keys[key]
		}
	}
	if m := keys["manager"]; m != "" && m != localManager {
		if e.Manager, err = remote.Parse(m); err != nil {
			return e, fmt.Errorf("%s: manager: %w; or local for this host", file, err)
		}
	}
	if keys["target"] == "" {
		return e, fmt.Errorf("%s: target is missing: name a file of .roboconf/targets, without .properties", file)
	}
	if e.Protected, err = scalar.Bool(cmp.Or(keys["protected"], "false")); err != nil {
		return e, fmt.Errorf("%s: protected: %w", file, err)
	}
	e.exports = exportsIn(keys)
	e.files[""], e.Programs = keys["target"], keys["manager.programs"]
	address := keys[target.ManagerAddress]
	if address == "" && e.Manager != (remote.Host{}) {
		address = net.JoinHostPort(e.Manager.Name(), cloudPort)
	}
	for element, name := range e.files {
		properties, _, wrong := read(dir, targets, name)
		target.Put(e.Target, element, properties)
		err = errors.Join(err, wrong)
	}
	if life := keys[target.Expires]; life != "" {
		for _, element := range target.Elements(e.Target) { // a target can have its own
			if own := target.Join(element, target.Expires); e.Target[own] == "" {
				e.Target[own] = life
			}
		}
	}
	for _, properties := range target.Each(e.Target) {
		if life := properties[target.Expires]; life != "" {
			if _, wrong := target.Lifetime(life); wrong != nil {
				err = errors.Join(err, fmt.Errorf("%s: %s: %w", file, target.Expires, wrong))
			}
		}
	}
	if keys[target.Expired] != "" && !slices.Contains([]string{"keep", target.ExpiredRemove}, keys[target.Expired]) {
		err = errors.Join(err, fmt.Errorf("%s: %s must be keep or %s, not %q", file, target.Expired, target.ExpiredRemove, keys[target.Expired]))
	}
	for key, value := range map[string]string{target.ManagerAddress: address, target.Budget: keys[target.Budget], target.Expired: keys[target.Expired]} {
		if value != "" {
			e.Target[key] = value
		}
	}
	return e, err
}

// ExportPrefix begins the keys that set a variable of an instance.
const ExportPrefix = "export."

// Exports returns the values that an environment gives to variables, by names such as "/back/mysql.MySQL.port". One without a file has none.
func Exports(dir, name string) (map[string]string, error) {
	keys, _, err := read(dir, environments, name)
	if errors.Is(err, ErrNone) {
		err = nil
	}
	return exportsIn(keys), err
}

func exportsIn(keys map[string]string) map[string]string {
	values := map[string]string{}
	for key, value := range keys {
		if name, is := strings.CutPrefix(key, ExportPrefix); is {
			values[name] = value
		}
	}
	return values
}

// Hand changes the files of an application for the manager on another host, where that manager is local. change changes the
// properties of each target.
func (e Environment) Hand(dir string, change func(name string, properties map[string]string) error) error {
	keys := map[string]string{}
	for element, properties := range target.Each(e.Target) {
		name := e.files[element]
		keys[strings.TrimSuffix("target."+element, ".")] = name
		if err := errors.Join(change(name, properties), write(dir, targets, name, properties)); err != nil {
			return err
		}
	}
	for _, key := range []string{target.ManagerAddress, target.Budget, target.Expired} {
		if value := e.Target[key]; value != "" {
			keys[key] = value
		}
	}
	if e.Protected {
		keys["protected"] = "true"
	}
	for name, value := range e.exports {
		keys[ExportPrefix+name] = value
	}
	return write(dir, environments, e.Name, keys)
}

func write(dir, kind, name string, keys map[string]string) error {
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		text.WriteString(javaprops.Encode(key, keys[key], ""))
	}
	return os.WriteFile(filepath.Join(dir, ".roboconf", kind, name+extension), []byte(text.String()), 0o600)
}

// List returns the names of the environments of an application, sorted.
func List(dir string) []string { return names(dir, environments) }

// read reads a properties file below .roboconf.
func read(dir, kind, name string) (keys map[string]string, file string, err error) {
	file = filepath.Join(".roboconf", kind, name+extension)
	if name == "" || strings.ContainsAny(name, `/\`) || strings.HasPrefix(name, ".") {
		return nil, file, fmt.Errorf("find %s: %q is no name of a file", strings.TrimSuffix(kind, "s"), name)
	}
	text, _, err := textfile.ReadFile(filepath.Join(dir, file))
	if errors.Is(err, fs.ErrNotExist) {
		known := "there is none"
		if list := names(dir, kind); list != nil {
			known = "there are " + strings.Join(list, ", ")
		}
		return nil, file, fmt.Errorf("find %s in %s: %w; %s", file, dir, ErrNone, known)
	}
	if err != nil {
		return nil, file, fmt.Errorf("read %s: %w", file, err)
	}
	entries, err := javaprops.Decode(textfile.EndLines(text))
	if err != nil {
		return nil, file, fmt.Errorf("read %s: %w", file, err)
	}
	keys = map[string]string{}
	for _, e := range entries {
		keys[e.Key] = strings.TrimSpace(e.Value)
	}
	return keys, file, nil
}

func names(dir, kind string) (list []string) {
	entries, _ := os.ReadDir(filepath.Join(dir, ".roboconf", kind)) // without the folder there are none
	for _, e := range entries {
		if name, is := strings.CutSuffix(e.Name(), extension); is && !e.IsDir() {
			list = append(list, name)
		}
	}
	return list
}

// Package environment reads the definitions of the places to which an application can be pushed.
//
// The folder .roboconf/environments of an application has one file for each environment, such as staging.properties.
// That file names a target, which is a file in .roboconf/targets.
package environment

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/target"
)

// Environment is a place where an application runs, other than the lab on this host.
type Environment struct {
	Name    string
	Target  map[string]string // the properties of the targets; see target.For
	Manager Host              // where the manager runs; the zero value for this host
	// Server has the properties of the host or cloud that provides the server of a one-server environment. Target then
	// describes the containers on that server. Otherwise Server is nil.
	Server map[string]string
	// Programs is a folder with the executables for the manager's host. If it is "", this host's executables are used.
	Programs string
	// Protected means that a command must not destroy the environment unless the user confirms with its name.
	Protected bool
	// HasNoFiles is set by WithoutFiles.
	HasNoFiles bool
	Web        Web
	// Alarms has the keys that say where alerts go, with their values.
	Alarms map[string]string
	Move   Move

	targetNames map[string]string // the names of the targets, by element
	changes     Changes
	mounts      string // see config.KeyMounts
	findingsErr error  // the severe findings of the files; see Open
}

// cloudPort is the port on which a manager on another host serves cloud machines.
const cloudPort = target.ManagerPort

// podHandler is the target handler whose manager runs next to its machines, unless the environment names a place or an
// address for the manager.
const podHandler = "kubernetes"

// ErrNone reports that the file of an environment does not exist.
var ErrNone = i18n.Errorf("no such file")

// Read reads an environment of the application in dir, together with its targets. The error includes the severe
// findings of their files.
func Read(dir, name string) (Environment, error) {
	e, err := Open(dir, name)
	return e, cmp.Or(err, e.findingsErr)
}

// Open is like Read, for commands that only need to find a deployment, such as status. A mistake in the files is only
// an error if it makes the manager's location unclear.
func Open(dir, name string) (Environment, error) {
	e := Environment{Name: name, Target: map[string]string{}}

	file, err := readFile(dir, name)
	if err != nil {
		return e, err
	}

	if file.Wrong(config.KeyManager) || file.Misspelt(config.KeyManager) ||
		file.Wrong(config.KeyDeployedAs) || file.Misspelt(config.KeyDeployedAs) ||
		file.Wrong(targetkeys.OneServer) || file.Misspelt(targetkeys.OneServer) {
		return e, properties.Err(file.Problems)
	}

	if m := file.Map[config.KeyManager]; m != "" && m != config.LocalManager {
		e.Manager, err = ParseHost(m)
		if err != nil {
			return e, i18n.Errorf("read %s: %w", file.Name, err)
		}
	}

	e.targetNames = file.Targets
	e.changes = changesIn(file)
	e.mounts = file.Map[config.KeyMounts]
	e.Programs = file.Map["manager.programs"]
	e.Protected = isProtected(file)
	e.Move = moveOf(file)
	e.Alarms = config.AlarmSettings(file.Values)
	e.Web = webOf(file.Map, e.Manager)
	e.findingsErr = errors.Join(properties.Err(file.Problems), e.readTargets(dir, file.Map[target.Expires]))

	address := file.Map[target.ManagerAddress]
	if address == "" && e.Manager != (Host{}) {
		address = net.JoinHostPort(e.Manager.Name(), cloudPort)
	}
	if address == "" && file.Map[config.KeyManager] == "" && strings.EqualFold(e.Target["handler"], podHandler) {
		e.Manager = Host{name: "a pod of the cluster", isPod: true}
	}

	own := map[string]string{
		target.ManagerAddress: address,
		target.Budget:         file.Map[target.Budget],
		target.Expired:        file.Map[target.Expired],
	}

	for key, value := range own {
		if value != "" {
			e.Target[key] = value
		}
	}

	// Removing the protection thereby changes the targets, which a push checks.
	if e.Protected {
		delete(e.Target, target.Expired)
	}
	if file.Map[targetkeys.OneServer] == "true" {
		err = e.useOneServer(file)
	} else if target.InCluster(e.Target) {
		e.addServerSettings(file)
	}

	return e, err
}

// CopiesMounts reports whether each release has its own copy of the project's mounted files.
func (e Environment) CopiesMounts() bool {
	handler, _ := targetkeys.Find(e.Target["handler"])
	return strings.EqualFold(e.mounts, config.MountsCopy) && (handler.Name == "docker" || handler.IsCluster())
}

// readTargets adds the properties of the environment's targets to e.Target. expires is the default for targets that
// have no expiry of their own.
func (e Environment) readTargets(dir, expires string) (err error) {
	fsys := os.DirFS(cmp.Or(dir, "."))
	instances := sync.OnceValue(func() []*model.Instance { return load.Dir(fsys, load.Options{}, nil).App.Instances })
	for _, name := range slices.Compact(slices.Sorted(maps.Values(e.targetNames))) {
		v, readErr := config.ReadTarget(fsys, name, instances)
		if readErr != nil {
			return errors.Join(err, i18n.Errorf("read the target %s: %w", name, readErr))
		}

		err = errors.Join(err, properties.Err(v.Problems))

		if v.Map[target.Expires] == "" && expires != "" {
			v.Map[target.Expires] = expires
		}

		if handler, ok := v.Map["handler"]; ok {
			// Aliases are resolved, so that another name for the same handler does not count as a change of the target.
			v.Map["handler"] = targetkeys.WithoutAlias(handler)
		}

		for element, used := range e.targetNames {
			if used == name {
				target.Put(e.Target, element, v.Map)
			}
		}
	}

	return err
}

// Changes are what an environment changes in the model.
type Changes struct {
	Exports  map[string]string // values of variables, by names such as "/back/mysql.MySQL.port"
	Bindings map[string]string // URLs of external services, by the paths of the bindings that they replace
	Rollout  model.Script      // the environment's own rollout file; it has no name if there is none
	// Disposable are the components whose data never matter.
	Disposable []string
	Variables  config.Variables
	Rollback   Rollback
	// CheckPath is the value of web.check on a container engine. One server has that key among its own settings.
	CheckPath string
}

// Rollback is the value of the key rollback, which says whether a failed release is undone automatically.
type Rollback string

// These are the values of Rollback. It is unset in environments that are older than the key.
const (
	RollbackUnset Rollback = ""
	RollbackOn    Rollback = "true"
	RollbackOff   Rollback = "false"
)

// WithRollout returns a copy of app that uses the environment's rollout file, or app itself if there is none.
func (c Changes) WithRollout(app *model.Application) *model.Application {
	if c.Rollout.Name == "" {
		return app
	}

	with := *app
	rollout.Use(&with, c.Rollout.Name, c.Rollout.Text)
	return &with
}

// ReadChanges returns the changes of an environment. An environment without a file has none. For the lab, whose name is
// "", there are only variables.
func ReadChanges(dir, name string) (Changes, error) {
	if name == "" {
		lab, err := config.ReadLab(os.DirFS(cmp.Or(dir, ".")))
		if err != nil {
			return Changes{}, i18n.Errorf("read %s: %w", config.LabFile, err)
		}
		return Changes{Variables: config.VariablesIn(lab.File)}, nil
	}

	file, err := readFile(dir, name)
	if errors.Is(err, ErrNone) {
		return Changes{}, nil
	}
	if err != nil {
		return Changes{}, err
	}

	c := changesIn(file)
	own := config.RolloutPath(name)
	if text, _, err := textfile.Read(os.DirFS(cmp.Or(dir, ".")), own); err == nil {
		c.Rollout = model.Script{Name: own, Text: text}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return c, i18n.Errorf("read %s: %w", own, err)
	}

	return c, file.ErrOf(config.ExportPrefix, config.BindPrefix)
}

// changesIn extracts the changes from the file of an environment, except for the rollout file.
func changesIn(file config.Environment) Changes {
	c := Changes{Exports: map[string]string{}, Bindings: map[string]string{}}
	c.Disposable = targetkeys.Items(file.Map[config.KeyDisposable])
	c.Variables = config.VariablesIn(file.File)
	c.Rollback = Rollback(file.Valid(config.KeyRollback))
	if file.Map[targetkeys.OneServer] != "true" {
		c.CheckPath = file.Valid(targetkeys.WebCheck)
	}

	for key, value := range file.Map {
		if name, ok := strings.CutPrefix(key, config.ExportPrefix); ok {
			c.Exports[name] = value
		} else if path, ok := strings.CutPrefix(key, config.BindPrefix); ok {
			c.Bindings[path] = value
		}
	}

	return c
}

// WriteForRemoteManager writes the files of the environment and its targets into dir, in the form that the manager on
// another host needs: there, the manager is local. change may modify the properties of each target before they are
// written.
func (e Environment) WriteForRemoteManager(dir string, change func(name string, keys map[string]string) error) error {
	if e.findingsErr != nil {
		return e.findingsErr
	}

	keys := target.ServerSettings(e.Target)
	for element, own := range target.Each(e.Target) {
		name := e.targetNames[element]
		keys[strings.TrimSuffix("target."+element, ".")] = name
		if err := errors.Join(change(name, own), writeProperties(dir, config.Targets, name, own)); err != nil {
			return err
		}
	}

	for _, key := range []string{target.ManagerAddress, target.Budget, target.Expired} {
		if value := e.Target[key]; value != "" {
			keys[key] = value
		}
	}

	if e.Protected {
		keys[config.KeyProtected] = "true"
	}
	if e.mounts != "" {
		keys[config.KeyMounts] = e.mounts
	}

	maps.Copy(keys, e.Alarms)
	e.Web.addTo(keys)
	e.changes.addTo(keys)
	return writeProperties(dir, config.Environments, e.DeployedName(), keys)
}

// writeProperties writes the file of an environment or a target, with sorted keys.
func writeProperties(dir, folder, name string, keys map[string]string) error {
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		text.WriteString(config.Line(key, keys[key]))
	}

	file := filepath.Join(dir, filepath.FromSlash(config.Path(folder, name)))
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}

	return os.WriteFile(file, []byte(text.String()), 0o600)
}

// List returns the names of the environments of an application, sorted.
func List(dir string) []string { return config.Names(os.DirFS(cmp.Or(dir, ".")), config.Environments) }

// readFile reads the file of an environment. If it does not exist, the error wraps ErrNone and lists the existing
// environments.
func readFile(dir, name string) (config.Environment, error) {
	if name == "" || strings.ContainsAny(name, `/\`) || strings.HasPrefix(name, ".") {
		return config.Environment{}, i18n.Errorf("find environment: %q is no name of a file", name)
	}

	e, err := config.ReadEnvironment(os.DirFS(cmp.Or(dir, ".")), name)
	if errors.Is(err, fs.ErrNotExist) {
		known := i18n.Text("there is none")
		if list := List(dir); list != nil {
			known = i18n.Textf("there are %s", strings.Join(list, ", "))
		}
		return e, i18n.Errorf("find %s in %s: %w; %s", config.Path(config.Environments, name), dir, ErrNone, known)
	}

	if err != nil {
		return e, i18n.Errorf("read the environment %s: %w", name, err)
	}

	return e, nil
}

// ElsewhereHint returns a hint, for the end of an error message, that names the environments in dir whose manager runs
// on another host. It returns "" if there are none.
func ElsewhereHint(dir string) i18n.Text {
	var flags []string
	for _, name := range List(dir) {
		if e, err := Open(dir, name); err == nil && e.Manager != (Host{}) {
			flags = append(flags, shellword.Join("-e", name))
		}
	}

	if flags == nil {
		return ""
	}

	return i18n.Textf("; for an environment, add %s", i18n.Join(" or ", i18n.RawAll(flags)...))
}

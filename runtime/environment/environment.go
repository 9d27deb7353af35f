// Package environment reads where an application can be pushed to.
//
// The folder .roboconf/environments of an application has a file for each environment, such as staging.properties. It
// names a target, which is a file in .roboconf/targets.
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

// Environment is a place where an application runs, besides this host.
type Environment struct {
	Name    string
	Target  map[string]string // the properties of its targets, see target.For
	Manager Host              // where its manager runs; the zero value for this host
	// Server has the properties of the host or cloud that provides its one server; nil for none. Target then describes
	// the containers there.
	Server map[string]string
	// Programs is a folder with the programs for the host of the manager; "" for those of this host.
	Programs string
	// Protected means that a command must not destroy the environment without a confirmation by its name.
	Protected bool
	Web       Web
	files     map[string]string // names of the targets, by element
	changes   Changes
	mounts    string // see config.KeyMounts
	invalid   error  // the severe findings of its files, see Open
}

// cloudPort is where a manager on another host serves machines of clouds.
const cloudPort = target.ManagerPort

// podHandler is the handler whose manager runs beside its machines, unless the environment names a place or an address.
const podHandler = "kubernetes"

// ErrNone reports that there is no such file.
var ErrNone = i18n.Errorf("no such file")

// Read reads an environment of the application in a folder, with its targets. The error has the severe findings of
// their files.
func Read(dir, name string) (Environment, error) {
	e, err := Open(dir, name)
	return e, cmp.Or(err, e.invalid)
}

// Open is Read for commands that only need to find a deployment, such as status. A mistake in the files is an error
// only if it leaves open where the manager is.
func Open(dir, name string) (Environment, error) {
	e := Environment{Name: name, Target: map[string]string{}}

	file, err := read(dir, name)
	if err != nil {
		return e, err
	}

	if file.Wrong(config.KeyManager) || file.Misspelt(config.KeyManager) ||
		file.Wrong(targetkeys.OneServer) || file.Misspelt(targetkeys.OneServer) {
		return e, properties.Err(file.Problems)
	}

	if m := file.Map[config.KeyManager]; m != "" && m != config.LocalManager {
		e.Manager, err = ParseHost(m)
		if err != nil {
			return e, i18n.Errorf("read %s: %w", file.Name, err)
		}
	}

	e.files = file.Targets
	e.changes = changesIn(file)
	e.mounts = file.Map[config.KeyMounts]
	e.Programs = file.Map["manager.programs"]
	e.Protected = isProtected(file)
	e.Web = webOf(file.Map, e.Manager)
	e.invalid = errors.Join(properties.Err(file.Problems), e.readTargets(dir, file.Map[target.Expires]))

	address := file.Map[target.ManagerAddress]
	if address == "" && e.Manager != (Host{}) {
		address = net.JoinHostPort(e.Manager.Name(), cloudPort)
	}
	if address == "" && file.Map[config.KeyManager] == "" && strings.EqualFold(e.Target["handler"], podHandler) {
		e.Manager = Host{name: "a pod of the cluster", pod: true}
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

	if e.Protected { // so the end of the protection is a change of the targets, which a push checks
		delete(e.Target, target.Expired)
	}
	if file.Map[targetkeys.OneServer] == "true" {
		err = e.useOneServer(file)
	}

	return e, err
}

// CopiesMounts reports whether releases have a copy of the mounted files of the project.
func (e Environment) CopiesMounts() bool {
	handler, _ := targetkeys.Find(e.Target["handler"])
	return strings.EqualFold(e.mounts, config.MountsCopy) && (handler.Name == "docker" || handler.IsCluster())
}

// readTargets adds the properties of the targets. expires is for those that have no time of their own.
func (e Environment) readTargets(dir, expires string) (err error) {
	fsys := os.DirFS(cmp.Or(dir, "."))
	instances := sync.OnceValue(func() []*model.Instance { return load.Dir(fsys, load.Options{}, nil).App.Instances })
	for _, name := range slices.Compact(slices.Sorted(maps.Values(e.files))) {
		v, readErr := config.ReadTarget(fsys, name, instances)
		if readErr != nil {
			return errors.Join(err, i18n.Errorf("read the target %s: %w", name, readErr))
		}

		err = errors.Join(err, properties.Err(v.Problems))

		if v.Map[target.Expires] == "" && expires != "" {
			v.Map[target.Expires] = expires
		}

		if handler, ok := v.Map["handler"]; ok {
			v.Map["handler"] = targetkeys.WithoutAlias(handler) // so another name is no change of the target
		}

		for element, used := range e.files {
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
	Rollout  model.Script      // its own rollout file; without a name if it has none
	// Disposable are the components whose data never matter.
	Disposable []string
	Variables  config.Variables
	Rollback   Rollback
}

// Rollback is the value of the key rollback, which says whether a failed release is undone automatically.
type Rollback string

// The values of Rollback. Environments from before that key have none.
const (
	RollbackUnset Rollback = ""
	RollbackOn    Rollback = "true"
	RollbackOff   Rollback = "false"
)

// WithRollout returns an application with the rollout file of the environment, if there is one. app does not change.
func (c Changes) WithRollout(app *model.Application) *model.Application {
	if c.Rollout.Name == "" {
		return app
	}

	with := *app
	rollout.Use(&with, c.Rollout.Name, c.Rollout.Text)
	return &with
}

// ReadChanges returns the changes of an environment. One without a file has none. The lab, "", only has variables.
func ReadChanges(dir, name string) (Changes, error) {
	if name == "" {
		lab, err := config.ReadLab(os.DirFS(cmp.Or(dir, ".")))
		if err != nil {
			return Changes{}, i18n.Errorf("read %s: %w", config.LabFile, err)
		}
		return Changes{Variables: config.VariablesIn(lab.File)}, nil
	}

	file, err := read(dir, name)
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

func changesIn(file config.Environment) Changes {
	c := Changes{Exports: map[string]string{}, Bindings: map[string]string{}}
	c.Disposable = targetkeys.Items(file.Map[config.KeyDisposable])
	c.Variables = config.VariablesIn(file.File)
	c.Rollback = Rollback(file.Valid(config.KeyRollback))

	for key, value := range file.Map {
		if name, ok := strings.CutPrefix(key, config.ExportPrefix); ok {
			c.Exports[name] = value
		} else if path, ok := strings.CutPrefix(key, config.BindPrefix); ok {
			c.Bindings[path] = value
		}
	}

	return c
}

// Hand changes the files of an application for the manager on another host, where that manager is local. change changes
// the properties of each target.
func (e Environment) Hand(dir string, change func(name string, keys map[string]string) error) error {
	if e.invalid != nil {
		return e.invalid
	}

	keys := target.ServerSettings(e.Target)
	for element, own := range target.Each(e.Target) {
		name := e.files[element]
		keys[strings.TrimSuffix("target."+element, ".")] = name
		if err := errors.Join(change(name, own), write(dir, config.Targets, name, own)); err != nil {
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

	e.Web.addTo(keys)
	e.changes.addTo(keys)
	return write(dir, config.Environments, e.Name, keys)
}

func write(dir, folder, name string, keys map[string]string) error {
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

// read reads the file of an environment.
func read(dir, name string) (config.Environment, error) {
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

// ElsewhereHint names the environments of a folder whose deployments this host does not know; "" if there are none.
func ElsewhereHint(dir string) i18n.Text {
	var flags []string
	for _, name := range List(dir) {
		if e, err := Open(dir, name); err == nil && e.Manager != (Host{}) {
			flags = append(flags, shellword.Join("--at", name))
		}
	}

	if flags == nil {
		return ""
	}

	return i18n.Textf("; to ask a manager elsewhere, add %s", i18n.Join(" or ", i18n.RawAll(flags)...))
}

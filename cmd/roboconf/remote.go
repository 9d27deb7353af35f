package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/embedded"
	"github.com/roboconf/workbench/server"
)

// remoteApplication is an application whose manager runs on another host. There, its files are copies, and the same
// commands do the work.
type remoteApplication struct {
	*remote.Connection
	dir, name string
	env       environment.Environment
}

// remoteIn returns the application of a folder if its environment has the manager on another host; nil otherwise. The caller
// closes it.
func remoteIn(dir, name string) (*remoteApplication, error) {
	e, err := environment.Open(dir, name)
	if err != nil || e.Manager == (remote.Host{}) {
		return nil, err
	}
	if platforms().ForTarget(e.Target).SharesHost { // recipes of the model would run there
		return nil, fmt.Errorf("%s: its machines would be processes of %s, the host of its manager; use hosts or a container engine", deployment.In(dir, name), e.Manager)
	}
	r := &remoteApplication{dir: dir, env: e, name: load.Dir(os.DirFS(dir), load.Options{}, nil).App.Descriptor.Name}
	if r.name == "" {
		return nil, fmt.Errorf("%s has no descriptor with the name of the application", dir)
	}
	if r.Connection, err = remote.Connect(e.Manager); err != nil {
		return nil, err
	}
	r.By, r.Folder = api.User(), dir
	return r, nil
}

// reference names the application on the host of its manager.
func (r *remoteApplication) reference() string { return deployment.In(r.name, r.env.Name) }

// hosts returns the targets whose machines are hosts, which the manager reaches with a key of its own.
func (r *remoteApplication) hosts() (list []map[string]string) {
	for _, properties := range target.Each(r.env.Target) {
		if isHosts(properties) {
			list = append(list, properties)
		}
	}
	return list
}

func isHosts(properties map[string]string) bool {
	return strings.EqualFold(properties["handler"], embedded.Name)
}

// folder is the name of its files there.
func (r *remoteApplication) folder() string { return path.Join(r.env.Name, url.PathEscape(r.name)) }

// filesIn returns the folder of its files there.
func (r *remoteApplication) filesIn(st remote.State) string {
	return path.Join(st.Root, "applications", r.folder())
}

// install makes sure that the host of the manager has this program or a newer one, and selects it for the next calls.
// Managers there keep theirs.
func (r *remoteApplication) install(ctx context.Context, progress func(string)) (remote.State, error) {
	st, err := r.look(ctx)
	own := fmt.Sprintf("program-v%03d-%010d", api.Version, max(0, server.Built().Unix()))
	if err != nil || own <= st.Program { // a newer one is never replaced
		return st, err
	}
	if !slices.Contains(st.Programs, own) {
		programs, err := r.programs(st.System)
		if err != nil {
			return st, err
		}
		progress("copying roboconf to " + r.env.Manager.String())
		if err := r.Install(ctx, own, programs...); err != nil {
			return st, err
		}
	}
	r.Program = own
	return st, nil
}

// look returns what the host of the manager has.
func (r *remoteApplication) look(ctx context.Context) (remote.State, error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return remote.State{}, err
	}
	if f, err := hostAt(root).Find(deployment.In(r.dir, r.env.Name)); err == nil {
		return remote.State{}, fmt.Errorf("%s runs with a manager on this host; first end that with roboconf down %s",
			r.reference(), f.Domain)
	}
	return r.Inspect(ctx, r.folder())
}

// handOver gives the manager this program, access to the hosts and the files. It returns their folder there.
func (r *remoteApplication) handOver(ctx context.Context, progress func(string)) (dir string, err error) {
	st, err := r.install(ctx, progress)
	if err == nil && r.Program != "" {
		err = r.Link(ctx, r.Program)
	}
	if err == nil {
		err = r.admit(ctx, st.Key, progress)
	}
	if err != nil {
		return "", err
	}
	return r.filesIn(st), r.copy(ctx, st, "")
}

// prepare brings the program and the files to the host of the manager, for a command that only looks. A deployment
// keeps its own: the files go to a draft then. With admit, the manager gets access to the hosts. It returns the folder
// of the copy.
func (r *remoteApplication) prepare(ctx context.Context, admit bool, progress func(string)) (dir string, err error) {
	st, err := r.install(ctx, progress)
	if err == nil && admit {
		err = r.admit(ctx, st.Key, progress)
	}
	if err != nil {
		return "", err
	}
	suffix := remote.Draft
	if r.absent(ctx) {
		suffix = ""
	}
	return r.filesIn(st) + suffix, r.copy(ctx, st, suffix)
}

// admit gives the manager access to the hosts. One that does not answer may have it already, or is not needed.
func (r *remoteApplication) admit(ctx context.Context, key string, progress func(string)) error {
	if r.hosts() == nil {
		return nil
	}
	hosts := embedded.New()
	defer hosts.Close()
	all := ""
	for _, properties := range r.hosts() {
		known, err := hosts.Admit(ctx, properties, key)
		if err != nil {
			progress(err.Error())
		}
		all += known
	}
	return r.SetKnownHosts(ctx, r.folder(), all)
}

// systems are the names of uname, by those of Go.
var systems = map[string]string{"linux/amd64": "Linux x86_64", "linux/arm64": "Linux aarch64"}

// programs returns the files of the programs for a system.
func (r *remoteApplication) programs(system string) ([]string, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	own := runtime.GOOS + "/" + runtime.GOARCH
	dir := cmp.Or(inHome(r.env.Programs), filepath.Dir(self))
	if r.env.Programs == "" && systems[own] != system {
		return nil, fmt.Errorf("%s has the system %s, and this program is for %s: unpack the release for that system, and set manager.programs to its folder", r.env.Manager, system, own)
	}
	var list []string
	for _, name := range []string{"roboconf", "roboconf-agent"} {
		if file := filepath.Join(dir, name); isRegular(file) {
			list = append(list, file)
		}
	}
	if len(list) == 0 || filepath.Base(list[0]) != "roboconf" {
		return nil, fmt.Errorf("find the program for %s: %s has no roboconf", r.env.Manager, dir)
	}
	return list, nil
}

func isRegular(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().IsRegular()
}

// inHome replaces ~ at the beginning of a path.
func inHome(file string) string {
	if rest, found := strings.CutPrefix(file, "~/"); found {
		if dir, err := os.UserHomeDir(); err == nil {
			return filepath.Join(dir, rest)
		}
	}
	return file
}

// copy copies the files of the application to the host of the manager. suffix is "" or remote.Draft.
func (r *remoteApplication) copy(ctx context.Context, st remote.State, suffix string) error {
	copied, err := os.MkdirTemp("", "roboconf-push-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(copied)
	if err := template.CopyModel(ctx, r.dir, copied, r.settingsFiles()...); err != nil {
		return fmt.Errorf("copy %s: %w", r.dir, err)
	}
	keys, there := path.Join(st.Root, "keys", r.folder()), path.Join(r.filesIn(st), ".roboconf")
	if err := r.env.Hand(copied, func(name string, properties map[string]string) error {
		if isHosts(properties) {
			properties["scp.keyfile"], properties["scp.known.hosts.file"] = path.Join(keys, "key"), path.Join(keys, "known_hosts")
		}
		return bringAgents(name, properties, filepath.Join(copied, ".roboconf"), there)
	}); err != nil {
		return err
	}
	return r.Files(ctx, r.folder()+suffix, copied)
}

// settingsFiles returns what a manager reads besides the model. Other environments and their targets stay at home.
func (r *remoteApplication) settingsFiles() []string {
	names := []string{check.SettingsFile, check.ProfileFile, preferences.File, price.Folder}
	for _, properties := range target.Each(r.env.Target) {
		if extra := properties[target.UserDataExtra]; extra != "" {
			names = append(names, path.Clean(filepath.ToSlash(extra)))
		}
	}
	return names
}

// bringAgents copies the agents that a target names to a folder, which is another one later.
func bringAgents(target string, properties map[string]string, dir, later string) error {
	for key, file := range properties {
		if !strings.HasPrefix(key, "embedded.agent") || key == "embedded.agent.args" || file == "" {
			continue
		}
		text, err := embedded.ReadAgent(file)
		if err == nil {
			properties[key] = path.Join(later, target+"."+key)
			err = errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, target+"."+key), text, 0o600))
		}
		if err != nil {
			return fmt.Errorf("copy the agent for %s: %w", key, err)
		}
	}
	return nil
}

// forget removes what prepare brought, after the application was undeployed: also from hosts that left the environment.
// A host that does not answer keeps the public key of the manager, which opens nothing once the private one is removed.
func (r *remoteApplication) forget(ctx context.Context, progress func(string)) error {
	st, err := r.Inspect(ctx, r.folder())
	if err != nil {
		return err
	}
	if r.hosts() != nil && st.Hosts != "" {
		if err := r.dismiss(ctx, st); err != nil {
			progress(fmt.Sprintf("the key of the manager is deleted; its line stays in authorized_keys on hosts that could not be asked: %v", err))
		}
	}
	return r.Uninstall(ctx, r.folder())
}

// dismiss takes the access of the manager back from all hosts. Those that left the environment are reached like the first ones.
func (r *remoteApplication) dismiss(ctx context.Context, st remote.State) (err error) {
	left := strings.Split(st.Hosts, ",")
	for _, properties := range r.hosts() {
		left = slices.DeleteFunc(left, func(host string) bool { return embedded.Has(properties, host) })
	}
	hosts := embedded.New()
	defer hosts.Close()
	for n, properties := range r.hosts() {
		if n == 0 {
			properties["embedded.ip"] = strings.Join(append(left, properties["embedded.ip"]), ", ")
		}
		err = errors.Join(err, hosts.Dismiss(ctx, properties, st.Key))
	}
	return err
}

package remote

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// Application is an application whose manager runs on another host. There, its files are a copy.
type Application struct {
	Options
	conn  *Connection
	name  string
	state State

	ssh     *sshRunner     // that of conn; nil for a Pod
	standIn *client.Client // nil without a Pod or one server
	dismiss func() error

	mu       sync.Mutex
	env      environment.Environment // as the files were read last
	program  string                  // the name of the programs that are used there; "" before the first request
	tunnel   *tunnel
	broken   bool // a request has reported the end of the tunnel
	lent     bool // the next request needs the pod, with the files
	admitted bool // the manager has access to the hosts of env

	stage     stage
	survey    *survey   // of one server that lacked the application or its engine; otherwise nil
	off       error     // why a Machine that exists does not answer
	expires   time.Time // of a Machine
	inspected bool      // state is new
	unapplied bool      // a first push has not got through, so the server keeps program and images for the next one
}

// Options say which application is reached, and by which program.
type Options struct {
	Dir       string    // the folder of the application on this host
	Lock      string    // the file with the last build of its images; it may be missing
	Allow     Consent   // for sources outside of the project
	Serve     string    // the command of the program that starts a gateway
	Committed time.Time // orders programs with one version of the API
	Quiet     bool      // ssh asks nothing, because the terminal shows something else
	Platforms platform.Registry
	Programs  linuxbin.Finder
	Glance    bool // nothing is installed: a host with an older program cannot be asked
	Progress  func(i18n.Text)
	// CommandLine returns a command about the application, as its user would type it.
	CommandLine func(words string) string
	// Machine is the host of a manager in a cloud; nil for any other.
	Machine Machine
	// Last is for one server; "" for any other host. With Restores the data come from a backup, so any server will do.
	Last     LastServer
	Restores bool
	// Pod is the host of a manager in a cluster; nil for SSH. StandIn starts a gateway of this host, see withoutPod
	// and beforeServer.
	Pod     Pod
	StandIn func() (_ *client.Client, disconnect func() error)
}

// Open returns an application in an environment with a manager on another host. It connects with the first request.
func Open(e environment.Environment, o Options) (r *Application, err error) {
	r = &Application{Options: o, env: e, name: NameOf(o.Dir)}
	if r.name == "" {
		return nil, i18n.Errorf("%s has no descriptor with the name of the application", o.Dir)
	}

	if r.Progress == nil {
		r.Progress = func(i18n.Text) {}
	}

	if o.Pod != nil {
		r.conn = &Connection{o.Pod}
	} else if r.conn, err = Connect(e.Manager, o.Quiet); err != nil {
		return nil, err
	} else {
		r.ssh = r.conn.Runner.(*sshRunner)
		r.ssh.uncompressed = e.OneServer()
	}

	if o.StandIn != nil {
		r.standIn, r.dismiss = o.StandIn()
	}

	return r, nil
}

// NameOf returns the name of the application in a folder; "" if it has none.
func NameOf(dir string) string {
	return load.Dir(os.DirFS(dir), load.Options{}, nil).App.Descriptor.Name
}

// Name returns the name of the application.
func (r *Application) Name() string { return r.name }

// Close ends the gateway and the connection. The manager goes on.
func (r *Application) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer r.conn.Close()

	if r.standIn != nil {
		_ = r.dismiss() // it has no manager
	}

	if err := r.tunnel.close(); !r.broken {
		return err
	}

	return nil
}

// install makes sure that the host has this program or a newer one, and selects that. Managers there keep theirs.
func (r *Application) install(ctx context.Context) error {
	own := fmt.Sprintf("program-v%03d-%010d", api.Version, max(0, r.Committed.Unix())) // earlier names have only digits
	r.program = max(own, r.state.Program)                                              // a newer one is never replaced
	if slices.Contains(r.state.Programs, r.program) {
		return nil
	}

	if r.Glance {
		return api.ErrOldManager.Errorf("its manager is an older version")
	}

	programs, err := r.programs(ctx, r.state.System)
	if err != nil {
		return err
	}

	r.Progress(i18n.Textf("copying roboconf to %s", r.conn.String()))
	return r.conn.Install(ctx, own, programs)
}

// admit gives the manager access to the hosts. One that does not answer may have it already, or is not needed.
func (r *Application) admit(ctx context.Context) error {
	if len(r.needAccess()) == 0 || r.admitted {
		return nil
	}

	key, err := r.conn.Key(ctx, r.folder())
	if err != nil {
		return err
	}

	all := ""
	for access, targets := range r.needAccess() {
		for _, properties := range targets {
			known, err := access.Admit(ctx, properties, key)
			if err != nil {
				r.Progress(i18n.FromError(err))
			}
			all += known
		}
	}

	r.admitted = true
	return r.conn.SetKnownHosts(ctx, r.folder(), all)
}

// uninstall removes everything of an application that is not deployed: also its key from hosts that left the
// environment. A host that does not answer keeps the public key, which opens nothing once the private one is removed.
func (r *Application) uninstall(ctx context.Context, volumes bool) error {
	if r.Pod != nil {
		return r.removePod(ctx, volumes)
	}

	st, err := r.conn.Inspect(ctx, r.folder())
	if err != nil || st.Program == "" {
		return err
	}

	for access, targets := range r.needAccess() {
		if st.Hosts == "" {
			break
		}

		key, err := r.conn.Key(ctx, r.folder())
		if err == nil {
			err = access.Dismiss(ctx, targets, strings.Split(st.Hosts, ","), key)
		}

		if err != nil {
			r.Progress(i18n.Textf("the key of the manager is deleted; its line stays in authorized_keys on "+
				"hosts that could not be asked: %s", err))
		}
	}

	r.admitted = false
	return r.conn.Uninstall(ctx, r.folder(), r.sudoPassword())
}

// needAccess returns the targets that the manager reaches with a key of its own, by their platform.
func (r *Application) needAccess() map[platform.Access][]map[string]string {
	all := map[platform.Access][]map[string]string{}
	for _, properties := range target.Each(r.env.Target) {
		if access := r.Platforms.ForTarget(properties).Access; access != nil {
			all[access] = append(all[access], properties)
		}
	}
	return all
}

// source returns the folder of its files there.
func (r *Application) source() string { return path.Join(r.state.Root, "applications", r.folder()) }

// folder is the name of its files there.
func (r *Application) folder() string { return path.Join(r.env.Name, url.PathEscape(r.name)) }

// programs returns the files for a host, by their names there. system is the output of uname -sm.
func (r *Application) programs(ctx context.Context, system string) (files map[string]string, err error) {
	const workbench, agent = string(linuxbin.Workbench), string(linuxbin.Agent)
	files = map[string]string{}

	if dir := inHome(r.env.Programs); dir != "" {
		for _, name := range []string{workbench, agent} {
			if file := filepath.Join(dir, name); isRegular(file) {
				files[name] = file
			}
		}

		if files[workbench] == "" {
			return nil, i18n.Errorf("find the program for %s: %s has no roboconf", r.env.Manager, dir)
		}

		return files, nil
	}

	processor := linuxbin.Processor(strings.TrimPrefix(system, "Linux "))
	if processor == "" {
		return nil, i18n.Errorf("%s has the system %s, and this program is for %s: unpack the release for that "+
			"system, and set manager.programs to its folder", r.env.Manager, system, runtime.GOOS+"/"+runtime.GOARCH)
	}

	files[workbench], err = r.Programs.Find(ctx, processor, linuxbin.Workbench)
	if err != nil {
		return nil, err
	}

	if file, err := r.Programs.Find(ctx, processor, linuxbin.Agent); err == nil { // its plans report a missing one
		files[agent] = file
	}

	for _, other := range []string{"amd64", "arm64"} {
		if file, err := r.Programs.Installed().Find(ctx, other, linuxbin.Agent); err == nil && other != processor {
			files[agent+"-linux-"+other] = file
		}
	}

	return files, nil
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

// Copies returns the folder that has the copies of applications on the host of a manager, as host.sh makes it.
func Copies(home string) string {
	return filepath.Join(home, ".local", "share", "roboconf", "manager", "applications")
}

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

// Application is an application whose manager runs on another host, which has a copy of the application's files.
type Application struct {
	Options
	conn  *Connection
	name  string
	state State

	ssh          *sshRunner     // the runner of conn; nil for a Pod
	standIn      *client.Client // nil unless there is a Pod or a one-server environment
	closeStandIn func() error

	mu           sync.Mutex
	env          environment.Environment // as last read from the files
	program      string                  // the name of the installed version in use; "" before the first request
	tunnel       *tunnel
	tunnelBroken bool // a request has already reported that the tunnel was closed
	lent         bool // the next request needs the pod, with the files; see Lend
	admitted     bool // the manager has access to the hosts of env

	stage serverStage
	// survey describes the server of a one-server environment that lacked the application or its engine. Otherwise it
	// is nil.
	survey        *serverSurvey
	machineOffErr error     // why a Machine that exists does not answer
	expires       time.Time // when the Machine expires
	stateIsFresh  bool      // state has just been read
	// firstPushPending is set while a first push has not succeeded. The server then keeps the program and the images
	// for the next push.
	firstPushPending bool
}

// Options say which application to reach, and how.
type Options struct {
	Dir       string    // the folder of the application on this host
	Lock      string    // the file with the result of the last image build; it may be missing
	Allow     Consent   // asks for consent to sources outside of the project
	Serve     string    // the subcommand that starts a gateway
	Committed time.Time // tells which of two programs with the same API version is newer
	Quiet     bool      // ssh must not prompt, because the terminal shows something else
	Platforms platform.Registry
	Programs  linuxbin.Finder
	Glance    bool // install nothing, so a host with an older program cannot be queried
	Progress  func(i18n.Text)
	// CommandLine returns a command about the application, as its user would type it.
	CommandLine func(words string) string
	// Machine is the manager's host if that is in a cloud. Otherwise it is nil.
	Machine Machine
	// Last is only set for a one-server environment. If Restores is set, the data come from a backup, so any server is
	// acceptable.
	Last     LastServer
	Restores bool
	// Moves is set for the connections of a move, which may act on an environment that is being moved.
	Moves bool
	// Pod is the manager's host if that is in a cluster; it is nil for SSH. StandIn starts a gateway on this host,
	// which answers while the remote host does not exist yet; see answerWithoutPod and answerBeforeServer.
	Pod     Pod
	StandIn func() (_ *client.Client, disconnect func() error)
}

// Open returns the application in an environment whose manager is on another host. It only connects for the first
// request.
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
		r.standIn, r.closeStandIn = o.StandIn()
	}

	return r, nil
}

// NameOf returns the name of the application in dir, or "" if it has none.
func NameOf(dir string) string {
	return load.Dir(os.DirFS(dir), load.Options{}, nil).App.Descriptor.Name
}

// Name returns the name of the application.
func (r *Application) Name() string { return r.name }

// Close stops the remote gateway and closes the connection. The manager keeps running.
func (r *Application) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer r.conn.Close()

	if r.standIn != nil {
		_ = r.closeStandIn() // the stand-in has no manager that could fail
	}

	if err := r.tunnel.close(); !r.tunnelBroken {
		return err
	}

	return nil
}

// ensureProgram makes sure that the host has this version of the program or a newer one, and selects it in r.program.
// Managers on the host keep running their own version.
func (r *Application) ensureProgram(ctx context.Context) error {
	// The names of older versions have only digits.
	own := fmt.Sprintf("program-v%03d-%010d", api.Version, max(0, r.Committed.Unix()))
	r.program = max(own, r.state.Program) // a newer one is never replaced
	if slices.Contains(r.state.Programs, r.program) {
		return nil
	}

	if r.Glance {
		return api.ErrOldManager.Errorf("its manager is an older version")
	}

	programs, err := r.findPrograms(ctx, r.state.System)
	if err != nil {
		return err
	}

	r.Progress(i18n.Textf("copying roboconf to %s", r.conn.String()))
	return r.conn.Install(ctx, own, programs)
}

// admitManager authorizes the manager's key on the hosts of the environment, and gives the manager their host keys. A
// host that does not answer is only reported, because it may already know the key or may not be needed.
func (r *Application) admitManager(ctx context.Context) error {
	if len(r.targetsNeedingAccess()) == 0 || r.admitted {
		return nil
	}

	key, err := r.conn.Key(ctx, r.remoteName())
	if err != nil {
		return err
	}

	knownHosts := ""
	for access, targets := range r.targetsNeedingAccess() {
		for _, properties := range targets {
			known, err := access.Admit(ctx, properties, key)
			if err != nil {
				r.Progress(i18n.FromError(err))
			}
			knownHosts += known
		}
	}

	r.admitted = true
	return r.conn.SetKnownHosts(ctx, r.remoteName(), knownHosts)
}

// uninstall removes everything of an application that is not deployed from the manager's host. It also removes the
// manager's key from the hosts, including hosts that have left the environment. A host that does not answer keeps the
// public key, which is useless once the private key is removed.
func (r *Application) uninstall(ctx context.Context, volumes bool) error {
	if r.Pod != nil {
		return r.removePod(ctx, volumes)
	}

	st, err := r.conn.Inspect(ctx, r.remoteName())
	if err != nil || st.Program == "" {
		return err
	}

	for access, targets := range r.targetsNeedingAccess() {
		if st.Hosts == "" {
			break
		}

		key, err := r.conn.Key(ctx, r.remoteName())
		if err == nil {
			err = access.Dismiss(ctx, targets, strings.Split(st.Hosts, ","), key)
		}

		if err != nil {
			r.Progress(i18n.Textf("the key of the manager is deleted; its line stays in authorized_keys on "+
				"hosts that could not be asked: %s", err))
		}
	}

	r.admitted = false
	return r.conn.Uninstall(ctx, r.remoteName(), r.sudoPassword())
}

// targetsNeedingAccess returns the targets that the manager reaches with its own key, grouped by their platform's
// Access.
func (r *Application) targetsNeedingAccess() map[platform.Access][]map[string]string {
	all := map[platform.Access][]map[string]string{}
	for _, properties := range target.Each(r.env.Target) {
		if access := r.Platforms.ForTarget(properties).Access; access != nil {
			all[access] = append(all[access], properties)
		}
	}
	return all
}

// remoteSourceDir returns the folder of the application's files on the manager's host.
func (r *Application) remoteSourceDir() string {
	return path.Join(r.state.Root, "applications", r.remoteName())
}

// remoteName returns the relative path, ENVIRONMENT/APPLICATION, that identifies the application on the manager's host.
func (r *Application) remoteName() string {
	return path.Join(r.env.DeployedName(), url.PathEscape(r.name))
}

// findPrograms returns the local executables to copy to a host, keyed by their names on that host. system is the output
// of uname -sm.
func (r *Application) findPrograms(ctx context.Context, system string) (files map[string]string, err error) {
	const workbench, agent = string(linuxbin.Workbench), string(linuxbin.Agent)
	files = map[string]string{}

	if dir := expandHome(r.env.Programs); dir != "" {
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

	if file, err := r.Programs.Find(ctx, processor, linuxbin.Agent); err == nil { // the plans report a missing agent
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

// expandHome replaces ~/ at the start of a path with the user's home folder.
func expandHome(file string) string {
	if rest, found := strings.CutPrefix(file, "~/"); found {
		if dir, err := os.UserHomeDir(); err == nil {
			return filepath.Join(dir, rest)
		}
	}
	return file
}

// Copies returns the folder in which host.sh keeps the copies of applications on a manager's host.
func Copies(home string) string {
	return filepath.Join(home, ".local", "share", "roboconf", "manager", "applications")
}

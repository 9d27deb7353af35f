// Package docker manages containers over the API of a container engine.
//
// It works with any engine with API 1.41 or newer, including the service of Podman. Everything that it creates has
// labels, so that it is found again after a crash and from any folder.
package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
)

// These labels are set on everything that this package creates. LabelDeployment holds the name of the deployment.
// Machines also have the labels of their target.Key.
const (
	LabelDeployment = "rbc.deployment"
	LabelDomain     = "rbc.domain"
	LabelApp        = "rbc.app"
	LabelScope      = "rbc.scope"
	LabelGen        = "rbc.gen"
	// LabelRole is "broker", "machine", "one-off" or "workshop" for a container, and "base" or "machine" for an image.
	LabelRole     = "rbc.role"
	LabelPackages = "rbc.packages" // the packages that were requested for an image
)

// Engine is a connection to an engine. Its methods may be called from any goroutine.
type Engine struct {
	// StartLimit is how long the build container of another program may exist without running, before it is removed.
	// Zero means one minute.
	StartLimit time.Duration

	api  *client.Client
	host string

	removeMu sync.Mutex // see removeContainer
	copyMu   sync.Mutex // see copyVolume

	// hostAccessOnce guards the detection of canMount and remapsUsers, see detectHostAccess.
	hostAccessOnce sync.Once
	canMount       bool
	remapsUsers    bool

	// building maps the tags of the images that are being built to a channel that is closed afterwards.
	building sync.Map
	// reportedPulls holds the images whose pull was reported and has not succeeded. Further attempts are not reported.
	reportedPulls sync.Map
	// failedPulls maps the name of an image to its *failedPull.
	failedPulls sync.Map
}

// ErrNoEngine means that no engine was found at the usual addresses. ErrPermission means that this user may not use the
// engine.
var (
	ErrNoEngine   = i18n.Errorf("no container engine answers")
	ErrPermission = i18n.Errorf("the container engine refuses this user")
)

// Discovery contains what is needed to find an engine: environment variables and files.
type Discovery struct {
	Env  func(name string) string
	Home string
	UID  int
	FS   fs.FS // the root of the file system
	// Known is the address of an engine that has containers of the deployment, or empty. If it is set, only this engine
	// and the engine at DOCKER_HOST are tried.
	Known string
}

// HostDiscovery returns the Discovery for this process.
func HostDiscovery() Discovery {
	home, _ := os.UserHomeDir() // when empty, fewer addresses are tried
	return Discovery{Env: os.Getenv, Home: home, UID: os.Getuid(), FS: os.DirFS("/")}
}

// Candidates returns the addresses where an engine may run, in order of preference: the known address, DOCKER_HOST, the
// context of the docker command, then the usual sockets that exist. System sockets come before the user's sockets
// (rootless engines, Podman).
func (d Discovery) Candidates() []string {
	var list []string
	if d.Known != "" {
		list = append(list, d.Known)
	}

	if host := d.Env("DOCKER_HOST"); host != "" && host != d.Known {
		list = append(list, host)
	}

	if list != nil {
		return list
	}

	if host := d.contextHost(); host != "" {
		list = append(list, host)
	}

	runtimeDir := d.Env("XDG_RUNTIME_DIR")
	if !filepath.IsAbs(runtimeDir) { // relative paths must be ignored according to the XDG Base Directory Specification
		runtimeDir = fmt.Sprintf("/run/user/%d", d.UID)
	}

	for _, socket := range []string{
		"/var/run/docker.sock", runtimeDir + "/docker.sock", filepath.Join(d.Home, ".docker/run/docker.sock"),
		runtimeDir + "/podman/podman.sock", "/run/podman/podman.sock",
	} {
		if _, err := fs.Stat(d.FS, strings.TrimPrefix(socket, "/")); err == nil {
			list = append(list, "unix://"+socket)
		}
	}

	return list
}

// contextHost returns the engine address in the current context of the docker command, or "" for the default context.
func (d Discovery) contextHost() string {
	dir := d.Env("DOCKER_CONFIG")
	if dir == "" {
		dir = filepath.Join(d.Home, ".docker")
	}

	name := d.Env("DOCKER_CONTEXT")
	if name == "" {
		var config struct{ CurrentContext string }
		d.readJSON(filepath.Join(dir, "config.json"), &config)
		name = config.CurrentContext
	}

	if name == "" || name == "default" {
		return ""
	}

	root := strings.TrimPrefix(filepath.Join(dir, "contexts/meta"), "/")
	entries, err := fs.ReadDir(d.FS, root)
	if err != nil {
		return ""
	}

	for _, e := range entries {
		var meta struct {
			Name      string
			Endpoints map[string]struct{ Host string }
		}

		d.readJSON(filepath.Join(dir, "contexts/meta", e.Name(), "meta.json"), &meta)

		if meta.Name == name {
			return meta.Endpoints["docker"].Host
		}
	}

	return ""
}

// readJSON parses a JSON file into v. If the file cannot be read, v is unchanged.
func (d Discovery) readJSON(name string, v any) {
	if text, err := fs.ReadFile(d.FS, strings.TrimPrefix(name, "/")); err == nil {
		_ = json.Unmarshal(text, v) // an invalid file contains no address
	}
}

// connectTimeout limits the time to connect to one address.
const connectTimeout = 5 * time.Second

// Connect returns a connection to the first engine that answers. If host is not "", only that address is tried.
func Connect(ctx context.Context, d Discovery, host string) (*Engine, error) {
	hosts := d.Candidates()
	if host != "" {
		hosts = []string{host}
	}

	if len(hosts) == 0 {
		return nil, i18n.Errorf("%w: no socket exists at the usual paths; install Docker or Podman, or set DOCKER_HOST",
			ErrNoEngine)
	}

	var errs []error
	for _, h := range hosts {
		e, err := dial(ctx, h)
		if err == nil {
			return e, nil
		}

		errs = append(errs, i18n.Errorf("%s: %w", h, err))

		if errors.Is(err, fs.ErrPermission) {
			return nil, i18n.Errorf("%w: %s; add the user to the group of the socket, or use a rootless engine",
				ErrPermission, h)
		}
	}

	return nil, i18n.Errorf("%w: %w", ErrNoEngine, errors.Join(errs...))
}

// dial connects to the engine at host, directly or over SSH, and checks that the engine answers.
func dial(ctx context.Context, host string) (*Engine, error) {
	options := []client.Opt{client.WithHost(host), client.WithTLSClientConfigFromEnv()}
	wait := connectTimeout
	if strings.HasPrefix(host, "ssh://") {
		command, err := sshCommand(host)
		if err != nil {
			return nil, err
		}

		wait *= 3 // the SSH connection takes time

		options = []client.Opt{
			client.WithHost("http://docker.example.com"), // the name is never resolved
			client.WithDialContext(func(ctx context.Context, _, _ string) (net.Conn, error) {
				return startCommandConn(ctx, command)
			}),
		}
	}

	api, err := client.New(options...)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if _, err := api.Ping(ctx, client.PingOptions{NegotiateAPIVersion: true}); err != nil {
		_ = api.Close() // the connection was not used
		return nil, addSocketCause(ctx, host, err)
	}

	return &Engine{api: api, host: host}, nil
}

// addSocketCause adds the cause to the error of a request to a local socket. The client drops the cause for a missing
// permission and for a refused connection (doRequest in request.go of moby's client), so this function connects once
// more.
func addSocketCause(ctx context.Context, host string, err error) error {
	path, local := strings.CutPrefix(host, "unix://")
	if !local {
		return err
	}

	conn, dialErr := new(net.Dialer).DialContext(ctx, "unix", path)
	if dialErr == nil {
		_ = conn.Close() // nothing was written
	}

	cause, known := errors.AsType[syscall.Errno](dialErr)
	if !known {
		return err
	}

	advice := i18n.Textf("%w; check that Docker or Podman is running", cause)
	return rewordedError{i18n.Bilingual(i18n.Raw(err.Error()), advice), errors.Join(err, cause)}
}

// Host returns the address of the engine.
func (e *Engine) Host() string { return e.host }

// Client returns the client of the API.
func (e *Engine) Client() *client.Client { return e.api }

// Version returns the negotiated version of the API.
func (e *Engine) Version() string { return e.api.ClientVersion() }

// Close closes the connection.
func (e *Engine) Close() error { return e.api.Close() }

// ListLeftovers returns the names of all containers, networks, volumes and images of a deployment that still exist.
func (e *Engine) ListLeftovers(ctx context.Context, deployment string) ([]string, error) {
	filters := client.Filters{}.Add("label", LabelDeployment+"="+deployment)
	found, err := e.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return nil, i18n.Errorf("look for the containers of %s: %w", deployment, err)
	}

	var names []string
	for _, c := range found.Items {
		names = append(names, strings.TrimPrefix(strings.Join(c.Names, ","), "/"))
	}

	networks, err := e.api.NetworkList(ctx, client.NetworkListOptions{Filters: filters})
	if err != nil {
		return nil, i18n.Errorf("look for the networks of %s: %w", deployment, err)
	}

	for _, n := range networks.Items {
		names = append(names, n.Name)
	}

	volumes, err := e.api.VolumeList(ctx, client.VolumeListOptions{Filters: filters})
	if err != nil {
		return nil, i18n.Errorf("look for the volumes of %s: %w", deployment, err)
	}

	for _, v := range volumes.Items {
		names = append(names, v.Name)
	}

	images, err := e.api.ImageList(ctx, client.ImageListOptions{Filters: filters})
	if err != nil {
		return nil, i18n.Errorf("look for the images of %s: %w", deployment, err)
	}

	for _, i := range images.Items {
		names = append(names, i.RepoTags...)
	}

	return names, nil
}

package cluster

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/platform/cluster/proxylink"
	"github.com/roboconf/workbench/runtime/platform/join"
	"github.com/roboconf/workbench/runtime/platform/requestlog"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// proxies is what a manager keeps for the proxies of its applications: their connections, and their program.
type proxies struct {
	dir      string // the folder of the deployment
	finder   linuxbin.Finder
	log      *slog.Logger
	agentsFS fs.FS
	// passFor is set before the first call of describe.
	passFor func(name string) join.Pass

	mu       sync.Mutex
	links    map[string]*proxyLink
	programs map[string]proxyProgram // by GOARCH; nil until a proxy needs them
}

// proxyProgram is the executable of roboconf for one CPU architecture.
type proxyProgram struct{ file, digest string }

// proxyLink is the manager's side of the proxy of one application.
type proxyLink struct {
	*proxylink.Hub
	logDir string

	mu     sync.Mutex
	served []string
}

func (l *proxyLink) setNames(names []string) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.served = names
}

// names returns the names of the last call of site.Serve, or nil before the first one.
func (l *proxyLink) names() []string {
	l.mu.Lock()
	defer l.mu.Unlock()

	return l.served
}

// of returns the link of an application, which it creates if necessary.
func (all *proxies) of(app string) *proxyLink {
	all.mu.Lock()
	defer all.mu.Unlock()

	if link := all.links[app]; link != nil {
		return link
	}

	logDir := filepath.Join(all.dir, "requests", target.Key{App: app}.Token())
	requests := requestlog.NewWriter(logDir, func(err error) { all.log.Warn("write the request log", "error", err) })
	link := &proxyLink{Hub: proxylink.NewHub(requests.Add), logDir: logDir}

	if all.links == nil {
		all.links = map[string]*proxyLink{}
	}
	all.links[app] = link

	return link
}

// serveReplica implements join.Config.Guest. The pass of a replica has the name of its application.
func (all *proxies) serveReplica(ctx context.Context, app string, conn net.Conn) {
	all.of(app).Serve(ctx, conn)
}

// Open implements fs.FS for join.Config.Plain. It has the agents and the programs of the proxy, by digest.
func (all *proxies) Open(digest string) (fs.File, error) {
	all.mu.Lock()
	defer all.mu.Unlock()

	for _, program := range all.programs {
		if program.digest == digest {
			return os.Open(program.file)
		}
	}

	return all.agentsFS.Open(digest)
}

// describe returns the replicas of the proxy of an application.
func (all *proxies) describe(ctx context.Context, app string) (cluster.Proxy, error) {
	programs, err := all.findPrograms(ctx)
	if err != nil {
		return cluster.Proxy{}, err
	}

	processors := slices.Sorted(maps.Keys(programs))

	var digests []string
	for _, processor := range processors {
		digests = append(digests, join.Uname(processor)+"="+programs[processor].digest)
	}

	pass := all.passFor(app)
	settings, _ := json.Marshal(pass) // Strings can always be encoded.
	proxy := cluster.Proxy{
		Command: cluster.ProxyCommand(
			pass.Address, strings.Join(digests, " "), proxylink.Argument, cluster.SettingsFile),
		Settings: string(settings),
	}

	if len(processors) == 1 {
		proxy.Architecture = processors[0]
	}

	return proxy, nil
}

// findPrograms returns the installed executables of roboconf for Linux. It reads them only once.
func (all *proxies) findPrograms(ctx context.Context) (map[string]proxyProgram, error) {
	all.mu.Lock()
	known := all.programs
	all.mu.Unlock()

	if known != nil {
		return known, nil
	}

	if _, err := all.finder.Find(ctx, runtime.GOARCH, linuxbin.Workbench); err != nil {
		return nil, i18n.Errorf("the proxy downloads its program from the manager: %w", err)
	}

	programs := map[string]proxyProgram{}
	for _, processor := range join.Processors() {
		file, notInstalled := all.finder.Installed().Find(ctx, processor, linuxbin.Workbench)
		if notInstalled != nil {
			continue
		}

		digest, err := digestOf(file)
		if err != nil {
			return nil, err
		}

		programs[processor] = proxyProgram{file, digest}
	}

	all.mu.Lock()
	defer all.mu.Unlock()

	all.programs = programs
	return programs, nil
}

func digestOf(name string) (string, error) {
	file, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer file.Close()

	hash := sha256.New()
	if _, err := io.Copy(hash, file); err != nil {
		return "", err
	}

	return fmt.Sprintf("%x", hash.Sum(nil)), nil
}

// trustProxy tells the programs of a new machine to believe the X-Forwarded-* headers of their callers, whose addresses
// in the cluster change. It leaves out a machine with a published port, which anybody may call.
func trustProxy(all map[string]string) {
	if all[target.PortsKey] != "" {
		return
	}

	for name, value := range map[string]string{
		program.TrustedProxiesVariable: "0.0.0.0/0,::/0",
		program.ForwardedVariable:      "*",
	} {
		if all[cluster.VariablePrefix+name] == "" {
			all[cluster.VariablePrefix+name] = value
		}
	}
}

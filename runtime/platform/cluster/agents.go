package cluster

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/join"
	"github.com/roboconf/workbench/runtime/target"
)

// agentStore keeps agent executables in a folder. At each start, a machine fetches the agent that it was created with,
// so that agent must survive an upgrade of the manager. The file DIGEST is an executable. The empty file DIGEST.TOKEN
// records that the machine with that token may need it.
type agentStore struct {
	dir string
	// digests identifies the agents for new machines, by architecture as uname -m prints it.
	digests map[string]string
}

// openAgentStore writes the current agent executables into dir, and returns the store.
func openAgentStore(dir string, programs map[string][]byte) (agentStore, error) {
	s := agentStore{dir, map[string]string{}}
	err := os.MkdirAll(dir, 0o700)
	for processor, program := range programs {
		digest := fmt.Sprintf("%x", sha256.Sum256(program))
		s.digests[join.Uname(processor)] = digest
		if file := filepath.Join(dir, digest); err == nil && !platform.IsFile(file) {
			err = atomicfile.Write(file, program, 0o600)
		}
	}

	if err != nil {
		return s, i18n.Errorf("store the agents: %w", err)
	}

	return s, nil
}

// String returns the value of cluster.AgentsKey.
func (s agentStore) String() string {
	var items []string
	for _, processor := range slices.Sorted(maps.Keys(s.digests)) {
		items = append(items, processor+"="+s.digests[processor])
	}
	return strings.Join(items, " ")
}

// retain marks the current agents as needed by a machine, so that prune keeps them while the machine exists.
func (s agentStore) retain(key target.Key) (err error) {
	for _, digest := range s.digests {
		err = errors.Join(err, os.WriteFile(filepath.Join(s.dir, digest+"."+key.Token()), nil, 0o600))
	}
	return err
}

// prune removes the older agents that none of the machines needs.
func (s agentStore) prune(machines []target.Key) error {
	files, err := os.ReadDir(s.dir)
	exists := map[string]bool{}
	needed := map[string]bool{}
	for _, key := range machines {
		exists[key.Token()] = true
	}

	for _, digest := range s.digests {
		needed[digest] = true
	}

	for _, file := range files {
		if digest, token, _ := strings.Cut(file.Name(), "."); exists[token] {
			needed[digest] = true
		}
	}

	for _, file := range files {
		if digest, _, _ := strings.Cut(file.Name(), "."); !needed[digest] {
			err = errors.Join(err, os.Remove(filepath.Join(s.dir, file.Name())))
		}
	}

	return err
}

// connection links agents to the broker through the join port of the manager. It does not implement platform.Inviter,
// because a token is bound to its first user, so the second container of a machine would be refused.
type connection struct {
	joinPort platform.Connection
	agents   agentStore
	stop     func()
}

// connect stores the agent executables, and opens the join port through which containers reach the manager.
func connect(_ context.Context, from platform.Provider, m platform.Manager) (platform.Connection, error) {
	p := from.(*provider) // Platform only uses connect with this provider

	programs, err := join.Agents(m)
	if err != nil {
		return nil, err
	}

	p.agents, err = openAgentStore(filepath.Join(m.Dir, "agents"), programs())
	if err != nil {
		return nil, err
	}

	m.Target = map[string]string{target.ManagerAddress: p.managerAddress()}

	proxies := &proxies{dir: m.Dir, finder: m.Programs, log: m.Log, agentsFS: os.DirFS(p.agents.dir)}
	port, err := join.ConnectContainers(p, m, join.Containers{Plain: proxies, Guest: proxies.serveReplica})
	if err != nil {
		return nil, err
	}

	proxies.passFor = port.PassFor
	p.proxies.Store(proxies)

	ctx, cancel := context.WithCancel(context.Background())
	var upkeep sync.WaitGroup
	upkeep.Go(func() { p.keepUp(ctx, m) })

	return connection{port, p.agents, func() {
		cancel()
		upkeep.Wait()
	}}, nil
}

// Route returns the broker settings for the agent of a machine. It also retains the current agents for that machine.
func (c connection) Route(key target.Key, to bus.Settings) (bus.Settings, error) {
	if err := c.agents.retain(key); err != nil {
		return to, i18n.Errorf("keep the agent of %s: %w", key.Scope, err)
	}
	return c.joinPort.Route(key, to)
}

func (c connection) Close() {
	c.stop()
	c.joinPort.Close()
}

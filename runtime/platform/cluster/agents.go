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

// agentStore keeps the programs of agents in a folder. A machine fetches the one that it was created with at each
// start, so that stays after an upgrade of the manager. DIGEST is a program; the empty file DIGEST.TOKEN says who may
// need it.
type agentStore struct {
	dir     string
	digests map[string]string // of the agents for new machines, by the names of uname -m
}

func openAgents(dir string, programs map[string][]byte) (agentStore, error) {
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

// hold keeps the present agents while a machine exists.
func (s agentStore) hold(key target.Key) (err error) {
	for _, digest := range s.digests {
		err = errors.Join(err, os.WriteFile(filepath.Join(s.dir, digest+"."+key.Token()), nil, 0o600))
	}
	return err
}

// prune removes the earlier agents that none of the machines holds.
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

// connection is the port of the manager. It is no platform.Inviter: a token binds to its first user, so the second
// container of a machine would be refused.
type connection struct {
	port   platform.Connection
	agents agentStore
	stop   func()
}

func connect(_ context.Context, from platform.Provider, m platform.Manager) (platform.Connection, error) {
	p := from.(*provider) // Platform pairs them

	programs, err := join.Agents(m)
	if err != nil {
		return nil, err
	}

	p.agents, err = openAgents(filepath.Join(m.Dir, "agents"), programs())
	if err != nil {
		return nil, err
	}

	m.Target = map[string]string{target.ManagerAddress: p.managerAddress()}

	port, err := join.ConnectContainers(p, m, os.DirFS(p.agents.dir))
	if err != nil {
		return nil, err
	}

	closed := make(chan struct{})
	var pruning sync.WaitGroup
	pruning.Go(func() {
		select {
		case <-m.Ready:
			if err := p.agents.prune(slices.Collect(maps.Keys(m.Machines()))); err != nil {
				m.Log.Warn("remove earlier agents", "error", err)
			}
		case <-closed:
		}
	})

	return connection{port, p.agents, sync.OnceFunc(func() {
		close(closed)
		pruning.Wait()
	})}, nil
}

func (c connection) Route(key target.Key, to bus.Settings) (bus.Settings, error) {
	if err := c.agents.hold(key); err != nil {
		return to, i18n.Errorf("keep the agent of %s: %w", key.Scope, err)
	}
	return c.port.Route(key, to)
}

func (c connection) Close() {
	c.stop()
	c.port.Close()
}

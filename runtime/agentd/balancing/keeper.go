package balancing

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/plugin/balancer"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/replicas"
)

// openTimeout limits the wait until the load balancer has opened an address.
const openTimeout = 20 * time.Second

// Options configure a Keeper.
type Options struct {
	Dir   string // the folder of the load balancer, which is created when it is needed
	Scope string // the path of the machine
	// Command runs Serve with the folder as a further argument. If it is nil, nothing is folded.
	Command []string
	Log     *slog.Logger
}

// Keeper gives each imported service with replicas an address, and keeps the load balancer running and up to date. Its
// methods may be called concurrently.
type Keeper struct {
	options Options
	// needed gets a value when the pools have changed. Its capacity is 1.
	needed chan struct{}

	mu       sync.Mutex
	entries  []entry
	reserved []uint16
	// unsaved is why the file lacks the last change, or nil.
	unsaved error
	// startErr is why the process could not be started the last time, or nil.
	startErr error
}

// NewKeeper returns a keeper with the pools that an earlier agent process has left.
func NewKeeper(o Options) *Keeper {
	k := &Keeper{options: o, needed: make(chan struct{}, 1)}
	if o.Command == nil {
		return k
	}

	var err error
	if k.entries, err = readEntries(o.Dir); err != nil {
		o.Log.Warn("read the pools of the load balancer: they are created again", "error", err)
	}

	return k
}

// importer returns the value of entry.Importer for an instance.
func (k *Keeper) importer(path string) string { return strings.TrimPrefix(path, k.options.Scope) }

// Reserve sets the ports that new pools must not use.
func (k *Keeper) Reserve(ports []uint16) {
	k.mu.Lock()
	defer k.mu.Unlock()

	k.reserved = ports
}

// Fold returns a recipe in which the replicas of each service are one import. It does not wait for the load balancer.
func (k *Keeper) Fold(r agent.Run) agent.Run {
	services, err := k.assign(&r.View)
	if err != nil || len(services) == 0 { // Open reports the error.
		return r
	}

	return replicas.Fold(r, services)
}

// Open waits until the load balancer listens on the addresses that Fold gives to an instance. It chooses another address
// for one that a program has taken since it was chosen, as after a reboot.
func (k *Keeper) Open(ctx context.Context, v *agent.View) error {
	taken, err := k.tryOpen(ctx, v)
	if len(taken) == 0 {
		return err
	}

	k.remove(func(e entry) bool { return slices.Contains(taken, e.Listen) })
	_, err = k.tryOpen(ctx, v)

	return err
}

// tryOpen is like Open, but returns the addresses that the load balancer cannot open.
func (k *Keeper) tryOpen(ctx context.Context, v *agent.View) (taken []netip.AddrPort, err error) {
	services, err := k.assign(v)
	if err != nil || len(services) == 0 {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()

	var current status
	isUnknown := func(s replicas.Folded) bool {
		_, known := current.Errors[s.Address]
		return !known
	}

	hasAnswered := retry.Until(ctx, func() (isRunning bool) {
		current, isRunning = readStatus(k.options.Dir)
		return isRunning && !slices.ContainsFunc(services, isUnknown)
	})
	if !hasAnswered {
		return nil, i18n.Errorf("start the load balancer for the replicas of %s: %w", services[0].Prefix, k.whySilent())
	}

	for _, s := range services {
		if problem := current.Errors[s.Address]; problem != "" {
			taken = append(taken, s.Address)
			err = i18n.Errorf("open %s for the replicas of a service: %w", s.Address, errors.New(problem))
		}
	}

	return taken, err
}

// whySilent returns the likely reason why the load balancer has not opened an address.
func (k *Keeper) whySilent() error {
	k.mu.Lock()
	defer k.mu.Unlock()

	if err := errors.Join(k.unsaved, k.startErr); err != nil {
		return err
	}

	return i18n.Errorf("it does not answer; see %s", filepath.Join(k.options.Dir, LogFile))
}

// assign returns the services with replicas that an instance imports, and creates the pools that are missing.
func (k *Keeper) assign(v *agent.View) (folded []replicas.Folded, err error) {
	if k.options.Command == nil {
		return nil, nil
	}

	services := replicas.Find(v)

	k.mu.Lock()
	defer k.mu.Unlock()

	importer := k.importer(v.Path)
	for _, s := range services {
		at := slices.IndexFunc(k.entries, func(e entry) bool { return e.Importer == importer && e.Key == s.Key })
		if at < 0 {
			at = len(k.entries)
			if err := k.addLocked(importer, s); err != nil {
				return nil, err
			}
		}

		folded = append(folded, replicas.Folded{Service: s, Address: k.entries[at].Listen})
	}

	return folded, nil
}

// addLocked adds the pool of a service at a free address. The caller must hold mu.
func (k *Keeper) addLocked(importer string, s replicas.Service) error {
	first := s.Replicas[0]
	addresses := candidates(k.options.Dir+" "+importer+" "+s.Key, first, k.reserved)
	at := slices.IndexFunc(addresses, func(address netip.AddrPort) bool {
		return !slices.ContainsFunc(k.entries, func(e entry) bool { return e.Listen == address }) && isFree(address)
	})
	if at < 0 {
		return i18n.Errorf("no loopback address is free for the replicas of %s", s.Prefix)
	}

	e := entry{Importer: importer, Key: s.Key, Pool: balancer.Pool{
		Name:       s.Prefix,
		Listen:     addresses[at],
		Balancing:  first.Balancing,
		HasPrimary: first.PrimaryCheck != "",
	}}
	e.Members = e.nextMembers([]replicas.Service{s})

	k.entries = append(k.entries, e)
	k.saveLocked()

	return nil
}

// Follow gives each pool the replicas that its instance imports now. It must be called after each step of the agent,
// because imports also change without a recipe, for instance while a job runs. It only calls views if there is a pool.
func (k *Keeper) Follow(views func() func(path string) agent.View) {
	k.mu.Lock()
	defer k.mu.Unlock()

	if len(k.entries) == 0 && k.unsaved == nil {
		return
	}

	viewOf := views()
	changed := k.unsaved != nil
	for n, e := range k.entries {
		v := viewOf(k.options.Scope + e.Importer)
		if v.Path == "" {
			continue // After a handover, the program runs before the agent has its model.
		}

		if members := e.nextMembers(replicas.Find(&v)); !slices.Equal(members, e.Members) {
			k.entries[n].Members = members
			changed = true
		}
	}

	if changed {
		k.saveLocked()
	}
}

// Prune removes the pools that only an earlier process of an instance has used.
func (k *Keeper) Prune(v *agent.View) {
	services := replicas.Find(v)
	k.remove(func(e entry) bool {
		isUsed := slices.ContainsFunc(services, func(s replicas.Service) bool { return s.Key == e.Key })
		return e.Importer == k.importer(v.Path) && !isUsed
	})
}

// Release removes the pools of an instance that was undeployed.
func (k *Keeper) Release(path string) {
	k.remove(func(e entry) bool { return e.Importer == k.importer(path) })
}

// remove removes the pools that match.
func (k *Keeper) remove(matches func(entry) bool) {
	k.mu.Lock()
	defer k.mu.Unlock()

	if slices.ContainsFunc(k.entries, matches) {
		k.entries = slices.DeleteFunc(k.entries, matches)
		k.saveLocked()
	}
}

// PoolsOf returns the pools of an instance.
func (k *Keeper) PoolsOf(path string) []balancer.Pool {
	k.mu.Lock()
	defer k.mu.Unlock()

	isOther := func(e entry) bool { return e.Importer != k.importer(path) }

	return poolsOf(slices.DeleteFunc(slices.Clone(k.entries), isOther))
}

// saveLocked writes the pools and tells the load balancer. After an error, Follow tries again. The caller must hold mu.
func (k *Keeper) saveLocked() {
	err := os.MkdirAll(k.options.Dir, 0o700)
	if err == nil {
		err = writeJSON(filepath.Join(k.options.Dir, poolsFile), table{Format: format, Pools: k.entries})
	}

	if err != nil && k.unsaved == nil {
		k.options.Log.Warn("write the pools of the load balancer", "error", err)
	}

	k.unsaved = err

	if current, isRunning := readStatus(k.options.Dir); isRunning {
		_ = process.Signal(current.Process.PID, reloadSignal) // If it has exited, Run starts it again.
	}

	select {
	case k.needed <- struct{}{}:
	default:
	}
}

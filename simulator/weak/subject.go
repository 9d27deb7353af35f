package weak

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/cron"
	"github.com/roboconf/workbench/model/external"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/profile"
)

// Options are the settings of an analysis that do not come from the application's files.
type Options struct {
	Environment string   // "" for the lab
	Accepted    []string // the rules that may act
	Limits      manager.SetLimits
	Seed        uint64
	// MaxInstances is the size limit for applications, because the analysis of a large one takes long. Zero means no
	// limit.
	MaxInstances int
	// NoBackupYet means that a deployment has no good backup, whatever its files say.
	NoBackupYet bool
}

// Accepted returns the names of the rules that may act in a run.
func Accepted(a manager.Automation) (names []string) {
	for _, r := range a.Rules {
		if r.Accepted && !a.Frozen {
			names = append(names, r.Name)
		}
	}
	return names
}

// hosting is the kind of platform that provides a machine.
type hosting uint8

const (
	onEngine  hosting = iota
	onHost            // its volumes are folders of the host, and no rule replaces it
	inCloud           // its volumes outlive it
	inCluster         // the engine replaces it
)

// Subject is an application in the lab or in one environment, ready to be analysed. It is immutable.
type Subject struct {
	Options
	App      *model.Application
	Services *services.Map
	// OneServer means that the environment runs on a single server, and can therefore have backups.
	OneServer bool

	simOptions     simulator.Options
	profileText    string             // the text of the profile
	hosting        map[string]hosting // by the path of the machine
	sharedHosts    []sharedHost
	sharedNodes    []sharedNode
	onOneServer    bool                 // all machines share one server with the manager
	stores         map[string]dataStore // by the path of the replica
	splits         [][]string           // see findSplits
	balancers      []string
	backupInterval time.Duration // the longest time between two backups; 0 without backups

	unconnected []string // see findUnconnected
}

// CheckSize returns the number of instances of an application, and an error if that is above MaxInstances.
func (o Options) CheckSize(app *model.Application) (int, error) {
	count := 0
	for range model.Walk(app.Instances) {
		count++
	}

	if o.MaxInstances > 0 && count > o.MaxInstances {
		return count, i18n.Errorf("there are more than %d instances; lower the counts, or try single faults with "+
			"roboconf what-if", o.MaxInstances)
	}

	return count, nil
}

// Read builds the subject for the given files, which must have no severe problems.
func Read(files fs.FS, r *load.Result, o Options) (*Subject, error) {
	if _, err := o.CheckSize(r.App); err != nil {
		return nil, err
	}

	s := &Subject{Options: o, App: r.App, balancers: Balancers(files, r), onOneServer: true}
	s.simOptions = simulator.Options{Seed: o.Seed, Limits: o.Limits, Targets: defaultTargets(files, r), SkipsRepeats: true}

	var err error
	s.profileText = readText(files, check.ProfileFile)
	if s.profileText != "" {
		s.simOptions.Profile, err = profile.Parse(check.ProfileFile, s.profileText)
		if err != nil {
			return nil, err
		}
	}

	var disposable []string
	if o.Environment != "" {
		if disposable, err = s.readEnvironment(files, r); err != nil {
			return nil, i18n.Errorf("read the environment %s: %w", o.Environment, err)
		}
	}

	s.Services = services.Of(s.App)
	s.findStores(files, r, disposable)
	s.findSplits(disposable)
	s.findUnconnected(r)

	return s, nil
}

// Digest returns a hash that is equal for subjects that have the same report. Comments and layout do not affect it.
func (s *Subject) Digest() [sha256.Size]byte {
	g := s.App.Graph
	declared, _ := json.Marshal([]any{g.Components(), g.Facets(), g.Policies(), s.App.Instances}) // plain values
	return sha256.Sum256(fmt.Appendln(declared, s.Options, s.App.Descriptor.Name, s.App.Scripts, s.App.Traits,
		s.OneServer, s.simOptions.Heals, s.simOptions.Targets, s.profileText, s.hosting,
		s.stores, s.balancers, s.backupInterval, s.unconnected,
		s.splits, s.sharedHosts, s.sharedNodes, s.onOneServer))
}

// readText returns the text of a file, or "" if it cannot be read. roboconf check reports such a file.
func readText(files fs.FS, name string) string {
	text, _, _ := textfile.Read(files, name)
	return text
}

// retryEnabled matches the settings with which a load balancer repeats a request at another backend: "option
// redispatch" in the manual of HAProxy, and an upstream of nginx, whose proxy_next_upstream is "error timeout" by
// default.
var retryEnabled = regexp.MustCompile(`(?m)^\s*(option\s+redispatch|proxy_next_upstream\s+error|upstream\s+\S+\s*\{)`)

// retryDisabled matches the settings that turn such retries off.
var retryDisabled = regexp.MustCompile(`(?m)^\s*(proxy_next_upstream\s+off|retries\s+0\b|no\s+option\s+redispatch)`)

// Balancers returns the components whose templates let them repeat a request at another backend.
func Balancers(files fs.FS, r *load.Result) (components []string) {
	for _, c := range r.App.Graph.Components() {
		if recipeMatches(files, r, c, "templates", retryEnabled) &&
			!recipeMatches(files, r, c, "templates", retryDisabled) {
			components = append(components, c.Name)
		}
	}
	return components
}

// recipeMatches reports whether a file in the given folder of a component's recipe matches a pattern.
func recipeMatches(files fs.FS, r *load.Result, c *model.Component, folder string, pattern *regexp.Regexp) bool {
	for _, owner := range r.App.Graph.Supers(c) {
		if recipe := r.Resources[owner.Name]; recipe != nil {
			return slices.ContainsFunc(recipe, func(file string) bool {
				return path.Dir(file) == folder && pattern.MatchString(readText(files, r.RecipePath(owner.Name, file)))
			})
		}
	}

	return false
}

// defaultTargets returns the keys of the target.properties file that each component has or inherits.
func defaultTargets(files fs.FS, r *load.Result) map[string]map[string]string {
	const file = "target.properties"
	g := r.App.Graph
	all := map[string]map[string]string{}
	for _, c := range g.Components() {
		for _, owner := range g.Supers(c) {
			if all[c.Name] == nil && slices.Contains(r.Resources[owner.Name], file) {
				all[c.Name] = map[string]string{}
				for _, e := range properties.Parse(readText(files, r.RecipePath(owner.Name, file))).Entries {
					all[c.Name][e.Key] = e.Value
				}
			}
		}
	}

	return all
}

// readEnvironment applies the file of the environment to s. It returns the components whose data the environment
// declares disposable.
func (s *Subject) readEnvironment(files fs.FS, r *load.Result) (disposable []string, err error) {
	e, err := config.ReadEnvironment(files, s.Environment)
	if err != nil {
		return nil, err
	}

	if err = properties.Err(e.Problems); err != nil {
		return nil, err
	}

	urls := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(e.Map)) {
		if binding, ok := strings.CutPrefix(key, config.BindPrefix); ok {
			urls[binding] = e.Map[key]
		}
	}

	s.App, _, err = external.Bind(s.App, urls)
	if err != nil {
		return nil, err
	}

	s.OneServer = e.Map[targetkeys.OneServer] == "true"
	s.simOptions.Heals = true // readTargets corrects that

	if !s.OneServer {
		err = s.readTargets(files, r, e)
	} else if e.Map[targetkeys.Backup] != "" {
		s.backupInterval, err = longestGap(cmp.Or(e.Map[targetkeys.BackupSchedule], "0 0 * * *")) // daily by default
	}

	return targetkeys.Items(e.Map[config.KeyDisposable]), err
}

// readTargets finds where the machines of an environment run, from its targets. Only an environment of containers heals.
func (s *Subject) readTargets(files fs.FS, r *load.Result, e config.Environment) error {
	all := map[string]string{}
	for _, element := range slices.Sorted(maps.Keys(e.Targets)) {
		v, err := config.ReadTarget(files, e.Targets[element], func() []*model.Instance { return s.App.Instances })
		if err != nil {
			return err
		}
		target.Put(all, element, v.Map)
	}

	s.hosting = map[string]hosting{}
	hosts := hostIndex{}
	nodeVolumes := map[string][]string{}
	var requests []hostRequest

	for at, i := range model.Walk(s.App.Instances) {
		if !s.isMachine(i) {
			continue
		}

		keys := target.For(all, at, i.Component)
		handler, _ := targetkeys.Find(keys["handler"])
		s.simOptions.Heals = s.simOptions.Heals && handler.Name == "docker"

		switch {
		case handler.IsCluster():
			s.hosting[at] = inCluster
			nodeVolumes[at] = volumesOfOneNode(r, i, keys)
		case handler.IsCloud():
			s.hosting[at] = inCloud
		case handler.Name == "embedded":
			s.hosting[at] = onHost
			requests = append(requests, newHostRequest(at, i, keys))
		default:
			hosts.add(cmp.Or(keys[keyEndpoint], localEngine), at, false)
		}
	}

	s.onOneServer = len(s.hosting) == 0 && len(hosts) <= 1
	hosts.place(requests)
	s.sharedHosts = hosts.shared()
	s.sharedNodes = findSharedNodes(nodeVolumes)

	return nil
}

func (s *Subject) isMachine(i *model.Instance) bool {
	return s.App.Graph.IsMachine(s.App.Graph.Component(i.Component))
}

// longestGap returns the longest time between two consecutive runs of a cron expression, over its next 1,000 runs.
func longestGap(expression string) (gap time.Duration, err error) {
	schedule, err := cron.Parse(expression, "UTC")
	if err != nil {
		return 0, err
	}

	const runs = 1000
	at, more := schedule.Next(simulator.Epoch)
	for n := 0; more && n < runs; n++ {
		last := at
		at, more = schedule.Next(last)
		if more {
			gap = max(gap, at.Sub(last))
		}
	}

	return gap, nil
}

package manager

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/message"
)

// success is what a job has done to its databases. It outlasts the state and the machine of the job (LC-176 to LC-179).
// Its slices are replaced, never changed.
type success struct {
	releases  []string // see jobRelease; in the order of their first success
	covered   int      // number of those that the present databases do not need
	databases []database
	runs      []string // each a release and its dataOfJob; also those on databases that its bindings have left since
	exports   []model.Variable
	images    []string // of the machines on which importers have started; another image waits for the job itself

	returning  bool   // the last rollout is a way back
	returnedTo string // the release that a way back has not run
	withheld   bool   // the job itself was stopped, so importers wait for its next start
	diskLost   bool   // importers on its own machine wait for its next start, because they may need its files
}

// keptReleases limits the lists of a success.
const keptReleases = 100

// jobsSent is what the agent of a machine has got of the successes.
type jobsSent struct {
	current bool
	some    bool // it has ever got a JobsDone
}

func (c *coder) success(s *success) {
	c.Texts(&s.releases)
	codec.Number(c.Coder, &s.covered)

	codec.List(c.Coder, &s.databases, func(d *database) {
		c.Text(&d.path)
		c.Word(&d.prefix)
		c.Word(&d.values)
		c.Flags(&d.binding, &d.durable, &d.lost)
	})

	c.variables(&s.exports)
	c.Texts(&s.images)
	c.Text(&s.returnedTo)
	c.Flags(&s.returning, &s.withheld, &s.diskLost)

	if c.Format >= 14 {
		c.Texts(&s.runs)
	}
}

func (a *app) isJob(i int32) bool { return a.graph.Policy(a.nodes[i].decl.Component).Job }

// image returns the id of the image of a machine; "" unless its software is an image.
func (h *host) image() string {
	if h.choice == nil {
		return ""
	}
	return h.choice.properties[model.DockerImageID]
}

// dataOfJob identifies the data that a job would work on now, if these are known.
func (a *app) dataOfJob(i int32) (id string, known bool) {
	var data []string
	for _, d := range a.databasesOf(i) {
		if d.values == "" {
			return "", false
		}
		data = append(data, d.path, d.values)
	}

	return strings.Join(data, " "), true
}

// skips reports whether the start of a release of a job must not run it.
func (a *app) skips(i int32, release jobRelease) bool {
	s := a.successes[a.nodes[i].path]
	at := release.indexIn(s.releases, "")
	rolledBack := s.returning || release.matches(s.returnedTo)
	if at < 0 || !rolledBack || a.hostOf(i).protocol < message.SyncProtocol {
		return false
	}

	if at < s.covered && a.hasDatabases(i, s) {
		return true
	}

	data, known := a.dataOfJob(i)

	return known && release.indexIn(s.runs, data) >= 0
}

// withSkip marks the start request of a job that must not run.
func (a *app) withSkip(b message.Body) message.Body {
	r, ok := b.(*message.InstanceRequest)
	if !ok || r.Status != lifecycle.DeployedStarted || a.successes[r.Path].releases == nil {
		return b
	}

	if i, ok := a.paths[r.Path]; ok && a.skips(i, a.releaseOf(i, r.Version, "")) {
		marked := *r
		marked.Skip = true
		return &marked
	}

	return b
}

// noteStarted records the success of a started job, and the image of any started instance. from is its former state.
func (a *app) noteStarted(i int32, from lifecycle.State) {
	n := &a.nodes[i]
	if s, known := a.successes[n.path]; a.isJob(i) && (from != n.state || !known) {
		if a.successes == nil {
			a.successes = map[string]success{}
		}

		a.successes[n.path] = a.succeed(i, s)
		a.resendJobs()

		for d := 0; d < len(a.nodes) && !known; d++ { // their reports may have come first
			if a.nodes[d].used && a.nodes[d].state == lifecycle.DeployedStarted {
				a.noteImage(int32(d))
			}
		}
	}

	a.noteImage(i)
}

// succeed returns a success with the present release of its job.
func (a *app) succeed(i int32, s success) success {
	n := &a.nodes[i]
	release := a.releaseOf(i, n.version, n.outdated)
	s.withheld = false
	s.diskLost = false

	if n.outdated == "" || s.exports == nil {
		s.exports = nil
		for _, v := range model.ResolvedExports(a.graph, n.path, n.decl, a.addressOf(i), a.find) {
			s.exports = append(s.exports, model.Variable{Name: v.Name, Value: v.Value})
		}
	}

	s.returnedTo = ""
	if a.skips(i, release) {
		s.returnedTo = release.String()
	}

	if !slices.EqualFunc(s.databases, a.databasesOf(i), func(x, y database) bool { return x.path == y.path }) {
		s.runs = nil // the loss of the former exporters would go unnoticed
	}

	if data, known := a.dataOfJob(i); known {
		s.runs = withRecent(s.runs, release.String()+data)
	}

	if s.returnedTo != "" && a.hasDatabases(i, s) {
		return s
	}

	if !a.hasDatabases(i, s) {
		s.covered = 0
	}

	s.releases = withRecent(s.releases, release.String())
	s.covered = max(s.covered, release.indexIn(s.releases, "")+1)
	s.databases = a.databasesOf(i)

	return s
}

func withRecent(list []string, item string) []string {
	if slices.Contains(list, item) {
		return list
	}
	return append(slices.Clip(list[max(0, len(list)-keptReleases+1):]), item)
}

// noteImage records the image of a started instance with the jobs that it imports from.
func (a *app) noteImage(i int32) {
	image := a.hostOf(i).image()
	if image == "" {
		return
	}

	imports := a.graph.Imports(a.graph.Component(a.nodes[i].decl.Component))
	imported := func(v model.Variable) bool {
		prefix, _ := model.SplitName(v.Name)
		return slices.ContainsFunc(imports, func(imp model.Import) bool { return imp.Prefix == prefix })
	}

	for _, path := range sortedKeys(a.successes) {
		if s := a.successes[path]; !slices.Contains(s.images, image) && slices.ContainsFunc(s.exports, imported) {
			s.images = withRecent(s.images, image)
			a.successes[path] = s
			a.resendJobs()
		}
	}
}

// noteDirection tells the successes whether the rollout that begins is a way back.
func (a *app) noteDirection(back bool) {
	for _, path := range sortedKeys(a.successes) {
		s := a.successes[path]
		s.returning = back
		a.successes[path] = s
	}
}

// noteOperation handles an operation that names a job itself. A stop withholds its exports. A start runs it, unless
// that is a step of the rollout.
func (m *Manager) noteOperation(a *app, d Do) {
	isStep := a.rollout.Open() && d.ID == a.rollout.Correlation()
	if isStep {
		a.noteReplacedJobs(d.Op)
	}

	path := ""
	starts := false
	switch op := d.Op.(type) {
	case Request:
		path = op.Path
		starts = op.State == lifecycle.DeployedStarted
	case DeployAndStart:
		path = op.Path
		starts = true
	case Restart:
		path = op.Path
		starts = true
	case StopAll:
		path = op.Path
	case UndeployAll:
		path = op.Path
	default:
		return
	}
	if path == "" && !starts { // the next start of the application has the order of the first one
		for _, job := range a.doneJobs {
			if i, there := a.paths[job]; there && a.nodes[i].state == lifecycle.DeployedStarted {
				m.noteOperation(a, Do{Op: StopAll{Path: job}})
			}
		}
	}
	s, known := a.successes[path]
	switch {
	case !known, starts && isStep:
		return
	case starts:
		s.returning = false
		s.returnedTo = ""
	default:
		s.withheld = true
	}
	a.successes[path] = s
	m.dirty = true
}

// continueJobs checks the successes against their databases, and tells the agents those that hold.
func (m *Manager) continueJobs() {
	for _, a := range m.appsWith(func(a *app) bool { return a.hadJobs || len(a.successes) > 0 }) {
		var done []string
		for _, path := range sortedKeys(a.successes) {
			a.successes[path] = a.withPresentBindings(a.successes[path])
			i, there := a.paths[path]
			if !there || !a.isJob(i) {
				delete(a.successes, path)
			} else if s := a.successes[path]; !a.hasDatabases(i, s) {
				m.rerun(a, i, s)
			} else if !s.withheld && a.standsAlone(i) {
				done = append(done, path)
			}
		}

		if !slices.Equal(done, a.doneJobs) {
			a.doneJobs = done
			a.hadJobs = true
			a.resendJobs()
		}

		for k := range int32(len(a.hosts)) {
			if h := &a.hosts[k]; !h.jobs.current && h.protocol >= message.SyncProtocol && m.ready(a, k) {
				m.sendJobs(a, k)
			}
		}
	}
}

// standsAlone reports whether the exports of a job say nothing about other software, as those of a binding do.
func (a *app) standsAlone(i int32) bool {
	n := &a.nodes[i]
	return n.parent >= 0 && a.nodes[n.parent].machine && len(n.children) == 0 && model.Consumers(a.graph, n.decl) == nil
}

func (a *app) resendJobs() {
	for k := range a.hosts {
		a.hosts[k].jobs.current = false
	}
}

// sendJobs sends an agent the stored exports that its instances import.
func (m *Manager) sendJobs(a *app, k int32) {
	h := &a.hosts[k]
	topics := a.importedTopics(k)
	var list []message.Import
	for _, path := range a.doneJobs {
		s := a.successes[path]
		if (h.image() != "" && !slices.Contains(s.images, h.image())) ||
			(s.diskLost && a.nodes[a.paths[path]].host == k) {
			continue
		}

		for _, t := range topics {
			vars := slices.DeleteFunc(slices.Clone(s.exports), func(v model.Variable) bool {
				prefix, _ := model.SplitName(v.Name)
				return t != barrier.Topic{App: a.name, Prefix: prefix}
			})

			if len(vars) > 0 {
				list = append(list, message.Import{App: a.name, Prefix: t.Prefix, Path: path, Vars: vars})
			}
		}
	}

	h.jobs.current = true

	if list != nil || h.jobs.some {
		h.jobs.some = true
		m.publish(a.agent(k), &message.JobsDone{Exports: list}, "")
	}
}

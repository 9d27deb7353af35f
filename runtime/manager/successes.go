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

// jobSuccess records what a job has done to its databases. It outlasts the state and the machine of the job (LC-176 to
// LC-179). Its slices are replaced, never modified.
type jobSuccess struct {
	// releases lists the releases that have succeeded, in the order of their first success. See jobRelease.
	releases []string
	// covered is the number of releases at the start of that list that need not run on the current databases.
	covered   int
	databases []database
	// runs has an entry for each release and the result of jobDataID on which it ran. It includes the runs on databases
	// that the bindings of the job no longer refer to.
	runs    []string
	exports []model.Variable
	// images lists the images of the machines on which importers have started. An importer with another image waits for
	// the job itself.
	images []string

	isRollback     bool   // the last rollout is a rollback
	skippedRelease string // the release that a rollback has skipped
	withheld       bool   // the job itself was stopped, so importers wait for its next start
	// diskLost makes importers on the machine of the job wait for its next start, because they may need its files.
	diskLost bool
}

// maxReleases limits the length of the lists in a jobSuccess.
const maxReleases = 100

// jobsSent records what the agent of a machine has been told about finished jobs.
type jobsSent struct {
	upToDate bool // the agent has the current list
	everSent bool // the agent has received a JobsDone at some time
}

// codeSuccess encodes or decodes the recorded success of a job, depending on the direction of the coder.
func (c *coder) codeSuccess(s *jobSuccess) {
	c.Texts(&s.releases)
	codec.Number(c.Coder, &s.covered)

	codec.List(c.Coder, &s.databases, func(d *database) {
		c.Text(&d.path)
		c.Word(&d.prefix)
		c.Word(&d.dataDigest)
		c.Flags(&d.binding, &d.durable, &d.lost)
	})

	c.codeVariables(&s.exports)
	c.Texts(&s.images)
	c.Text(&s.skippedRelease)
	c.Flags(&s.isRollback, &s.withheld, &s.diskLost)

	if c.Format >= 14 {
		c.Texts(&s.runs)
	}
}

func (a *app) isJob(i int32) bool { return a.graph.Policy(a.nodes[i].decl.Component).Job }

// imageID returns the id of the image of a machine, or "" if its software is not an image.
func (h *host) imageID() string {
	if h.target == nil {
		return ""
	}
	return h.target.properties[model.DockerImageID]
}

// jobDataID returns a text that identifies the data on which a job would work now, and whether that data is known.
func (a *app) jobDataID(i int32) (id string, known bool) {
	var data []string
	for _, d := range a.databasesOf(i) {
		if d.dataDigest == "" {
			return "", false
		}
		data = append(data, d.path, d.dataDigest)
	}

	return strings.Join(data, " "), true
}

// shouldSkipJob reports whether a job must not run when the given release is started. That is the case when a rollback
// returns to a release that has already run on the same data.
func (a *app) shouldSkipJob(i int32, release jobRelease) bool {
	s := a.successes[a.nodes[i].path]
	at := release.indexIn(s.releases, "")
	rolledBack := s.isRollback || release.matches(s.skippedRelease)
	if at < 0 || !rolledBack || a.hostOf(i).protocol < message.SyncProtocol {
		return false
	}

	if at < s.covered && a.hasDatabases(i, s) {
		return true
	}

	data, known := a.jobDataID(i)

	return known && release.indexIn(s.runs, data) >= 0
}

// withSkipFlag returns a copy of a start request with Skip set if the request is for a job that must not run. It
// returns all other messages unchanged.
func (a *app) withSkipFlag(b message.Body) message.Body {
	r, ok := b.(*message.InstanceRequest)
	if !ok || r.Status != lifecycle.DeployedStarted || a.successes[r.Path].releases == nil {
		return b
	}

	if i, ok := a.byPath[r.Path]; ok && a.shouldSkipJob(i, a.releaseOf(i, r.Version, "")) {
		marked := *r
		marked.Skip = true
		return &marked
	}

	return b
}

// noteStarted records the success of a started job, and the image of any started instance. from is the previous state
// of the instance.
func (a *app) noteStarted(i int32, from lifecycle.State) {
	n := &a.nodes[i]
	s, known := a.successes[n.path]
	isNewSuccess := from != n.state || !known
	if a.isJob(i) && isNewSuccess {
		if a.successes == nil {
			a.successes = map[string]jobSuccess{}
		}

		a.successes[n.path] = a.updatedSuccess(i, s)
		a.invalidateSentJobs()

		for d := 0; d < len(a.nodes) && !known; d++ { // the importers may have reported first
			if a.nodes[d].inUse && a.nodes[d].state == lifecycle.DeployedStarted {
				a.noteImage(int32(d))
			}
		}
	}

	a.noteImage(i)
}

// updatedSuccess returns s, updated with the current release of the job that has just succeeded.
func (a *app) updatedSuccess(i int32, s jobSuccess) jobSuccess {
	n := &a.nodes[i]
	release := a.releaseOf(i, n.version, n.outdatedValues)
	s.withheld = false
	s.diskLost = false

	if n.outdatedValues == "" || s.exports == nil {
		s.exports = nil
		for _, v := range model.ResolvedExports(a.graph, n.path, n.decl, a.addressOf(i), a.findDecl) {
			s.exports = append(s.exports, model.Variable{Name: v.Name, Value: v.Value})
		}
	}

	s.skippedRelease = ""
	if a.shouldSkipJob(i, release) {
		s.skippedRelease = release.String()
	}

	if !slices.EqualFunc(s.databases, a.databasesOf(i), func(x, y database) bool { return x.path == y.path }) {
		s.runs = nil // the loss of the previous exporters would go unnoticed
	}

	if data, known := a.jobDataID(i); known {
		s.runs = appendBounded(s.runs, release.String()+data)
	}

	if s.skippedRelease != "" && a.hasDatabases(i, s) {
		return s
	}

	if !a.hasDatabases(i, s) {
		s.covered = 0
	}

	s.releases = appendBounded(s.releases, release.String())
	s.covered = max(s.covered, release.indexIn(s.releases, "")+1)
	s.databases = a.databasesOf(i)

	return s
}

// appendBounded appends an item to a copy of list, unless list contains the item. It drops the oldest items so that at
// most maxReleases remain.
func appendBounded(list []string, item string) []string {
	if slices.Contains(list, item) {
		return list
	}
	return append(slices.Clip(list[max(0, len(list)-maxReleases+1):]), item)
}

// noteImage records the image of a started instance with the jobs that it imports from.
func (a *app) noteImage(i int32) {
	image := a.hostOf(i).imageID()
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
			s.images = appendBounded(s.images, image)
			a.successes[path] = s
			a.invalidateSentJobs()
		}
	}
}

// noteRollback records in all successes whether the rollout that is beginning is a rollback.
func (a *app) noteRollback(isRollback bool) {
	for _, path := range sortedKeys(a.successes) {
		s := a.successes[path]
		s.isRollback = isRollback
		a.successes[path] = s
	}
}

// noteJobOperation updates the success of a job for an operation that names the job itself. A stop withholds the
// exports of the job. A start runs the job again, unless the start is a step of the rollout.
func (m *Manager) noteJobOperation(a *app, d Do) {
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

	// After a stop of the whole application, the next start happens in the same order as the first start.
	if path == "" && !starts {
		for _, job := range a.doneJobs {
			if i, exists := a.byPath[job]; exists && a.nodes[i].state == lifecycle.DeployedStarted {
				m.noteJobOperation(a, Do{Op: StopAll{Path: job}})
			}
		}
	}

	s, known := a.successes[path]
	switch {
	case !known, starts && isStep:
		return
	case starts:
		s.isRollback = false
		s.skippedRelease = ""
	default:
		s.withheld = true
	}

	a.successes[path] = s
	m.dirty = true
}

// continueJobs checks the successes against their databases, and tells the agents which successes are still valid. It
// reports whether it has sent any agent a message.
func (m *Manager) continueJobs() (sent bool) {
	for _, a := range m.appsWith(func(a *app) bool { return a.hadJobs || len(a.successes) > 0 }) {
		var done []string
		for _, path := range sortedKeys(a.successes) {
			a.successes[path] = a.withCurrentBindings(a.successes[path])
			i, exists := a.byPath[path]
			if !exists || !a.isJob(i) {
				delete(a.successes, path)
			} else if s := a.successes[path]; !a.hasDatabases(i, s) {
				m.rerunJob(a, i, s)
			} else if !s.withheld && a.isStandalone(i) {
				done = append(done, path)
			}
		}

		if !slices.Equal(done, a.doneJobs) {
			a.doneJobs = done
			a.hadJobs = true
			a.invalidateSentJobs()
		}

		for hostIdx := range int32(len(a.hosts)) {
			h := &a.hosts[hostIdx]
			if !h.jobs.upToDate && h.protocol >= message.SyncProtocol && m.isReady(a, hostIdx) {
				m.sendDoneJobs(a, hostIdx)
				sent = sent || h.jobs.everSent
			}
		}
	}

	return sent
}

// isStandalone reports whether the exports of a job say nothing about other software, unlike the exports of a binding.
func (a *app) isStandalone(i int32) bool {
	n := &a.nodes[i]
	isDirectlyOnMachine := n.parent >= 0 && a.nodes[n.parent].isMachine
	return isDirectlyOnMachine && len(n.children) == 0 && model.Consumers(a.graph, n.decl) == nil
}

// invalidateSentJobs makes continueJobs send the finished jobs to every agent again.
func (a *app) invalidateSentJobs() {
	for k := range a.hosts {
		a.hosts[k].jobs.upToDate = false
	}
}

// sendDoneJobs sends an agent the stored exports of the finished jobs that its instances import.
func (m *Manager) sendDoneJobs(a *app, hostIdx int32) {
	h := &a.hosts[hostIdx]
	topics := a.importedTopics(hostIdx)
	var list []message.Import
	for _, path := range a.doneJobs {
		s := a.successes[path]
		hasOtherImage := h.imageID() != "" && !slices.Contains(s.images, h.imageID())
		hasLostFiles := s.diskLost && a.nodes[a.byPath[path]].host == hostIdx
		if hasOtherImage || hasLostFiles {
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

	h.jobs.upToDate = true

	if list != nil || h.jobs.everSent {
		h.jobs.everSent = true
		m.publish(a.agentTarget(hostIdx), &message.JobsDone{Exports: list}, "")
	}
}

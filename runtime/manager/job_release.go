package manager

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// jobRelease identifies what a job runs (LC-177). It consists of what a plan compares: the version and the values of
// the instance, and the settings of its container.
type jobRelease struct {
	base     string // digest of the files, the values and the image; earlier versions stored only this
	settings string // digest of the variables, the data and the container
}

// String returns the form in which a release is stored.
func (r jobRelease) String() string { return r.base + "-" + r.settings }

// matches reports whether a stored release is equal to r. It also accepts the form that earlier versions stored.
func (r jobRelease) matches(stored string) bool { return stored == r.String() || stored == r.base }

// indexIn returns the position of r in a list of stored releases, or -1. It looks for the release followed by suffix.
func (r jobRelease) indexIn(stored []string, suffix string) int {
	if at := slices.Index(stored, r.String()+suffix); at >= 0 {
		return at
	}

	return slices.Index(stored, r.base+suffix)
}

// releaseOf returns the release of a job on its current machine. If version or values is zero, it is taken from the
// model.
func (a *app) releaseOf(i int32, version message.InstanceVersion, values string) jobRelease {
	host := a.hostOf(i)
	if version.IsZero() || version == a.wantedVersion(i) {
		version = a.versionWithoutSecrets(i)
	}

	settings := []string{fmt.Sprint(version.Deploy, version.Start)}
	if host.target != nil {
		container := containerSettings(host.target.properties)
		for _, key := range sortedKeys(container) {
			settings = append(settings, key, container[key])
		}
	}

	valuesHash := versionHash(cmp.Or(values, a.valuesDigest(i)), host.imageID())

	return jobRelease{
		base:     fmt.Sprintf("%08x%08x", version.Files, valuesHash),
		settings: fmt.Sprintf("%08x", versionHash(settings...)),
	}
}

// versionWithoutSecrets returns the wanted version of an instance without the revisions of its secrets. A rollback does
// not restore secrets, so it would otherwise mistake a job that has succeeded for a new job.
func (a *app) versionWithoutSecrets(i int32) message.InstanceVersion {
	n := &a.nodes[i]
	if n.decl.Data[RevisionsKey] == "" {
		return a.wantedVersion(i)
	}

	decl := *n.decl
	decl.Data = maps.Clone(decl.Data)
	delete(decl.Data, RevisionsKey)

	versions := Versions{graph: a.graph, recipes: a.recipes}

	return versions.Of(n.path, func(path string) *model.Instance {
		if path == n.path {
			return &decl
		}

		return a.findDecl(path)
	})
}

// noteReplacedJobs lets jobs run again when a step of a rollout restarts or undeploys them, whatever reason the plan
// had. Only a rollback is exempt.
func (a *app) noteReplacedJobs(step Op) {
	if a.rollout.IsRollback() {
		return
	}

	for _, job := range sortedKeys(a.successes) {
		if replacesJob(step, job) {
			s := a.successes[job]
			s.skippedRelease = ""
			a.successes[job] = s
		}
	}
}

// replacesJob reports whether a step of a rollout restarts or undeploys the job at the given path.
func replacesJob(step Op, job string) bool {
	switch op := step.(type) {
	case Restart:
		return op.Path == job
	case Request:
		return op.State == lifecycle.NotDeployed && model.Within(job, op.Path)
	}

	return false
}

// completeStoredReleases adds the digest of the settings to the releases that an earlier version of the program skipped
// during a rollback. Otherwise a job would also be skipped when its settings differ.
func (a *app) completeStoredReleases() {
	for _, job := range sortedKeys(a.successes) {
		i, exists := a.byPath[job]
		if !exists || a.hostOf(i).target == nil {
			continue
		}

		s := a.successes[job]
		n := &a.nodes[i]
		if release := a.releaseOf(i, n.version, n.outdatedValues); s.skippedRelease == release.base {
			s.skippedRelease = release.String()
			a.successes[job] = s
		}
	}
}

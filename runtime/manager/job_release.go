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

// jobRelease identifies what a job runs (LC-177). It is made of what a plan compares: the version and the values of the
// instance, and the settings of its container.
type jobRelease struct {
	base     string // a digest of its files, its values and its image; earlier versions stored only this
	settings string // a digest of its variables, its data and its container
}

// String returns the form in which a release is stored.
func (r jobRelease) String() string { return r.base + "-" + r.settings }

// matches reports whether a stored release is this one.
func (r jobRelease) matches(stored string) bool { return stored == r.String() || stored == r.base }

// indexIn returns the position of the release in a stored list, or -1. Each item may have the same suffix.
func (r jobRelease) indexIn(stored []string, suffix string) int {
	if at := slices.Index(stored, r.String()+suffix); at >= 0 {
		return at
	}

	return slices.Index(stored, r.base+suffix)
}

// releaseOf returns the release of a job on its present machine. Zero values stand for those of the model.
func (a *app) releaseOf(i int32, version message.InstanceVersion, values string) jobRelease {
	host := a.hostOf(i)
	if version.IsZero() || version == a.wantedVersion(i) {
		version = a.versionWithoutSecrets(i)
	}

	settings := []string{fmt.Sprint(version.Deploy, version.Start)}
	if host.choice != nil {
		container := containerSettings(host.choice.properties)
		for _, key := range sortedKeys(container) {
			settings = append(settings, key, container[key])
		}
	}

	return jobRelease{
		base:     fmt.Sprintf("%08x%08x", version.Files, checksum(cmp.Or(values, a.valuesDigest(i)), host.image())),
		settings: fmt.Sprintf("%08x", checksum(settings...)),
	}
}

// versionWithoutSecrets is wantedVersion without the revisions of secrets. A rollback does not restore secrets, so it
// would otherwise take a job that has succeeded for a new one.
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

		return a.find(path)
	})
}

// noteReplacedJobs lets the jobs run again that a step of a rollout restarts or undeploys, whatever reason its plan
// had. Only a rollback is exempt.
func (a *app) noteReplacedJobs(step Op) {
	if a.rollout.Returning() {
		return
	}

	for _, job := range sortedKeys(a.successes) {
		if replacesJob(step, job) {
			s := a.successes[job]
			s.returnedTo = ""
			a.successes[job] = s
		}
	}
}

func replacesJob(step Op, job string) bool {
	switch op := step.(type) {
	case Restart:
		return op.Path == job
	case Request:
		return op.State == lifecycle.NotDeployed && model.Within(job, op.Path)
	}

	return false
}

// completeStoredReleases adds the settings to the releases that a rollback of an earlier version has skipped. Otherwise
// a job would also be skipped with other settings.
func (a *app) completeStoredReleases() {
	for _, job := range sortedKeys(a.successes) {
		i, exists := a.paths[job]
		if !exists || a.hostOf(i).choice == nil {
			continue
		}

		s := a.successes[job]
		n := &a.nodes[i]
		if release := a.releaseOf(i, n.version, n.outdated); s.returnedTo == release.base {
			s.returnedTo = release.String()
			a.successes[job] = s
		}
	}
}

package manager

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Versions computes the versions of instances. It is not safe for concurrent use.
type Versions struct {
	graph   *model.Graph
	recipes map[string][]message.File
	known   map[string]message.InstanceVersion // cache by component; Values only says whether values matter
}

// NewVersions returns the versions that a graph and its recipes give to instances.
func NewVersions(g *model.Graph, list []Recipe) *Versions {
	recipes := make(map[string][]message.File, len(list))
	for _, r := range list {
		if len(r.Files) > 0 {
			recipes[r.Component] = sortedFiles(r.Files)
		}
	}
	return &Versions{graph: g, recipes: recipes}
}

// Of returns the version of the instance at path, which must not be a machine. Addresses and imported values do not
// count. find must return the instance and its ancestors.
func (vs *Versions) Of(path string, find model.Finder) message.InstanceVersion {
	inst := find(path)
	v, known := vs.known[inst.Component]
	if !known {
		if vs.graph.Component(inst.Component) == nil { // this happens in a text that is being edited
			return v
		}

		if vs.known == nil {
			vs.known = map[string]message.InstanceVersion{}
		}

		v = vs.computeForComponent(vs.graph.Component(inst.Component))
		vs.known[inst.Component] = v
	}

	if v.Values != 0 {
		values := message.ValuesOf(vs.graph, path, find)
		digest := values.Digest()
		if inst.Data[RevisionsKey] != "" {
			digest += RevisionsIn(inst.Data).usedBy(values.Own, values.Machine).String()
		}
		v.Values = versionHash(digest)
	}

	if data := model.WithDockerNames(inst.Data); len(data) > 0 {
		for _, key := range slices.Sorted(maps.Keys(data)) {
			if key != ByRule && key != model.SurgeOf {
				v.Start = versionHash(fmt.Sprint(v.Start), key, data[key])
			}
		}
	}

	return v
}

// computeForComponent returns the part of a version that all instances of a component share. It assigns each recipe
// file to the operation that must be repeated when the file changes.
func (vs *Versions) computeForComponent(c *model.Component) message.InstanceVersion {
	policy := vs.graph.Policy(c.Name)
	files := inheritedFiles(vs.graph, vs.recipes, c)
	usesScripts := strings.EqualFold(vs.graph.Installer(c), "script")

	// deploys is true if the deployment runs something that may read files and values.
	deploys := slices.ContainsFunc(files, func(f message.File) bool {
		return !usesScripts || isScriptFor(f.Name, lifecycle.Deploy) || f.Name == defaultScript
	})

	installer := model.InstallerFile(vs.graph.Installer(c))
	hasInstallerFile := !usesScripts &&
		slices.ContainsFunc(files, func(f message.File) bool { return f.Name == installer })
	deploy := []string{policy.Packages, policy.User}
	var start, config, all, imports []string
	for _, f := range files {
		if IsProbeFile(f.Name) {
			continue
		}

		entry := f.Name + " " + f.Mode + " " + f.SHA256
		all = append(all, entry)

		isTemplate := strings.HasPrefix(f.Name, templatesFolder)
		isUsedAfterDeploy := (usesScripts && isPostDeployScript(f.Name)) ||
			(hasInstallerFile && isPostDeployInstallerFile(f.Name))

		switch {
		case f.Name == recipeSettings, policy.Synced(f.Name): // the settings that matter are in the policy
		case isTemplate && (policy.Service() || !deploys):
			config = append(config, entry)
		case deploys && !isUsedAfterDeploy:
			deploy = append(deploy, entry)
		default:
			start = append(start, entry)
		}
	}

	if env := string(policy.Variables); env != "" && deploys { // a build may read the variables
		deploy = append(deploy, env)
	} else if env != "" {
		start = append(start, env)
	}

	for _, imp := range vs.graph.Imports(c) {
		imports = append(imports, fmt.Sprint(imp.Full(), imp.Optional, imp.External))
	}

	slices.Sort(imports)
	v := message.InstanceVersion{
		Deploy:  versionHash(deploy...),
		Start:   versionHash(start...),
		Imports: versionHash(imports...),
		Config:  versionHash(config...),
		Files:   versionHash(all...),
	}

	if deploys {
		v.Values = 1
	}
	if policy.Service() {
		v.Run = versionHash(policy.Run, string(policy.Ready.Kind), policy.Ready.Arg)
	}

	return v
}

// These files of a recipe have a special meaning for upgrades.
const (
	recipeSettings  = "recipe.properties"
	templatesFolder = "templates/"
	defaultScript   = "roboconf-templates/default.template"
)

// isScriptFor reports whether a file may be the script of an operation (PL-30).
func isScriptFor(file string, op lifecycle.Operation) bool {
	name, ok := strings.CutPrefix(file, "scripts/"+op.String())
	return (ok && !strings.Contains(name, "/")) || file == "roboconf-templates/"+op.String()+".template"
}

// isPostDeployScript reports whether a file is the script of an operation other than deploy. The deploy script is
// assumed not to read such a file.
func isPostDeployScript(file string) bool {
	return file == model.RunScript || isScriptFor(file, lifecycle.Start) || isScriptFor(file, lifecycle.Update) ||
		isScriptFor(file, lifecycle.Stop) || isScriptFor(file, lifecycle.Undeploy)
}

// isPostDeployInstallerFile is the counterpart of isPostDeployScript for an external installer. It is true for a file
// such as playbooks/start.yml (PL-68).
func isPostDeployInstallerFile(file string) bool {
	folder, name, _ := strings.Cut(file, "/")
	isReservedFolder := folder == "files" || folder == "templates" || folder == "installers"
	if isReservedFolder || strings.Contains(name, "/") {
		return false
	}

	name, _, _ = strings.Cut(name, ".")
	laterOps := []lifecycle.Operation{lifecycle.Start, lifecycle.Update, lifecycle.Stop, lifecycle.Undeploy}

	return slices.ContainsFunc(laterOps, func(op lifecycle.Operation) bool { return name == op.String() })
}

// IsProbeFile reports whether a file of a recipe contains probes, their parameters or their parsed form. No recipe
// reads such a file.
func IsProbeFile(name string) bool {
	if strings.HasPrefix(name, filesFolder) {
		return false
	}

	return strings.HasSuffix(name, message.ParsedProbes) ||
		strings.HasSuffix(strings.TrimSuffix(name, ".properties"), ".measures")
}

// versionHash hashes texts into one field of a version. The result is at least 2, because 0 and 1 have special
// meanings.
func versionHash(texts ...string) uint32 {
	h := fnv.New32a()
	for _, text := range texts {
		_, _ = h.Write(append([]byte(text), 0)) // a hash never fails
	}
	return max(h.Sum32(), 2)
}

// UpgradeOf returns the kind of upgrade that an instance needs to get from one version to another. An instance that is
// not upgraded in place gets new imports immediately, and new values without a deployment.
func UpgradeOf(from, to message.InstanceVersion, inPlace bool) message.Upgrade {
	if !inPlace {
		from.Imports = to.Imports
		from.Values = to.Values
	}
	return from.To(to)
}

// wantedVersion returns the version that the model gives to an instance that is not a machine.
func (a *app) wantedVersion(i int32) message.InstanceVersion {
	n := &a.nodes[i]
	if n.cachedWanted.IsZero() {
		if a.versions == nil {
			a.versions = &Versions{graph: a.graph, recipes: a.recipes}
		}
		n.cachedWanted = a.versions.Of(n.path, a.findDecl)
	}

	return n.cachedWanted
}

// pinVersions must be called before a change of the model. It assumes that deployed instances whose agent reports no
// version have the current version, so that the change becomes visible. It also clears the cached versions.
func (a *app) pinVersions(list []int32) {
	for _, i := range list {
		n := &a.nodes[i]
		if !n.isMachine && n.state != lifecycle.NotDeployed && n.version.IsZero() {
			n.version = a.wantedVersion(i)
		}
		n.cachedWanted = message.InstanceVersion{}
	}

	a.versions = nil
}

// recordReportedVersion records the version and the number of crashes from a report of an agent. It must be called
// before the state is updated. If the report has no version, an instance that starts is assumed to have the current
// files, unless it keeps its own.
func (a *app) recordReportedVersion(i int32, report *message.InstanceChanged) {
	n := &a.nodes[i]
	starts := report.Status == lifecycle.Starting && n.state != lifecycle.Starting
	getsCurrentFiles := starts && !a.keepsVersion(i)
	if !report.Version.IsZero() || report.Status == lifecycle.NotDeployed || getsCurrentFiles {
		n.version = report.Version
	}

	n.crashes = int32(min(report.Crashes, model.Unlimited))
}

// keepsVersion reports whether an instance keeps its files, values and imports until it is upgraded.
func (a *app) keepsVersion(i int32) bool {
	n := &a.nodes[i]
	if n.isMachine || a.hostOf(i).protocol <= 0 {
		return false
	}

	return a.inPlace || n.version.Run != 0 || a.graph.Policy(n.decl.Component).Service()
}

// upgradeOf returns the version of a deployed instance, and the kind of upgrade that it needs to match the model.
func (a *app) upgradeOf(i int32) (message.InstanceVersion, message.Upgrade) {
	n := &a.nodes[i]
	if n.isMachine || n.state == lifecycle.NotDeployed {
		return message.InstanceVersion{}, message.UpToDate
	}

	version := n.version
	wanted := a.wantedVersion(i)
	keeps := a.keepsVersion(i)
	if version.IsZero() {
		version = wanted
	}

	need := UpgradeOf(version, wanted, keeps)
	switch {
	case n.outdatedValues != "":
		need = max(need, message.Restart)
	case need < message.Redeploy && !keeps && !isRunningState(n.state): // the next start uses the files that it has
		need = message.UpToDate
	}

	return version, need
}

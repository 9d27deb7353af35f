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
	i := find(path)
	v, known := vs.known[i.Component]
	if !known {
		if vs.graph.Component(i.Component) == nil { // this happens in a text that is being edited
			return v
		}

		if vs.known == nil {
			vs.known = map[string]message.InstanceVersion{}
		}

		v = vs.ofComponent(vs.graph.Component(i.Component))
		vs.known[i.Component] = v
	}

	if v.Values != 0 {
		values := message.ValuesOf(vs.graph, path, find)
		digest := values.Digest()
		if i.Data[RevisionsKey] != "" {
			digest += RevisionsIn(i.Data).usedBy(values.Own, values.Machine).String()
		}
		v.Values = checksum(digest)
	}

	if data := model.WithDockerNames(i.Data); len(data) > 0 {
		for _, key := range slices.Sorted(maps.Keys(data)) {
			if key != ByRule && key != model.SurgeOf {
				v.Start = checksum(fmt.Sprint(v.Start), key, data[key])
			}
		}
	}

	return v
}

// computeForComponent returns the part of a version that all instances of a component share. It assigns each recipe
// file to the operation that must be repeated when the file changes.
func (vs *Versions) ofComponent(c *model.Component) message.InstanceVersion {
	policy := vs.graph.Policy(c.Name)
	files := inherited(vs.graph, vs.recipes, c)
	scripts := strings.EqualFold(vs.graph.Installer(c), "script")

	// deploys is true if the deployment runs something that may read files and values.
	deploys := slices.ContainsFunc(files, func(f message.File) bool {
		return !scripts || serves(f.Name, lifecycle.Deploy) || f.Name == defaultScript
	})

	installer := model.InstallerFile(vs.graph.Installer(c))
	external := !scripts && slices.ContainsFunc(files, func(f message.File) bool { return f.Name == installer })
	deploy := []string{policy.Packages, policy.User}
	var start, config, all, imports []string
	for _, f := range files {
		if IsProbeFile(f.Name) {
			continue
		}

		entry := f.Name + " " + f.Mode + " " + f.SHA256
		all = append(all, entry)

		isTemplate := strings.HasPrefix(f.Name, templatesFolder)
		isUsedAfterDeploy := (scripts && runsLater(f.Name)) || (external && namesLater(f.Name))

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
		Deploy:  checksum(deploy...),
		Start:   checksum(start...),
		Imports: checksum(imports...),
		Config:  checksum(config...),
		Files:   checksum(all...),
	}

	if deploys {
		v.Values = 1
	}
	if policy.Service() {
		v.Run = checksum(policy.Run, string(policy.Ready.Kind), policy.Ready.Arg)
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
func serves(file string, op lifecycle.Operation) bool {
	name, ok := strings.CutPrefix(file, "scripts/"+op.String())
	return (ok && !strings.Contains(name, "/")) || file == "roboconf-templates/"+op.String()+".template"
}

// isPostDeployScript reports whether a file is the script of an operation other than deploy. The deploy script is
// assumed not to read such a file.
func runsLater(file string) bool {
	return file == model.RunScript || serves(file, lifecycle.Start) || serves(file, lifecycle.Update) ||
		serves(file, lifecycle.Stop) || serves(file, lifecycle.Undeploy)
}

// isPostDeployInstallerFile is the counterpart of isPostDeployScript for an external installer. It is true for a file
// such as playbooks/start.yml (PL-68).
func namesLater(file string) bool {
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
func checksum(texts ...string) uint32 {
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
	if n.wanted.IsZero() {
		if a.versions == nil {
			a.versions = &Versions{graph: a.graph, recipes: a.recipes}
		}
		n.wanted = a.versions.Of(n.path, a.find)
	}

	return n.wanted
}

// pinVersions must be called before a change of the model. It assumes that deployed instances whose agent reports no
// version have the current version, so that the change becomes visible. It also clears the cached versions.
func (a *app) pinVersions(list []int32) {
	for _, i := range list {
		n := &a.nodes[i]
		if !n.machine && n.state != lifecycle.NotDeployed && n.version.IsZero() {
			n.version = a.wantedVersion(i)
		}
		n.wanted = message.InstanceVersion{}
	}

	a.versions = nil
}

// recordReportedVersion records the version and the number of crashes from a report of an agent. It must be called
// before the state is updated. If the report has no version, an instance that starts is assumed to have the current
// files, unless it keeps its own.
func (a *app) reportVersion(i int32, b *message.InstanceChanged) {
	n := &a.nodes[i]
	starts := b.Status == lifecycle.Starting && n.state != lifecycle.Starting
	getsCurrentFiles := starts && !a.keepsVersion(i)
	if !b.Version.IsZero() || b.Status == lifecycle.NotDeployed || getsCurrentFiles {
		n.version = b.Version
	}

	n.crashes = int32(min(b.Crashes, model.Unlimited))
}

// keepsVersion reports whether an instance keeps its files, values and imports until it is upgraded.
func (a *app) keepsVersion(i int32) bool {
	n := &a.nodes[i]
	if n.machine || a.hostOf(i).protocol <= 0 {
		return false
	}

	return a.inPlace || n.version.Run != 0 || a.graph.Policy(n.decl.Component).Service()
}

// upgradeOf returns the version of a deployed instance, and the kind of upgrade that it needs to match the model.
func (a *app) upgradeOf(i int32) (message.InstanceVersion, message.Upgrade) {
	n := &a.nodes[i]
	if n.machine || n.state == lifecycle.NotDeployed {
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
	case n.outdated != "":
		need = max(need, message.Restart)
	case need < message.Redeploy && !keeps && !running(n.state): // the next start uses the files that it has
		need = message.UpToDate
	}

	return version, need
}

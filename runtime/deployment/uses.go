package deployment

import (
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/secrets"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/sources"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// TrustIn returns the store of trusted folders, which is located beside root, see Root.
func TrustIn(root string) trust.Store {
	return trust.Store{Dir: filepath.Join(filepath.Dir(root), "trusted")}
}

// TargetUses returns the commands and files on the manager's host that the targets of an environment refer to.
func TargetUses(environment map[string]string) (list []trust.Use) {
	for element, properties := range target.Each(environment) {
		for _, key := range slices.Sorted(maps.Keys(properties)) {
			for _, r := range secret.References(properties[key]) {
				if r.Kind == secret.Command || r.Kind == secret.File {
					line := key + " = " + properties[key]
					where := strings.TrimSuffix("target."+element, ".")
					list = append(list, trust.Use{What: platform.DescribeUse(r), Line: line, Where: where})
				}
			}
		}
	}

	return append(list, KubeconfigUses(environment)...)
}

// KubeconfigUses returns the kubeconfigs that the targets of an environment name. A manager in a pod reads none.
func KubeconfigUses(environment map[string]string) (list []trust.Use) {
	for element, properties := range target.Each(environment) {
		if file := properties[targetkeys.Kubeconfig]; file != "" && os.Getenv(cluster.ServiceVariable) == "" {
			list = append(list, trust.Use{
				What:  i18n.Textf("run the programs of the kubeconfig %s", file),
				Line:  targetkeys.Kubeconfig + " = " + file,
				Where: strings.TrimSuffix("target."+element, "."),
			})
		}
	}

	return list
}

// CheckKubeconfigs refuses an environment whose kubeconfigs the user has not allowed. Unlike references, they need
// permission on the user's own host too, because merely inspecting the environment runs their programs.
func CheckKubeconfigs(root, reference string, environment map[string]string) error {
	uses := KubeconfigUses(environment)
	if len(uses) == 0 {
		return nil
	}

	dir, name := SplitReference(reference)
	missing, err := TrustIn(root).Missing(In(trust.Folder(dir), name), uses)
	if err == nil && len(missing) > 0 {
		err = api.ErrUntrusted.Errorf("%w; to allow that, run roboconf trust add %s",
			&trust.Needed{Folder: name, Uses: missing}, shellword.Join(dir, "-e", name))
	}

	return err
}

// withoutAddress removes an address from the properties, so that they read as the user saw them, when the machine did
// not exist and {{ ip }} was empty. Only IPv4 addresses are removed, because they cannot be part of the syntax of a
// reference.
func withoutAddress(properties map[string]string, address string) map[string]string {
	if ip, err := netip.ParseAddr(address); err != nil || !ip.Is4() {
		return properties
	}

	asked := maps.Clone(properties)
	for key, value := range asked {
		asked[key] = strings.ReplaceAll(value, address, "")
	}

	return asked
}

// hostUses returns the ways in which the machines of an application use this host. Machines that are local processes
// only count if the user wants recipes to run here, where they can do anything.
func hostUses(user platform.HostUser, t *template.Template, source string, granted []string) []trust.Use {
	if user == nil {
		return nil
	}
	return platform.Uses(t.App, t.Targets, func(properties map[string]string, where func(string) string) []trust.Use {
		return user.Uses(secrets.WithoutGranted(withoutProjectMounts(properties, source), granted), where)
	})
}

// Uses returns how the application in a folder would use this host on any platform, in the given environments or by
// default in all of them. It changes nothing.
func (h Host) Uses(dir string, environments ...string) (folder string, uses []trust.Use, err error) {
	t, err := template.Read(dir)
	if err != nil {
		return "", nil, err
	}

	folder, err = absoluteDir(dir)
	// A plan reports errors in the lock file.
	if built, err := readLock(h.Root, folder, ""); err == nil && len(t.Images) > 0 {
		t = t.WithImages(built)
	}

	for _, p := range h.Platforms {
		provider := p.Open(platform.Deployment{Recipes: Run})
		uses = append(uses, hostUses(platform.CapabilitiesOf(provider).HostUser, t, folder, nil)...)
		provider.Close()
	}

	uses = append(uses, sources.Uses(dir, t.GitSources)...)
	if environments == nil {
		uses = append(uses, secretUsesAnywhere(t, dir)...)
	}

	for _, name := range environments {
		uses = append(uses, h.environmentUses(folder, name)...)
	}

	return folder, slices.Concat(uses, secretUsesIn(t, dir, environments), preferenceUses(dir)), err
}

// environmentUses returns the uses that only concern one environment, for the images that were last built for it or else
// for the lab. The plan for that environment reports errors.
func (h Host) environmentUses(folder, name string) []trust.Use {
	e, _ := environment.Open(folder, name)
	p, unknown := h.Platforms.ForEnvironment(e.Target)
	t, unreadable := template.Read(folder)
	if unknown != nil || unreadable != nil || len(t.Images) == 0 {
		return nil
	}

	built, _ := readLock(h.Root, folder, name)
	if len(built.Components) == 0 {
		built, _ = readLock(h.Root, folder, "")
	}

	provider := p.Open(platform.Deployment{Target: e.Target, Recipes: Run})
	defer provider.Close()

	uses := hostUses(platform.CapabilitiesOf(provider).HostUser, t.WithImages(built), folder, nil)

	return slices.DeleteFunc(uses, func(u trust.Use) bool { return !u.InEnvironment })
}

// Trust stores the user's permission for the uses of this host that are both in allowed and in the plan.
func (s *Running) Trust(c Plan, allowed []trust.Use) error {
	uses := slices.DeleteFunc(slices.Clone(c.Uses), func(u trust.Use) bool {
		// The uses of a request are compared as strings, because their descriptions are finished English text.
		same := func(a trust.Use) bool { return a.Line == u.Line && a.Where == u.Where && a.String() == u.String() }
		return !slices.ContainsFunc(allowed, same)
	})

	inEnvironment := slices.DeleteFunc(slices.Clone(uses), func(u trust.Use) bool { return !u.InEnvironment })
	uses = slices.DeleteFunc(uses, func(u trust.Use) bool { return u.InEnvironment })
	if len(inEnvironment) > 0 {
		err := s.opt.Trust.AllowInEnvironment(s.Source, inEnvironment, time.Now())
		if err != nil || len(uses) == 0 {
			return err
		}
	}

	if t, err := template.Read(s.Source); err == nil { // After an error, the plan must be for other files.
		// Earlier permissions for secrets stay, because a deployment in another environment may need them for its next
		// machine.
		everywhere := secrets.NewResolver(s.Source, trust.Store{Dir: s.opt.Trust.Dir}, nil)
		elsewhere, err := everywhere.Allowed(secretUsesAnywhere(t, s.Source))
		if err != nil {
			return err
		}
		uses = append(uses, elsewhere...)
	}

	return s.opt.Trust.Allow(s.Source, uses, time.Now())
}

// Untrusted returns the uses of this host that the user has not allowed.
func (s *Running) Untrusted(c Plan) ([]trust.Use, error) {
	return s.opt.Trust.Missing(s.Source, c.Uses)
}

// checkTrust refuses changes with uses of this host that the user has not allowed.
func (s *Running) checkTrust(c Plan) error {
	missing, err := s.Untrusted(c)
	if err == nil && len(missing) > 0 {
		err = &trust.Needed{Folder: s.Source, Uses: missing}
	}
	return err
}

// permittedProperties returns the properties of a machine: the properties of the deployment, plus those of the model
// that the user has allowed. If some are not allowed, it also returns an error. It is the last check before a command
// runs or a file or variable is read, so nothing happens without permission, whatever requested the machine.
func (s *Running) permittedProperties(m manager.Machine) (map[string]string, error) {
	own := map[string]string{}
	maps.Copy(own, m.Properties)
	for key, value := range m.Properties {
		if name, variable := strings.CutPrefix(key, platform.ShortVariablePrefix); variable {
			own[platform.VariablePrefix+name] = value // This is the key that the model uses.
		}
	}

	var uses []trust.Use
	if user := s.capabilities.HostUser; user != nil {
		asked := withoutProjectMounts(withoutAddress(platform.ModelKeys(own), m.Below), s.forEvent(m.App).Source)
		asked = secrets.WithoutGranted(asked, s.Current().grantedSecrets())
		uses = user.Uses(asked, func(string) string { return m.Path })
	}

	missing, err := s.opt.Trust.Missing(s.Source, uses)
	if err != nil {
		missing = uses
	}

	for _, u := range missing {
		delete(own, u.Key())
	}

	if err == nil && len(missing) > 0 {
		err = &trust.Needed{Folder: s.Source, Uses: missing}
	}

	if key := platform.VariablePrefix + program.LabVariable; s.Environment == "" && own[key] == "" {
		own[key] = "true"
	}

	if s.Environment == "" {
		trustBalancer(own)
	}

	m.Properties = own
	return s.confineToServer(s.provider.Properties(m, s.opt.Agent)), err
}

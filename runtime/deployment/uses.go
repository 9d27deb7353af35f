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
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/sources"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// TrustIn returns the store of trusted folders, which is beside the deployments below a root, see Root.
func TrustIn(root string) trust.Store {
	return trust.Store{Dir: filepath.Join(filepath.Dir(root), "trusted")}
}

// TargetUses returns the commands and files of the host of the manager that the targets of an environment name.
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

// CheckKubeconfigs refuses an environment whose kubeconfigs the user has not allowed. Unlike references, they need that
// on the user's own host too, because a mere look at the environment runs their programs.
func CheckKubeconfigs(root, reference string, environment map[string]string) error {
	uses := KubeconfigUses(environment)
	if len(uses) == 0 {
		return nil
	}

	dir, name := SplitReference(reference)
	missing, err := TrustIn(root).Missing(In(trust.Folder(dir), name), uses)
	if err == nil && len(missing) > 0 {
		err = api.ErrUntrusted.Errorf("%w; to allow that, run roboconf trust add %s",
			&trust.Needed{Folder: name, Uses: missing}, shellword.Join(dir, "--at", name))
	}

	return err
}

// withoutAddress returns the properties as the user saw them: before a machine exists, {{ ip }} is empty. Only IPv4
// addresses are removed, because they cannot be part of the syntax of a reference.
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

// hostUses returns the ways in which the machines of an application use this host. Processes of this host only use it
// if the user wants recipes to run here, where they can do anything.
func hostUses(user platform.HostUser, t *template.Template, source string, granted []string) []trust.Use {
	if user == nil {
		return nil
	}
	return platform.Uses(t.App, t.Targets, func(properties map[string]string, where func(string) string) []trust.Use {
		return user.Uses(secrets.WithoutGranted(outsideProject(properties, source), granted), where)
	})
}

// Uses returns how the application in a folder would use this host, on any platform, in some environments or by
// default in all. It changes nothing.
func (h Host) Uses(dir string, environments ...string) (folder string, uses []trust.Use, err error) {
	t, err := template.Read(dir)
	if err != nil {
		return "", nil, err
	}

	folder, err = absolute(dir)
	if built, err := readLock(h.Root, folder, ""); err == nil && len(t.Images) > 0 { // a plan reports errors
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

	return folder, slices.Concat(uses, secretUsesIn(t, dir, environments), preferenceUses(dir)), err
}

// Trust stores that the user allows uses of this host, as far as a plan has them.
func (s *Running) Trust(c Plan, allowed []trust.Use) error {
	uses := slices.DeleteFunc(slices.Clone(c.Uses), func(u trust.Use) bool {
		// Those of a request have their description in English, not as a value.
		same := func(a trust.Use) bool { return a.Line == u.Line && a.Where == u.Where && a.String() == u.String() }
		return !slices.ContainsFunc(allowed, same)
	})

	if t, err := template.Read(s.Source); err == nil { // otherwise the plan is that of other files
		// A deployment in another environment may need them for its next machine.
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

// permit returns the properties of a machine: those of the deployment, and those that the model may add. It is the last
// check before a command runs, or a file or variable is read. So nothing happens without permission, whatever requested
// the machine.
func (s *Running) permit(m manager.Machine) (map[string]string, error) {
	own := map[string]string{}
	maps.Copy(own, m.Properties)
	for key, value := range m.Properties {
		if name, variable := strings.CutPrefix(key, platform.ShortVariablePrefix); variable {
			own[platform.VariablePrefix+name] = value // as the model has it
		}
	}

	var uses []trust.Use
	if user := s.capabilities.HostUser; user != nil {
		asked := outsideProject(withoutAddress(platform.ModelKeys(own), m.Below), s.about(m.App).Source)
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

	m.Properties = own
	return s.confined(s.provider.Properties(m, s.opt.Agent)), err
}

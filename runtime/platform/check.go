package platform

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/target"
)

// Check is a request to find out whether a target can provide machines.
type Check struct {
	Environment string
	Element     string // the element that has the target, see target.Each
	Properties  map[string]string
	// Named is true if the user named the environment. Only then are secrets read, because the files may come from
	// other people, and only then do quotas and warnings count.
	Named   bool
	Secrets Secrets
}

// Check checks whether the machines of an environment can be created, and describes where they would be. For this host,
// environment and targets are empty.
func (p Platform) Check(
	ctx context.Context, environment string, targets map[string]string, named bool, secrets Secrets,
	programs linuxbin.Finder,
) (where i18n.Text, needs []api.Requirement) {
	d := Deployment{Target: targets, Secrets: secrets}
	if named { // Building an agent takes time.
		d.Programs = programs
	}

	provider := p.Open(d)
	defer provider.Close()

	var places []i18n.Text
	for element, properties := range target.Each(targets) {
		place, more := provider.Check(ctx, Check{environment, element, properties, named, secrets})
		needs = append(needs, more...)
		if !slices.Contains(places, place) {
			places = append(places, place)
		}
	}

	return i18n.Join(", ", places...), needs
}

// FixTargets is the advice for a target that does not work.
const FixTargets = "check .roboconf/targets"

// Probe checks whether a target answers, by calling probe with the properties and their resolved secrets. place
// describes where the target is. A target with secrets is not checked unless Named is set.
func (c Check) Probe(place i18n.Text, probe func(properties map[string]string) error) api.Requirement {
	need := api.Requirement{
		Name:  i18n.Join(" ", "target", i18n.Raw(c.Element)),
		Found: i18n.Textf("%s: everything answers", place),
	}

	for _, value := range c.Properties {
		if !c.Named && len(secret.References(value)) > 0 {
			need.Unchecked = true
			need.Problem = "not checked, because its secrets are not read here"
			need.Fix = i18n.Textf("roboconf deploy -e %s", shellword.Join(c.Environment))
			return need
		}
	}

	known, err := c.Secrets.Resolve(c.Properties)
	if err == nil {
		err = probe(known)
	}

	if err != nil {
		need.Problem = i18n.FromError(err)
		need.Fix = FixTargets
	}

	return need
}

// CheckTargets checks whether this program supports each target of a model, and whether its secrets and variables
// exist.
func (r Registry) CheckTargets(
	targets []template.Target, env func(string) (string, bool), secrets Secrets,
) (needs []api.Requirement) {
	exists := func(name string) bool {
		_, err := secrets.Value(name)
		return err == nil
	}

	for _, t := range targets {
		properties := t.Properties()
		n := api.Requirement{
			Name:  i18n.Textf("%s %s", t.Component, t.ID),
			Found: i18n.Textf("handler %s", HandlerOf(properties)),
		}

		for _, r := range secret.References(t.Text) {
			if r.Kind == secret.Kept && !exists(r.Name) {
				n.Problem, n.Fix = i18n.Textf("the secret %s does not exist",
					r.Name), i18n.Textf("run: roboconf secret set %s", r.Name)
			}

			if _, set := env(r.Name); r.Kind == secret.Variable && !set {
				n.Problem, n.Fix = i18n.Textf("the variable %s is not set", r.Name),
					i18n.Textf("export %s=..., then restart roboconf", r.Name)
			}
		}

		if p := r.ForTarget(properties); HandlerOf(properties) != template.DockerHandler || p.Open == nil {
			n.Problem = i18n.Textf("unsupported handler: %s", HandlerOf(properties))
			n.Fix = "on this host, containers or processes replace these machines"
		} else {
			provider := p.Open(Deployment{})
			if findings := provider.Handler().Check(properties); len(findings) > 0 && findings[0].Severe {
				n.Problem, n.Fix = i18n.Textf("%s %s", findings[0].Key, findings[0].Text), i18n.Textf("fix %s", t.File)
			}
			provider.Close()
		}

		needs = append(needs, n)
	}

	return needs
}

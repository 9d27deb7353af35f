package ssh

import (
	"context"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/platform"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// Place chooses the hosts of new machines for a plan, and reports the machines that would lose their data. It changes
// nothing.
func (p *Provider) Place(ctx context.Context, q platform.Placement) platform.Places {
	places := platform.Places{Hosts: map[string]string{}}

	wanted := sshtarget.Placement{
		Domain:   p.deployment.Domain,
		App:      q.App,
		Leaving:  q.Leaving,
		Machines: map[string]map[string]string{},
	}

	resolved := map[string]string{} // a cache, because resolving a reference may run a command
	for _, m := range q.Machines {
		properties := p.Properties(m, nil)

		if m.MachineID == "" {
			if p.resolveSecrets(properties, resolved) {
				wanted.Machines[m.Path] = properties
			}
			continue
		}

		places.Hosts[m.Path] = m.MachineID

		if named := sshtarget.NamedHost(properties, m.Path); named != "" && named != m.MachineID {
			places.Notes = append(places.Notes, i18n.Textf(
				"warning: %s stays on %s; it moves to %s when it is undeployed and pushed again",
				m.Path, m.MachineID, named))
		}
	}

	places.Notes = append(places.Notes, p.warnWithoutSudo(ctx, q, resolved)...)
	choices, shortages := p.machines.Place(ctx, wanted)
	lists := map[bool][]string{} // by whether the hosts have answered
	for _, m := range q.Machines {
		if choice, ok := choices[m.Path]; ok {
			places.Hosts[m.Path] = choice.Host

			if choice.Loss != "" {
				places.Moves = append(places.Moves, platform.Move{
					Path:    m.Path,
					Host:    choice.Host,
					Loss:    choice.Loss,
					Foreign: choice.Foreign,
				})
			} else if choice.HasData {
				places.Notes = append(places.Notes, i18n.Textf("%s returns to its data on %s", m.Path, choice.Host))
			}

			lists[choice.Certain] = append(lists[choice.Certain], m.Path+" = "+choice.Host)
			notes, blockers := checkSystemPackages(choice, m.Path, q.Packages[m.Path], func(
				packages []string,
			) []string {
				return p.machines.OfferedPackages(ctx, wanted.Machines[m.Path], choice.Host, packages)
			})
			places.Notes = append(places.Notes, notes...)
			places.Blockers = append(places.Blockers, blockers...)
		}
	}

	places.Blockers = append(places.Blockers, shortages...)

	if shortages != nil {
		return places
	}

	if lists[true] != nil {
		places.Notes = append(places.Notes, i18n.Textf("hosts: %s", strings.Join(lists[true], ", ")))
	}
	if lists[false] != nil {
		places.Notes = append(places.Notes, i18n.Textf("hosts, if they are free: %s", strings.Join(lists[false], ", ")))
	}

	return places
}

// resolveSecrets replaces the secret references in properties in place, and returns true if the result is enough to
// query the hosts. A sudo password that the user has not entered yet is left out. cache holds the values that were
// resolved so far, and is updated.
func (p *Provider) resolveSecrets(properties, cache map[string]string) bool {
	for key, text := range properties {
		if _, ok := cache[text]; !ok {
			one, err := p.deployment.Secrets.Resolve(map[string]string{key: text})
			if err != nil && key != sshtarget.PasswordKey {
				return false
			}
			cache[text] = one[key]
		}
		properties[key] = cache[text]
	}

	return true
}

package removal

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// HostsAwayError reports that a deployment cannot be removed, because hosts with its machines do not answer.
type HostsAwayError struct {
	Hosts   []string
	reasons []i18n.Text
}

func (e *HostsAwayError) Error() string { return e.Words().String() }

// Words returns a line for each host, then the remedy.
func (e *HostsAwayError) Words() i18n.Text {
	return i18n.Join("\n", i18n.Join("\n", e.reasons...), "try again when the host answers")
}

// findRemovable returns the machines of a deployment that is being removed. It reports each host that does not answer,
// and gives up those in lost. A silent host is an error only if the stored state may have a machine there, and the host
// is not in lost.
func (r Remains) findRemovable(
	ctx context.Context, provider platform.Provider, lost []string, progress func(i18n.Text),
) ([]platform.Machine, error) {
	all, err := r.Labelled(ctx, provider)
	silent := target.Unanswered{}
	if err != nil && !errors.As(err, &silent) {
		return nil, err
	}

	keeper := platform.CapabilitiesOf(provider).HostKeeper
	stored, unread := r.OnHosts(provider)
	served := map[string]string{} // the path of the machine on each host
	for _, m := range stored {
		if silent[m.ID] == nil && !slices.ContainsFunc(all, func(e platform.Machine) bool { return e.Key == m.Key }) {
			// Its host may have left the environment, in which case no listing includes it.
			seen, err := provider.Handler().Observe(ctx, m.Spec())
			if err != nil {
				silent[m.ID] = err
			} else if seen.Phase != target.Absent {
				all = append(all, m)
			}
		}

		isGivenUp := silent[m.ID] != nil && slices.Contains(lost, m.ID)
		if keeper != nil && isGivenUp {
			if err := keeper.Hosts().GiveUp(ctx, m.Spec()); err != nil { // The next deployment removes the machine.
				return all, err
			}
		}

		served[m.ID] = m.Key.Scope
	}

	notes, err := checkSilentHosts(silent, served, unread == nil, lost)
	for _, note := range notes {
		progress(note)
	}

	return all, err
}

// checkSilentHosts returns notes about the hosts that did not answer, and an error if they prevent the removal of the
// deployment. known is false if the stored state does not tell which hosts have a machine.
func checkSilentHosts(
	silent target.Unanswered, served map[string]string, known bool, lost []string,
) (notes []i18n.Text, err error) {
	var blocking []string
	var reasons []i18n.Text
	for _, host := range slices.Sorted(maps.Keys(silent)) {
		switch path := served[host]; {
		case slices.Contains(lost, host):
			notes = append(notes, i18n.Textf(
				"the host %s is given up; if it comes back, its agent and its instances still run there", host))
		case path != "":
			blocking = append(blocking, host)
			reasons = append(reasons, i18n.Textf("%s has the machine %s: %v", host, path, silent[host]))
		case !known:
			blocking = append(blocking, host)
			reasons = append(reasons, i18n.Textf("%s may have a machine: %v", host, silent[host]))
		default:
			notes = append(notes, i18n.Textf(
				"the host %s could not be asked, and has no machine of this deployment: %v", host, silent[host]))
		}
	}

	if blocking != nil {
		err = &HostsAwayError{blocking, reasons}
	}

	return notes, err
}

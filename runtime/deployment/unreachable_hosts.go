package deployment

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// HostsAwayError reports that a deployment cannot end, because hosts with its machines do not answer.
type HostsAwayError struct {
	Hosts   []string
	reasons []string
}

func (e *HostsAwayError) Error() string {
	return strings.Join(e.reasons, "\n") + "\ntry again when the host answers"
}

// removable returns the machines of a deployment that ends. A host that cannot be asked is named. It is an error only
// if the stored state has a machine there, and the user did not give that host up in lost.
func (f Record) removable(
	ctx context.Context, here platform.Provider, lost []string, progress func(string),
) ([]platform.Machine, error) {
	all, err := f.existing(ctx, here)
	silent := target.Unanswered{}
	if err != nil && !errors.As(err, &silent) {
		return nil, err
	}
	stored, unread := f.storedOnHosts(here)
	served := map[string]string{} // by host that cannot be asked: the path of its machine
	for _, m := range stored {
		if silent[m.ID] == nil && !slices.ContainsFunc(all, func(e platform.Machine) bool { return e.Key == m.Key }) {
			// Its host may have left the environment, and then no list has it.
			seen, err := here.Handler().Observe(ctx, m.Spec())
			if err != nil {
				silent[m.ID] = err
			} else if seen.Phase != target.Absent {
				all = append(all, m)
			}
		}
		served[m.ID] = m.Key.Scope
	}
	notes, err := judgeSilentHosts(silent, served, unread == nil, lost)
	for _, note := range notes {
		progress(note)
	}
	return all, err
}

// judgeSilentHosts returns what a user must know of hosts that could not be asked, and an error if the deployment
// cannot end because of them. known is false if it cannot be read which hosts serve a machine.
func judgeSilentHosts(
	silent target.Unanswered, served map[string]string, known bool, lost []string,
) (notes []string, err error) {
	var blocking, reasons []string
	for _, host := range slices.Sorted(maps.Keys(silent)) {
		switch path := served[host]; {
		case slices.Contains(lost, host):
			notes = append(notes, fmt.Sprintf(
				"the host %s is given up; if it comes back, its agent and its instances still run there", host))
		case path != "":
			blocking = append(blocking, host)
			reasons = append(reasons, fmt.Sprintf("%s has the machine %s: %v", host, path, silent[host]))
		case !known:
			blocking = append(blocking, host)
			reasons = append(reasons, fmt.Sprintf("%s may have a machine: %v", host, silent[host]))
		default:
			notes = append(notes, fmt.Sprintf(
				"the host %s could not be asked, and has no machine of this deployment: %v", host, silent[host]))
		}
	}
	if blocking != nil {
		err = &HostsAwayError{blocking, reasons}
	}
	return notes, err
}

// storedOnHosts returns the machines that the last manager had on hosts. The caller holds the lock.
func (f Record) storedOnHosts(here platform.Provider) (list []platform.Machine, err error) {
	if !f.Platform().Remote {
		return nil, nil
	}
	app, err := f.StoredApp(f.Name)
	for _, st := range app.Statuses {
		if st.MachineID == "" {
			continue
		}
		if !f.platforms.ForTarget(here.Properties(machineOf(st), nil)).HostsStay {
			continue
		}
		spec, err := f.specOf(here, app, st)
		if err != nil {
			return list, err
		}
		m := target.Machine{Key: spec.Key, ID: spec.ID}
		list = append(list, platform.Machine{Machine: m, Properties: spec.Properties})
	}
	return list, err
}

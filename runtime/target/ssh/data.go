package ssh

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// dataLocation says where the latest data of a new machine are. It is zero for a machine that never had any.
type dataLocation struct {
	home    string    // the host that has the data, and that the machine must get
	missing i18n.Text // why the machine cannot get them
	doubt   i18n.Text // why the data may be elsewhere
}

// findData works out where the latest data of a machine are, from the volumes that hosts report and the volumes that
// the ledger knows.
func findData(owner Owner, w hostRequest, answers map[string]hostAnswer, known []Volume) (d dataLocation) {
	if len(w.folders) == 0 {
		return d
	}

	var reported []Volume
	var silent []string
	for _, id := range slices.Sorted(maps.Keys(answers)) {
		reported = append(reported, answers[id].state.volumes...)
		if answers[id].isSilent() && slices.Contains(w.hosts, id) {
			silent = append(silent, id)
		}
	}

	if _, ok := latestVolume(owner, known); !ok && silent != nil {
		d.doubt = i18n.Textf("it may have data on a host that does not answer: %s", strings.Join(silent, ", "))
	}

	last, ok := latestVolume(owner, slices.Concat(reported, known)) // a host may have been renamed
	answer := answers[last.Host]
	switch _, still := latestVolume(owner, answer.state.volumes); {
	case !ok:
	case !slices.Contains(w.hosts, last.Host):
		d.missing = i18n.Textf("its data are on %s, which the target does not give to it", last.Host)
	case answer.isSilent():
		d.missing = i18n.Textf("its data are on %s, which does not answer", last.Host)
	case answer.err == nil && !still:
		d.missing = i18n.Textf("its data were on %s, which does not have them any more", last.Host)
	default:
		d.home = last.Host
	}

	return d
}

// staleData returns a volume that a machine would find in its folders on a host, although its latest data are not
// there.
func (w hostRequest) staleData(id string, st hostState) (Volume, bool) {
	for _, v := range st.volumes {
		if id != w.data.home && slices.ContainsFunc(w.folders, v.overlaps) {
			return v, true
		}
	}
	return Volume{}, false
}

// hasForeignData reports whether the folders of a machine on a host contain data of another owner.
func (w hostRequest) hasForeignData(owner Owner, st hostState) bool {
	return slices.ContainsFunc(st.volumes, func(v Volume) bool {
		return v.Owner != owner && slices.ContainsFunc(w.folders, v.overlaps)
	})
}

// describeDataLoss returns what the user must confirm before a machine gets a host, or "" if there is nothing to
// confirm.
func (w hostRequest) describeDataLoss(id string, st hostState) i18n.Text {
	reason := i18n.Join("; ", w.data.missing, w.data.doubt)
	switch v, ok := w.staleData(id, st); {
	case ok:
		return i18n.Join("; ", reason,
			i18n.Textf("on %s it gets other data: those that %s of %s in %s had there from %s on",
				id, v.Scope, v.App, v.Environment, v.Since.Local().Format(time.DateOnly)))
	case reason != "" && id != w.data.home:
		return i18n.Textf("%s; it starts empty on %s", reason, id)
	}

	return reason
}

var errNoData = i18n.Errorf("it is not created without its data")

// usableHosts returns the candidates for a new machine on which it would neither lack its data nor get foreign data,
// unless the user has allowed that. A host that has the data of another machine of the last plan stays free for that
// machine.
func (s settings) usableHosts(
	answers []hostAnswer, key target.Key, owner Owner, planned map[string]string, l ledger,
) ([]host, error) {
	byID := map[string]hostAnswer{}
	for i, answer := range answers {
		byID[s.hosts[i].ID()] = answer
	}

	w := s.hostRequestFor(key.Scope)
	w.data = findData(owner, w, byID, l.Volumes)
	// a move no longer applies when the data are back
	if to := l.moveOf(key.App, key.Scope); to != "" && w.data.home == "" {
		w.data = dataLocation{home: to}
	}

	if w.data.missing != "" {
		return nil, i18n.Errorf("%w: %s", errNoData, w.data.missing)
	}

	list := slices.DeleteFunc(s.candidateHosts(answers, key, planned), func(on host) bool {
		id := on.ID()
		st := byID[on.ID()].state

		if w.data.home != "" {
			return id != w.data.home
		}

		_, other := w.staleData(id, st)
		return other || slices.ContainsFunc(st.volumes, func(v Volume) bool {
			return v.App == owner.App && v.Environment == owner.Environment &&
				v.Scope != owner.Scope && planned[v.Scope] == id
		})
	})
	if len(list) == 0 && w.data.home != "" {
		return nil, i18n.Errorf("%w: its volumes need the host %s", errNoHost, w.data.home)
	}

	return list, nil
}

package reaction

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// recordAlarm records a hold that users must be told about. It returns the text of the alarm the first time, and ""
// otherwise.
func (s *State) recordAlarm(r *Rule, rec *Record, instance string, h Hold) i18n.Text {
	switch {
	case s.Frozen || !s.Accepted[r.Name.Text]:
		// A rule that cannot run raises no alarm.
	case h.needsAnswer:
		rec.Asks = h.Reason
		return questionText(r.Name.Text, instance, h.Reason)
	case h.isOutage && !s.Outage:
		s.Outage = true
		return outageText(h)
	}

	return ""
}

func questionText(name, instance string, question i18n.Text) i18n.Text {
	return i18n.Textf("rule %s does not repair %s any more: %s (%s)",
		name, instance, question, "roboconf do continue rules "+name)
}

func outageText(h Hold) i18n.Text { return i18n.Textf("nothing is repaired: %s", h.Reason) }

// RecheckOutage clears the alarm about silent machines if enough of them answer again.
func (s *State) RecheckOutage(w World) { s.Outage = s.Outage && outageHold(w).isOutage }

// Alarms returns the sorted texts of the alarms whose cause persists.
func (s *State) Alarms(w World) (list []i18n.Text) {
	list = s.growthAlarms()
	for key, rec := range s.Records {
		if rec.Asks != "" {
			name, instance := SplitKey(key)
			list = append(list, questionText(name, instance, rec.Asks))
		}
	}

	if s.Outage {
		if h := outageHold(w); h.isOutage {
			list = append(list, outageText(h))
		}
	}

	list = slices.AppendSeq(list, maps.Values(s.SickAlarms(w)))
	slices.SortFunc(list, func(a, b i18n.Text) int { return strings.Compare(a.String(), b.String()) })
	return list
}

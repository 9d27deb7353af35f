package reaction

import "time"

func holdGrowth(r *Rule, rec Record, now time.Time, w World) Hold {
	if h := until(rec.Since.Add(minEventDuration), now, "its event must last %s", minEventDuration); h.Reason != "" {
		return h
	}
	young := newSoftware
	if r.Machines {
		young = newMachine
	}
	if !rec.Last.IsZero() && !w.Settled(rec.Touched) {
		if h := until(rec.Last.Add(young), now, "what it added is not started yet"); h.Reason != "" {
			return h
		}
	}
	most := perMinute
	if len(rec.Touched) > 0 {
		most = max(most, w.Alike(rec.Touched[0])/2) // half of them were added: they may double
	}
	if last := since(rec.Recent, now.Add(-time.Minute)); len(last) >= most {
		return until(last[len(last)-most].Add(time.Minute), now, "it adds at most %d instances in a minute", most)
	}
	return Hold{}
}

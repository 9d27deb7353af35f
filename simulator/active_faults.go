package simulator

import "github.com/roboconf/workbench/runtime/fault"

// Faults returns the active faults of the broker, of machines and of their links.
func (w *World) Faults() (list []fault.Fault) {
	add := func(holds bool, f fault.Fault) {
		if holds {
			list = append(list, f)
		}
	}

	add(w.stopped, fault.StopBroker{})
	add(w.away, fault.Partition{})

	for _, c := range w.clients[1:] {
		l := &c.link

		if c.previous != nil && !c.displaced {
			list = append(list, fault.Split{Machine: c.path})
		}

		isLossy := l.drop != 0 || l.dup != 0
		isSlow := l.delay != 0 || l.rate != 0
		hasLinkFault := l.cut || isLossy || isSlow
		sound := !hasLinkFault && !c.paused && c.box.power != off
		if sound || c.box.power == gone {
			continue
		}

		add(c.box.power == off, fault.Crash{Machine: c.path})
		add(c.paused, fault.Pause{Machine: c.path})
		add(l.cut, fault.Partition{Machine: c.path})
		add(l.drop > 0, fault.Drop{Machine: c.path, Rate: l.drop})
		add(l.dup > 0, fault.Duplicate{Machine: c.path, Rate: l.dup})
		add(l.delay > 0, fault.Delay{Machine: c.path, By: l.delay})
		add(l.rate > 0, fault.Limit{Machine: c.path, Rate: l.rate})
	}

	return list
}

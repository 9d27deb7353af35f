package simulator

import "github.com/roboconf/workbench/runtime/fault"

// Faults returns the active faults of the broker, of machines and of their links.
func (w *World) Faults() (list []fault.Fault) {
	add := func(isActive bool, f fault.Fault) {
		if isActive {
			list = append(list, f)
		}
	}

	add(w.brokerStopped, fault.StopBroker{})
	add(w.brokerUnreachable, fault.Partition{})

	for _, c := range w.clients[1:] {
		l := &c.link

		if c.previous != nil && !c.displaced {
			list = append(list, fault.Split{Machine: c.path})
		}

		isLossy := l.drop != 0 || l.dup != 0
		isSlow := l.delay != 0 || l.rate != 0
		hasLinkFault := l.cut || isLossy || isSlow
		isHealthy := !hasLinkFault && !c.paused && c.machine.power != powerOff
		if isHealthy || c.machine.power == powerGone {
			continue
		}

		add(c.machine.power == powerOff, fault.Crash{Machine: c.path})
		add(c.paused, fault.Pause{Machine: c.path})
		add(l.cut, fault.Partition{Machine: c.path})
		add(l.drop > 0, fault.Drop{Machine: c.path, Rate: l.drop})
		add(l.dup > 0, fault.Duplicate{Machine: c.path, Rate: l.dup})
		add(l.delay > 0, fault.Delay{Machine: c.path, By: l.delay})
		add(l.rate > 0, fault.Limit{Machine: c.path, Rate: l.rate})
	}

	return list
}

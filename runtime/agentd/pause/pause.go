// Package pause stops the processes of a container from the inside, because a cluster cannot pause a container.
package pause

import "github.com/roboconf/workbench/internal/sys/procstat"

// Paused is a set of stopped processes.
type Paused struct {
	stopped []procstat.Stat // parents before their children
}

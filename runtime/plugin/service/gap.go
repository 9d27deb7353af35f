package service

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
)

// labReloadTime is how long a program may close its port in a lab, as a development server does after a save.
const labReloadTime = 4 * time.Second

// portGap tracks for how long the port of a program that has been ready is closed. It does no I/O.
type portGap struct {
	inLab      bool
	outputSize int64 // the size of the output when the port was last open
	// closedAt is the age of the program when the port was found closed, or 0 while the port is open.
	closedAt time.Duration
}

// markOpen records that the port is open. outputSize is the size that the output had before the port was checked.
func (g *portGap) markOpen(outputSize int64) {
	g.outputSize = outputSize
	g.closedAt = 0
}

// markClosed records that the port is closed. It returns the state of the program, which is 0 during a reload in a lab,
// and an error whose cause may only be searched for in newer output.
func (g *portGap) markClosed(age time.Duration, outputSize int64, problem i18n.Text) (agent.ServiceState, error) {
	if g.closedAt == 0 {
		g.closedAt = age
	}
	if outputSize < g.outputSize { // the file was shortened
		g.outputSize = 0
	}

	err := adviceError{problem: problem, outputOffset: g.outputSize}

	if g.inLab && age-g.closedAt < labReloadTime {
		return 0, err
	}

	return agent.ServiceUnready, err
}

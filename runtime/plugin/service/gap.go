package service

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
)

// reloadTime is how long a program may close its port in a lab, as a development server does after a save.
const reloadTime = 4 * time.Second

// gap follows the closed port of a program that has been ready. It is pure.
type gap struct {
	inLab  bool
	output int64         // the size of the output when the port was last open
	began  time.Duration // the age at which it was found closed; 0 while it is open
}

// open notes an open port, with the size that the output had before.
func (g *gap) open(output int64) {
	g.output = output
	g.began = 0
}

// closed returns the state, which is 0 during a reload, and an error that only newer output may explain.
func (g *gap) closed(age time.Duration, output int64, problem i18n.Text) (agent.ServiceState, error) {
	if g.began == 0 {
		g.began = age
	}
	if output < g.output { // the file was shortened
		g.output = 0
	}

	err := advised{problem: problem, output: g.output}

	if g.inLab && age-g.began < reloadTime {
		return 0, err
	}

	return agent.ServiceUnready, err
}

package manager

import (
	"github.com/roboconf/workbench/runtime/manager/automation"
	"github.com/roboconf/workbench/runtime/manager/codec"
)

func (c *coder) codeLimits(l *SetLimits) {
	c.Flags(&l.Limited, &l.Lenient)
	codec.Number(c.Coder, &l.Machines)
}

// codeAutomationOp encodes or decodes the fields of the operations on commands and rules.
func (c *coder) codeAutomationOp(p *Op) {
	switch op := (*p).(type) {
	case SetScripts:
		automation.CodeScripts(c.Coder, &op.Scripts)
		*p = op

	case RunCommand:
		c.Text(&op.Command)
		c.Text(&op.By)
		codec.Table(c.Coder, &op.Given, c.Text)
		*p = op

	case SetRule:
		c.Text(&op.Name)
		codec.Small(c.Coder, &op.Do, int(Release)+1)
		*p = op

	case SetJob:
		c.Text(&op.Name)
		c.Flags(&op.Suspend)
		*p = op

	case Raise:
		c.Text(&op.Event)
		c.Text(&op.Path)
		c.Text(&op.Value)
		*p = op

	case SetLimits:
		c.codeLimits(&op)
		*p = op
	}
}

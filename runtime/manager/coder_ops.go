package manager

import (
	"fmt"
	"reflect"

	"github.com/roboconf/workbench/runtime/manager/codec"
)

// emptyOps returns an empty value of each operation. The position in the list, counted from 1, is the number of the
// operation in stored journals, so add new operations at the end.
func emptyOps() []Op {
	return []Op{
		Create{},
		Delete{},
		Request{},
		DeployAndStart{},
		StopAll{},
		UndeployAll{},
		Add{},
		Remove{},
		Rename{},
		Replicate{},
		Resync{},
		SetGraph{},
		Bind{},
		Cancel{},
		LoadTemplate{},
		DeleteTemplate{},
		SetTarget{},
		RemoveTarget{},
		Hint{},
		Associate{},
		SetRecipes{},
		Describe{},
		Recheck{},
		Ping{},
		SetLogLevel{},
		GatherLogs{},
		MoveAgent{},
		LoseAgent{},
		Upgrade{},
		SetScripts{},
		RunCommand{},
		SetRule{},
		SetLimits{},
		Raise{},
		SetValues{},
		Restart{},
		ResetAgent{},
		Reload{},
		Rollout{},
		PauseRollout{},
		ContinueRollout{},
		AbortRollout{},
		PromoteRollout{},
		StartAlone{},
		Weigh{},
		Watch{},
		SetJob{},
		Confirm{},
		LoseVolumes{},
	}
}

// codeOperation encodes or decodes the number of an operation, followed by its fields. The operations are spread over a
// chain of functions, each of which passes the operations that it does not know to the next function.
func (c *coder) codeOperation(p *Op) {
	ops := emptyOps()
	kind := uint64(0)
	for i, op := range ops {
		if !c.Reading && reflect.TypeOf(op) == reflect.TypeOf(*p) {
			kind = uint64(i) + 1
		}
	}

	c.Uint(&kind)

	if kind == 0 || kind > uint64(len(ops)) {
		c.Fail(fmt.Errorf("unknown kind of operation: %d", kind))
		return
	}

	if c.Reading {
		*p = ops[kind-1]
	}

	switch op := (*p).(type) {
	case Create:
		c.codeApplication(&op.Template)
		c.Text(&op.Description)
		c.codeRecipes(&op.Recipes)
		*p = op

	case Request:
		c.Text(&op.Path)
		c.codeLifecycleState(&op.State)
		*p = op

	case DeployAndStart:
		c.Text(&op.Path)
		*p = op

	case StopAll:
		c.Text(&op.Path)
		*p = op

	case UndeployAll:
		c.Text(&op.Path)
		if c.Format >= 2 {
			c.Flags(&op.Software, &op.Now)
		}
		*p = op

	case Add:
		c.Text(&op.Parent)
		c.codeTree(&op.Instance)
		if c.Format >= 7 {
			c.Text(&op.SurgeOf)
		}
		*p = op

	default:
		c.codeModelOp(p)
	}
}

// codeModelOp encodes or decodes the fields of the operations that change an application.
func (c *coder) codeModelOp(p *Op) {
	switch op := (*p).(type) {
	case Remove:
		c.Text(&op.Path)
		c.Flags(&op.Deferred)
		*p = op
	case Rename:
		c.Text(&op.Path)
		c.Text(&op.Name)
		*p = op
	case Replicate:
		c.Text(&op.Path)
		c.Text(&op.Name)
		*p = op
	case SetValues:
		c.Text(&op.Path)
		c.codeOverrides(&op.Overrides)
		if c.Format >= 6 {
			codec.Table(c.Coder, &op.Data, c.Text)
			c.Flags(&op.WithData)
		}
		*p = op
	case Restart:
		c.Text(&op.Path)
		*p = op
	case SetGraph:
		c.codeGraph(&op.Graph)
		*p = op
	case Bind:
		c.Text(&op.Prefix)
		c.Texts(&op.Apps)
		*p = op
	case Cancel:
		c.Text(&op.ID)
		c.Text(&op.Path)
		*p = op
	case SetRecipes:
		c.codeRecipes(&op.Recipes)
		*p = op
	case Describe:
		c.Text(&op.Description)
		*p = op
	case Upgrade:
		c.codeTemplateID(&op.Template)
		*p = op
	default:
		c.codeTargetOp(p)
	}
}

// codeTargetOp encodes or decodes the fields of the operations on templates and targets.
func (c *coder) codeTargetOp(p *Op) {
	switch op := (*p).(type) {
	case LoadTemplate:
		c.codeTemplateID(&op.ID)
		c.Text(&op.Prefix)

		codec.List(c.Coder, &op.Targets, func(b *Brought) {
			c.codeTarget(&b.Target)
			c.Text(&b.Component)
		})

		c.Flags(&op.Again)
		*p = op

	case DeleteTemplate:
		c.codeTemplateID(&op.ID)
		c.Flags(&op.Targets)
		*p = op

	case SetTarget:
		c.codeTarget(&op.Target)
		c.Flags(&op.Change)
		*p = op

	case RemoveTarget:
		c.Text(&op.ID)
		c.Flags(&op.Force)
		*p = op

	case Hint:
		c.Text(&op.Target)
		c.Text(&op.App)
		c.codeTemplateID(&op.Template)
		c.Flags(&op.Off)
		*p = op

	case Associate:
		c.Text(&op.Element)
		c.Text(&op.Target)
		c.codeTemplateID(&op.Template)
		*p = op

	default:
		c.codeAgentOp(p)
	}
}

// codeAgentOp encodes or decodes the fields of the operations on agents and their machines.
func (c *coder) codeAgentOp(p *Op) {
	switch op := (*p).(type) {
	case Recheck:
		c.Text(&op.Handler)
		*p = op

	case Ping:
		c.Text(&op.Path)
		c.Text(&op.Text)
		c.Text(&op.Nonce)
		*p = op

	case SetLogLevel:
		c.Text(&op.Path)
		c.Text(&op.Level)
		c.Text(&op.Logger)
		*p = op

	case GatherLogs:
		c.Text(&op.Path)
		codec.Number(c.Coder, &op.MaxBytes)
		c.Time(&op.Since)
		*p = op

	case MoveAgent:
		c.Text(&op.Path)
		c.Text(&op.Kind)
		c.Time(&op.Deadline)
		*p = op

	case Confirm:
		c.Flags(&op.Importers)
		*p = op

	case LoseVolumes:
		c.Text(&op.Path)
		*p = op

	case ResetAgent:
		c.Text(&op.Path)
		*p = op

	case LoseAgent:
		c.Text(&op.Path)
		*p = op

	default:
		c.codeRolloutOp(p)
	}
}

func (c *coder) codeRecipes(l *[]Recipe) {
	codec.List(c.Coder, l, func(r *Recipe) {
		c.Word(&r.Component)
		c.codeFiles(&r.Files)
	})
}

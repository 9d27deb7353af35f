package agent

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/codec/jsoncodec"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// walk encodes or decodes the state that a crash would lose, which is everything but the configuration and the
// persistent state. Only an image contains it.
func (a *Agent) walk(c *jsoncodec.Coder) {
	ids := a.ids.Given()
	c.Count("IDs", &ids, omitempty)

	if c.Reading {
		a.ids = message.NewIDs("", ids)
	}

	c.Count("ToManager", &a.managerSeq, omitempty)
	c.Count("Runs", &a.runCount, omitempty)
	c.Count("Pauses", &a.pauseCount, omitempty)
	walkCounts(c, "Seqs", &a.targetSeqs)
	walkCounts(c, "Binds", &a.bindCounts)
	c.Flag("Online", &a.online, omitempty)
	c.Flag("Leaving", &a.shuttingDown, omitempty)
	c.Flag("Resetting", &a.resetting, omitempty)
	jsoncodec.Int(c, "Ending", &a.teardown, omitempty)
	c.Flag("Failed", &a.recipeFailed, omitempty)
	c.Flag("Have", &a.hasFiles, omitempty)
	jsoncodec.List(c, "Work", &a.work, omitempty, func(s *step) { s.walk(c) })

	if r := &a.running; c.Reading || r.id != 0 {
		c.Object("Running", omitempty, func() {
			c.Count("ID", &r.id, omitempty)
			jsoncodec.Int(c, "Inst", &r.inst, omitempty)
			jsoncodec.Int(c, "Op", &r.op, omitempty)
			walkState(c, "Back", &r.previousState)
			c.Flag("Cancelled", &r.cancelled, omitempty)
			jsoncodec.Int(c, "Superseded", &r.superseded, omitempty)
			jsoncodec.Int(c, "Upgrade", &r.upgrade, omitempty)
			c.Time("Since", &r.since, omitempty)
			jsoncodec.Int(c, "Told", &r.outputBytes, omitempty)
		})
	}

	if p := &a.pause; c.Reading || p.id != 0 {
		c.Object("Pause", omitempty, func() {
			c.Count("ID", &p.id, omitempty)
			jsoncodec.Int(c, "What", &p.kind, omitempty)
			c.Texts("Missing", &p.missing, omitempty)
		})
	}

	c.Any("Sync", &a.pendingSync)
	c.Any("Answered", &a.answeredAt)
	c.Texts("Unanswered", &a.unanswered, omitempty)
}

func (s *step) walk(c *jsoncodec.Coder) {
	jsoncodec.Int(c, "What", &s.kind, omitempty)
	jsoncodec.Int(c, "Inst", &s.inst, omitempty)
	jsoncodec.Int(c, "Pos", &s.pos, omitempty)
	jsoncodec.Int(c, "Op", &s.op, omitempty)
	c.Any("Why", &s.reason)

	if c.Reading || s.update != nil {
		c.Object("News", omitempty, func() {
			update := jsoncodec.New(c, &s.update)
			walkImport(c, &update.prefix, &update.app, &update.path, &update.vars)
			c.Flag("Lost", &update.lost, omitempty)
			c.Texts("For", &update.consumers, omitempty)
		})
	}
}

// walkCounts encodes or decodes a number for each target, as a sorted list.
func walkCounts[N int | uint64](c *jsoncodec.Coder, name string, counts *map[message.Target]N) {
	type count struct {
		To message.Target
		N  N
	}

	var list []count
	for _, to := range slices.SortedFunc(maps.Keys(*counts), message.Target.Compare) {
		list = append(list, count{to, (*counts)[to]})
	}

	c.Any(name, &list)

	if c.Reading {
		*counts = make(map[message.Target]N, len(list))
		for _, one := range list {
			(*counts)[one.To] = one.N
		}
	}
}

// checkAgainst checks that the decoded transient state refers only to things that exist in the persistent state.
func (a *Agent) checkAgainst(ps *persistentState) error {
	for _, s := range a.work {
		if err := ps.checkStep(s); err != nil {
			return err
		}
	}

	if r := a.running; r.id != 0 {
		if r.op > lifecycle.Undeploy || r.upgrade > message.Redeploy || r.superseded > supersededByUpgrade {
			return fmt.Errorf("recipe type %d is unknown", r.op)
		}

		if err := ps.checkSlots([]int32{r.inst}); err != nil {
			return fmt.Errorf("the recipe that runs: %w", err)
		}
	}

	if p := a.pause; p.id != 0 {
		lacksMessage := ps.current == nil && p.kind == pauseForFiles
		lacksMachine := p.kind == pauseForScripts && len(ps.order) == 0
		if lacksMessage || lacksMachine || p.kind > pauseForProbeQuery {
			return errors.New("a pause has nothing to wait for")
		}
	}

	return nil
}

// checkStep returns an error if a step refers to something that does not exist.
func (ps *persistentState) checkStep(s step) error {
	switch s.kind {
	case stepImport:
		if s.update == nil || s.pos < 0 {
			return fmt.Errorf("an import step has no content")
		}
		return nil
	case stepStartWaiting, stepFinishReset:
		if s.pos < 0 {
			return fmt.Errorf("a step has a negative position")
		}
		return nil
	case stepScripts, stepAnnounceMachine:
		if len(ps.order) == 0 {
			return errTree
		}
		return nil
	}

	if s.kind > stepFinishRestart || s.op > lifecycle.Undeploy {
		return fmt.Errorf("step type %d is unknown", s.kind)
	}

	return ps.checkSlots([]int32{s.inst})
}

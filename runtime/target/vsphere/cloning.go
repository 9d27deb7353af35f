package vsphere

import (
	"context"

	"github.com/roboconf/workbench/runtime/target"
)

// findCloneTask returns the task that clones the template for a key, or nil if there is none. The manager that started
// the task may be gone, and the machine has no UUID until the task is over. A task does not contain the name of the
// machine, but an event of its chain does (API reference, TaskInfo.eventChainId and VmBeingClonedEvent).
func (c *client) findCloneTask(ctx context.Context, s settings, k target.Key) (*object, error) {
	template, err := c.findTemplate(ctx, s)
	if err != nil || template == (ref{}) {
		return nil, err
	}

	o, err := c.getObject(ctx, template, "recentTask")
	if err != nil {
		return nil, err
	}

	var recent []node
	for _, t := range o.values["recentTask"].children {
		recent = append(recent, element("objectSet", t.asRef().toNode("obj")))
	}

	if recent == nil {
		return nil, nil
	}

	tasks, err := c.retrieveProperties(ctx, "Task", []string{"info"}, recent...)
	if err != nil {
		return nil, err
	}

	for _, t := range tasks {
		info := t.values["info"]
		if state := info.child("state").text; state != "running" && state != "queued" {
			continue
		}

		events, err := c.callAll(ctx, c.managerRef("eventManager"), "QueryEvents",
			element("filter", intNode("eventChainId", info.child("eventChainId").asInt()),
				textNode("eventTypeId", "VmBeingClonedEvent")))
		if err != nil {
			return nil, err
		}

		for _, e := range events.childrenNamed("returnval") {
			if e.child("destName").text == k.Name(nameLimit) {
				return &t, nil
			}
		}
	}

	return nil, nil
}

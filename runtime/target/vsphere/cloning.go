package vsphere

import (
	"context"

	"github.com/roboconf/workbench/runtime/target"
)

// findCloneTask returns the task that clones the template for a key, or nil if there is none. The manager that started
// the task may be gone, and the machine has no UUID until the task is over. A task does not contain the name of the
// machine, but an event of its chain does (API reference, TaskInfo.eventChainId and VmBeingClonedEvent).
func (c *client) cloning(ctx context.Context, s settings, k target.Key) (*object, error) {
	template, err := c.template(ctx, s)
	if err != nil || template == (ref{}) {
		return nil, err
	}

	o, err := c.get(ctx, template, "recentTask")
	if err != nil {
		return nil, err
	}

	var recent []node
	for _, t := range o.values["recentTask"].children {
		recent = append(recent, el("objectSet", t.asRef().as("obj")))
	}

	if recent == nil {
		return nil, nil
	}

	tasks, err := c.retrieve(ctx, "Task", []string{"info"}, recent...)
	if err != nil {
		return nil, err
	}

	for _, t := range tasks {
		info := t.values["info"]
		if state := info.get("state").text; state != "running" && state != "queued" {
			continue
		}

		events, err := c.request(ctx, c.manager("eventManager"), "QueryEvents",
			el("filter", number("eventChainId", info.get("eventChainId").asInt()),
				text("eventTypeId", "VmBeingClonedEvent")))
		if err != nil {
			return nil, err
		}

		for _, e := range events.all("returnval") {
			if e.get("destName").text == k.Name(nameLimit) {
				return &t, nil
			}
		}
	}

	return nil, nil
}

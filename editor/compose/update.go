package compose

import (
	"fmt"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/rollout"
)

// updateConfig returns deploy.update_config of a service, or nil (compose-spec, deploy.md).
func (s *service) updateConfig() *types.UpdateConfig {
	if s.Deploy == nil {
		return nil
	}

	return s.Deploy.UpdateConfig
}

// convertFailureAction sets what happens when an update of a service fails.
func (c *conversion) convertFailureAction(s *service) {
	update := s.updateConfig()
	if update == nil {
		return
	}

	switch update.FailureAction {
	case image.FailureRollback, image.FailurePause:
		s.setNonEmpty(image.KeyFailureAction, update.FailureAction)
	case "continue":
		s.setNonEmpty(image.KeyFailureAction, image.FailurePause)
		c.note(s.Name, Changed, "deploy.update_config.failure_action",
			"a failed update pauses; roboconf do continue rollout goes on")
	}
}

// rolloutText returns the text of the rollout file, including the lines converted from the services' update_config.
func (c *conversion) rolloutText() string {
	lines := ""
	for _, s := range c.services {
		lines += s.rolloutLines()
	}
	if lines == "" {
		return rollout.Starter + c.schedulerLines()
	}

	return rollout.Starter + c.schedulerLines() + "\n# From deploy.update_config:\n" + lines
}

// rolloutLines returns the lines of the rollout file for the update_config of a service.
func (s *service) rolloutLines() string {
	update := s.updateConfig()
	if update == nil || s.isJob || s.replicas <= 0 {
		return ""
	}

	batch := 1
	if update.Parallelism != nil {
		batch = int(min(*update.Parallelism, uint64(s.replicas)))
	}
	if batch == 0 { // all at once
		batch = s.replicas
	}

	lines := ""
	if update.Order == "start-first" {
		lines += fmt.Sprintf("surge %s by %d\n", s.component, batch)
	}

	ordersReplicas := update.Parallelism != nil && s.replicas > 1
	if update.Order == "stop-first" || ordersReplicas {
		lines += fmt.Sprintf("roll %s by %d\n", s.component, batch)
	}

	wait := time.Duration(update.Monitor)
	if batch < s.replicas { // the delay is between two batches
		wait = max(wait, time.Duration(update.Delay))
	}
	if wait >= time.Second {
		lines += fmt.Sprintf("watch %s for %s\n",
			s.component, rollout.Duration(min(wait, model.MaxDuration).Round(time.Second)))
	}

	return lines
}

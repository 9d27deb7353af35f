package deployment

import (
	"encoding/json"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
)

// simulationFile returns the file with the durations of simulated recipes. It returns "" if agents cannot read that
// file, or if recipes really run.
func (h Handle) simulationFile() string {
	if !h.Platform().SharesHost || h.Recipes != Simulated {
		return ""
	}
	return h.path(h.uniqueName("simulation", ".json"))
}

// agentSettings returns the settings for every agent.
func (h Handle) agentSettings(beat time.Duration) map[string]string {
	all := map[string]string{"heartbeat": beat.String()}
	if file := h.simulationFile(); file != "" {
		all["simulation"] = file
	}
	return all
}

// writeDurations stores how long simulated recipes take.
func (s *Running) writeDurations(app *model.Application) error {
	to := s.Current().simulationFile()
	if to == "" || s.opt.Durations == nil {
		return nil
	}

	script, err := s.opt.Durations(s.Source, app)
	if err != nil {
		return err
	}

	rules, err := json.Marshal(script)
	if err != nil {
		return i18n.Errorf("write how long recipes last: %w", err)
	}

	return writePrivate(to, rules)
}

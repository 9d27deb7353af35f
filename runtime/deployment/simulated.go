package deployment

import (
	"encoding/json"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
)

// simulation returns the file with the durations of simulated recipes; "" if agents cannot read it, or if recipes
// really run.
func (f Record) simulation() string {
	if !f.Platform().SharesHost || f.Recipes != Simulated {
		return ""
	}
	return f.path(f.own("simulation", ".json"))
}

// agentSettings returns the settings for every agent.
func (f Record) agentSettings(beat time.Duration) map[string]string {
	all := map[string]string{"heartbeat": beat.String()}
	if file := f.simulation(); file != "" {
		all["simulation"] = file
	}
	return all
}

// writeDurations stores how long simulated recipes take.
func (s *Running) writeDurations(app *model.Application) error {
	to := s.Current().simulation()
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

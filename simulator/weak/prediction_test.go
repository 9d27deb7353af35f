package weak_test

import (
	"testing"

	"github.com/roboconf/workbench/simulator/weak"
)

// A prediction is shown beside a healthy service, so it must not read like its state.
func TestPredictionIsConditional(t *testing.T) {
	database := []weak.Data{{Service: "mysql", Fate: weak.Lost, Guessed: true}}

	for want, c := range map[string]struct {
		loss      weak.Loss
		aboutData bool
	}{
		"If it crashed, the site would be down for about 2 s": {
			loss: weak.Loss{Outcome: weak.Outcome{Visitors: weak.Down, Seconds: 2}},
		},
		"If its machine were lost, some requests would fail until you act": {
			loss: weak.Loss{Kind: weak.Machine, Outcome: weak.Outcome{Visitors: weak.Partial, Lasting: true}},
		},
		"If its machine were lost, the data of mysql would be gone (a guess)": {
			loss:      weak.Loss{Kind: weak.Machine, Data: database},
			aboutData: true,
		},
	} {
		if got := c.loss.Prediction(c.aboutData).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

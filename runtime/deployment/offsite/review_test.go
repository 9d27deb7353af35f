package offsite

import (
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
)

func TestAnUnexpectedEmptyStartNeedsConsent(t *testing.T) {
	db := []target.NamedVolume{{Path: "/db", Name: "data"}}
	other := []target.NamedVolume{{Path: "/", Name: "data"}}
	for name, c := range map[string]struct {
		st               State
		wanted, existing []target.NamedVolume
		asks             bool
	}{
		"new":                      {State{}, db, nil, false},
		"there":                    {State{Volumes: db}, db, db, false},
		"gone":                     {State{Volumes: db}, db, nil, true},
		"gone and not used":        {State{Volumes: db}, other, nil, false},
		"half restored":            {State{Volumes: db, Restoring: true}, db, db, true},
		"renamed since the backup": {State{Volumes: db, Restored: true}, other, db, true},
	} {
		var p api.Plan
		d := findLoss(c.st, c.wanted, c.existing)
		d.RequireConsent(&p, "prod")
		if p.LosesData != c.asks || (d.Digest("0123abcd") != "0123abcd") != c.asks {
			t.Errorf("%s: %+v", name, d)
		}
	}
}

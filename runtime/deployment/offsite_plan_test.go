package deployment

import (
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/target"
)

func TestAnUnexpectedEmptyStartNeedsConsent(t *testing.T) {
	db := []target.NamedVolume{{Path: "/db", Name: "data"}}
	other := []target.NamedVolume{{Path: "/", Name: "data"}}
	for name, c := range map[string]struct {
		st               offsite.State
		wanted, existing []target.NamedVolume
		asks             bool
	}{
		"new":                      {offsite.State{}, db, nil, false},
		"there":                    {offsite.State{Volumes: db}, db, db, false},
		"gone":                     {offsite.State{Volumes: db}, db, nil, true},
		"gone and not used":        {offsite.State{Volumes: db}, other, nil, false},
		"half restored":            {offsite.State{Volumes: db, Restoring: true}, db, db, true},
		"renamed since the backup": {offsite.State{Volumes: db, Restored: true}, other, db, true},
	} {
		var p api.Plan
		d := expectedData(c.st, c.wanted, c.existing)
		d.confirm(&p, "prod")
		if p.LosesData != c.asks || (d.digest("0123abcd") != "0123abcd") != c.asks {
			t.Errorf("%s: %+v", name, d)
		}
	}
}

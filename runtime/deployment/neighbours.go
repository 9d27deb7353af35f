package deployment

import (
	"maps"
	"path/filepath"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// addNeighbourNotes adds a note to a first plan that names the applications already running in the environment, because
// a changed name in the descriptor would deploy everything a second time. It also sets c.joins. others are the
// deployments of this host.
func (p *planner) addNeighbourNotes(c *Plan, others []Record) {
	var apart []string // applications with their own managers, as is usual on one server
	copies := filepath.Dir(p.Source)
	for _, other := range others {
		// The host of a remote manager has the files in ENVIRONMENT/NAME.
		sameHost := filepath.Dir(other.Source) == copies && filepath.Base(copies) == p.Environment
		switch {
		case p.Environment == "" || other.Environment != p.Environment || other.Name == p.Name:
		case other.Dir == p.Dir:
			c.joins = append(c.joins, other.Name)
		case sameHost || maps.Equal(other.Target, p.Target):
			apart = append(apart, other.Name)
		}
	}

	line := planline.Notef
	if c.joins != nil {
		line = planline.Warningf
	}

	if all := append(apart, c.joins...); all != nil {
		c.Notes = append(c.Notes, line("this adds the application %s beside %s, with machines and data of its own",
			p.Name, api.Few(all)))
	}
}

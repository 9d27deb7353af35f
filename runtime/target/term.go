package target

import (
	"math/rand/v2"

	"github.com/roboconf/workbench/internal/i18n"
)

// Term orders the managers of one deployment. It is a fencing token: a machine keeps the highest term that it has seen,
// and refuses managers with a lower one. The first manager has the term 0.
type Term int64

// Next returns the term of a manager that is restored from a backup. The term has a random part, which orders two
// managers that are restored at the same time.
func (t Term) Next() Term { return Term(t.Count()+1)<<32 | Term(rand.Uint32()) }

// Count returns how often Next was called to get the term.
func (t Term) Count() int { return int(t >> 32) }

// ErrSuperseded means that a machine has seen a higher Term.
var ErrSuperseded = i18n.Errorf("a manager that was restored from a backup has taken the machines over")

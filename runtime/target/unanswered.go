package target

import (
	"errors"
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
)

// Unanswered is the error of a List that is incomplete because some hosts did not answer. It has the reason for each
// such host, keyed by the id that a machine there would have.
type Unanswered map[string]error

func (u Unanswered) Error() string { return u.Words().String() }

// Words returns the error message as a translatable text.
func (u Unanswered) Words() i18n.Text { return i18n.FromError(errors.Join(u.Unwrap()...)) }

// Unwrap returns the reasons, sorted by host.
func (u Unanswered) Unwrap() (reasons []error) {
	for _, host := range slices.Sorted(maps.Keys(u)) {
		reasons = append(reasons, u[host])
	}
	return reasons
}

package target

import (
	"errors"
	"maps"
	"slices"
)

// Unanswered is the error of a list that lacks hosts. It has the reason for each, by the id of a machine there.
type Unanswered map[string]error

func (u Unanswered) Error() string { return errors.Join(u.Unwrap()...).Error() }

// Unwrap returns the reasons, sorted by host.
func (u Unanswered) Unwrap() (reasons []error) {
	for _, host := range slices.Sorted(maps.Keys(u)) {
		reasons = append(reasons, u[host])
	}
	return reasons
}

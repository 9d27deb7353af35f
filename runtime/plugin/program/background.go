package program

import (
	"slices"
	"strings"
)

// HasBackgroundName reports whether the name of a service shows that it takes no requests.
func HasBackgroundName(name string) bool {
	isInName := func(word string) bool { return strings.Contains(strings.ToLower(name), word) }
	return slices.ContainsFunc([]string{"worker", "cron", "scheduler", "celery", "sidekiq"}, isInName)
}

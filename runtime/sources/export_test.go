package sources

import (
	"testing"
	"time"
)

// SetTimePrecision changes how old a file must be for the cache, until a test ends.
func SetTimePrecision(t testing.TB, d time.Duration) {
	before := timePrecision
	timePrecision = d
	t.Cleanup(func() { timePrecision = before })
}

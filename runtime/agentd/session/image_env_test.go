package session

import (
	"slices"
	"testing"
)

func TestAnotherImageBringsItsVariables(t *testing.T) {
	ofService := []string{"NODE_ENV=production", "PATH=/bin", "PORT=9000", "DATABASE_URL=postgres://db"}
	previous := []string{"NODE_ENV=production", "PATH=/bin", "PORT=8080"}

	got := replaceImageEnv(ofService, previous, []string{"PATH=/app/bin:/bin", "PORT=8080"})
	slices.Sort(got)

	if want := []string{"DATABASE_URL=postgres://db", "PATH=/app/bin:/bin", "PORT=9000"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

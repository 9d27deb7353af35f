package oneserver

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/target"
)

func TestServerIsFoundWithoutItsLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := new(account)
		s := a.clone(t, "one-server = false")
		e, _ := environment.Open(s.Dir, "prod")
		for _, want := range []string{"", "i-1"} {
			if id, err := s.IDIn(t.Context(), e.PossibleServers()[0]); id != want ||
				err != nil || a.push(t, "") != nil {
				t.Errorf("%q, %v; want %q", id, err, want)
			}
		}
	})
}

func TestRemovalNamesAnAddedLine(t *testing.T) {
	a := &account{machines: []target.Machine{
		{Key: target.Key{App: "shop", Scope: "/db"}, Origin: target.Origin{Environment: "prod"}, Phase: target.Running},
	}}
	err := a.clone(t, "").Remove(t.Context(), false, func(i18n.Text) {})
	if err == nil || !strings.Contains(err.Error(), "remove that line") {
		t.Error(err)
	}
}

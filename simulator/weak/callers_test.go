package weak

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/fault"
)

func TestSingleCrash(t *testing.T) {
	for _, c := range []struct{ web, db, machine, want string }{
		{"", "postgres", "/db", "effect unknown, because requests may need db"},
		{"", "postgres\nports = 5432:5432", "/db", "effect unknown"},
		{"env.DB_HOST = db", "postgres", "/db", "unavailable afterwards"},
		{"", "postgres", "/worker", "no interruption"},
	} {
		s := shop(t, Options{}, composed(c.web, c.db)...)
		w := s.deploy(t.Context(), nil)
		v := s.Instruct(w.Visit())
		if err := w.Break(fault.Crash{Machine: c.machine}); err != nil {
			t.Fatal(err)
		}

		w.Settle(w.Now() + maxSimulatedTime)
		if !strings.HasPrefix(v.Result().String(), c.want) {
			t.Errorf("%+v: %s", c, v.Result())
		}
	}
}

package removal

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

func TestSilentHostsAtDown(t *testing.T) {
	t.Parallel()

	silent := target.Unanswered{"a": errors.New("no route"), "b:22": errors.New("refused")}
	for name, tt := range map[string]struct {
		served      map[string]string
		known       bool
		lost        []string
		note, wrong string
	}{
		"they serve nothing": {map[string]string{"c": "/db"}, true, nil, "the host a could not be asked", ""},
		"one has a machine": {
			map[string]string{"a": "/db"}, true, nil, "b:22 could not", "a has the machine /db: no route",
		},
		"it is given up": {map[string]string{"a": "/db"}, true, []string{"a"}, "the host a is given up", ""},
		"another one is": {
			map[string]string{"a": "/db"}, true, []string{"b:22"}, "b:22 is given up", "a has the machine /db",
		},
		"nothing is known": {nil, false, nil, "", "b:22 may have a machine"},
	} {
		notes, err := checkSilentHosts(silent, tt.served, tt.known, tt.lost)
		if !strings.Contains(strings.Join(i18n.Strings(notes), "\n"), tt.note) || (err != nil) != (tt.wrong != "") ||
			!strings.Contains(fmt.Sprint(err), tt.wrong) {
			t.Errorf("%s: %q, %v", name, notes, err)
		}
	}
}

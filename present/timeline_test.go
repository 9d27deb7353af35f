package present

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

func TestTimelineKeepsTheWorstMoment(t *testing.T) {
	const second = api.Span(time.Second)
	r := api.Rehearsal{
		Phases: []api.RehearsedPhase{{Number: 1}, {Number: 2, Begins: 7200 * second}},
		Serving: []api.Series{{Type: "Web", Samples: []api.Sample{
			{At: 0, Serving: 2, Old: 2, New: 0},
			{At: second, Serving: 1, Old: 1, New: 0},
			{At: 2 * second, Serving: 0, Old: 0, New: 0},
			{At: 11 * second, Serving: 1, Old: 0, New: 1},
			{At: 7200 * second, Serving: 2, Old: 0, New: 2},
		}}},
	}

	for width, want := range map[int]string{
		80: `
time   0s     1s     2s     11s    2h
step   1                           2
Web    2      1      0      1      2
  old  2      1      0      0      0
  new  0      0      0      1      2`,
		12: `
time   0s
step   1 2
Web    0 2
  old  0 0
  new  0 2`,
	} {
		if got := "\n" + strings.Join(Timeline(r, width, i18n.Text.String), "\n"); got != want {
			t.Errorf("width %d:%s", width, got)
		}
	}

	if gaps := r.Gaps(); len(gaps) != 1 || gapText(gaps[0]).String() != "no Web serves for about 9s" {
		t.Error(gaps)
	}
}

package api

import (
	"strings"
	"testing"
	"time"
)

func TestTimelineKeepsTheWorstMoment(t *testing.T) {
	const second = Span(time.Second)
	r := Rehearsal{
		Phases: []RehearsedPhase{{Number: 1}, {Number: 2, Begins: 7200 * second}},
		Serving: []Series{{Type: "Web", Samples: []Sample{
			{0, 2, 2, 0}, {second, 1, 1, 0}, {2 * second, 0, 0, 0}, {11 * second, 1, 0, 1}, {7200 * second, 2, 0, 2},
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
		if got := "\n" + strings.Join(r.Timeline(width), "\n"); got != want {
			t.Errorf("width %d:%s", width, got)
		}
	}
	if gaps := r.Gaps(); len(gaps) != 1 || gaps[0].String() != "no Web serves for about 9s" {
		t.Error(gaps)
	}
}

package probe

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

// PRB-24: each handler needs a number after <, >, <= and >=, also from a parameter. The finding is at the value.
func TestThresholds(t *testing.T) {
	const wrong, text = diag.XProbeInvalidContent, diag.XProbeComparesText
	for _, section := range []string{
		"rest e]\nCheck http://h THAT cpu", "prometheus e]\nCheck http://h THAT up",
		"nagios e]\nGET hosts\nNotify if state",
		"exec e]\nCheck ./x THAT output", "system e]\nCheck load THAT value", "process e]\nCheck java THAT cpu",
		"tcp e]\nCheck h:1 THAT latency_ms", "log e]\nCheck /l THAT ERROR",
	} {
		for condition, want := range map[string]diag.Code{
			"> 80%": wrong, "> 1,5": wrong, "< 1,000": wrong, ">= 80 for 2": wrong, "<= 80 # high": wrong,
			"> NaN": wrong, "> high": wrong,
			"!= 95 # usual": text, "= 0,5": text, "== -1ms": text,
			"> 80": "", "< -1.5": "", `> "80"`: "", "> 80 for 2m": "", "= down": "", `= "200 OK"`: "", "!= 1e3": "",
		} {
			operator, value, _ := strings.Cut(condition, " ")
			for _, written := range []string{value, "{{ limit }}"} {
				f := Parse("p", "[EVENT "+section+" "+operator+" "+written, map[string]string{"limit": value})
				got, at := diag.Code(""), written
				for _, p := range f.Problems {
					if p.Code != diag.XProbeExtension {
						got, at = p.Code, p.Place.Span.Of(f.Text())
					}
				}
				if got != want || at != written || f.Sections[0].Valid == (want == wrong) {
					t.Errorf("%q with %q: %s at %q, want %s", f.Text(), value, got, at, want)
				}
			}
		}
	}
}

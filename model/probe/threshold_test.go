package probe

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

// PRB-24: each handler needs a number after <, >, <= and >=, also from a parameter. The finding is at the value.
func TestThresholds(t *testing.T) {
	const invalid, text = diag.XProbeInvalidContent, diag.XProbeComparesText
	for section, numeric := range map[string]bool{
		"rest e]\nCheck http://h THAT cpu": false, "nagios e]\nGET hosts\nNotify if state": false,
		"exec e]\nCheck ./x THAT output": false, "prometheus e]\nCheck http://h THAT up": true,
		"system e]\nCheck load THAT value": true, "process e]\nCheck java THAT cpu": true,
		"tcp e]\nCheck h:1 THAT latency_ms": true, "log e]\nCheck /l THAT ERROR": true,
		"exec e]\nCheck ./x THAT exit": true, "rest e]\nCheck http://h THAT status": true,
	} {
		word := diag.Code("")
		digits := text
		negative := diag.Code("")

		if numeric {
			word = invalid
			digits = invalid
		}

		if numeric && !strings.HasPrefix(section, "prometheus") {
			negative = diag.XProbeRange
		}

		for condition, want := range map[string]diag.Code{
			"> 80%": invalid, "> 1,5": invalid, "< 1,000": invalid, ">= 80 for 2": invalid, "<= 80 # high": invalid,
			"> NaN": invalid, "> high": invalid,
			"!= 95 # usual": digits, "= 0,5": digits, "== -1ms": digits,
			"= down": word, "!= OK": word, `= "200 OK"`: word, "< -1.5": negative,
			"> 80": "", `> "80"`: "", "> 80 for 2m": "", "!= 1e2": "",
		} {
			operator, value, _ := strings.Cut(condition, " ")
			for _, written := range []string{value, "{{ limit }}"} {
				f := Parse("p", "[EVENT "+section+" "+operator+" "+written, map[string]string{"limit": value})
				got := diag.Code("")
				at := written
				for _, p := range f.Problems {
					if p.Code != diag.XProbeExtension {
						got = p.Code
						at = p.Place.Span.Of(f.Text())
					}
				}

				if got != want || strings.Trim(at, `"`) != strings.Trim(written, `"`) ||
					f.Sections[0].Valid == (want == invalid) {
					t.Errorf("%q with %q: %s at %q, want %s", f.Text(), value, got, at, want)
				}
			}
		}
	}
}

// PRB-25: a threshold that no measured value can pass is a warning at the value, and the check runs.
func TestThresholdsOutOfRange(t *testing.T) {
	for section, want := range map[string]string{
		"system e]\nCheck memory THAT value > 2048":              "2048",
		"system e]\nCheck disk /var THAT value > 100":            "100",
		"system e]\nCheck memory THAT value < 10 clear > 512":    "512",
		"exec e]\nCheck ./x THAT exit != 256":                    "256",
		"rest e]\nCheck http://h THAT status = 2000":             "2000",
		"process e]\nCheck java THAT alive < 2":                  "2",
		"process e]\nCheck java THAT count < 0":                  "0",
		"system e]\nCheck disk /var THAT value >= 100":           "",
		"system e]\nCheck load THAT value > 200":                 "",
		"process e]\nCheck java THAT memory > 2048 clear < 1024": "",
		"rest e]\nCheck http://h THAT status = 0":                "",
	} {
		f := Parse("p", "[EVENT "+section, nil)
		got := ""
		for _, p := range f.Problems {
			if p.Code == diag.XProbeRange {
				got += p.Place.Span.Of(f.Text())
			}
		}

		if got != want || !f.Sections[0].Valid {
			t.Errorf("%q: the warning is at %q, want %q", section, got, want)
		}
	}
}

package ssh

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestProblemsOfAHost(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	for said, want := range map[string]string{
		"account=0\nclock=1800000002\nfree=9000000\n": "",
		"account=\nclock=\n":                          "",
		"account=1000\n":                              "0 h: the account has no sudo",
		"clock=1800000600\n":                          "0 h: its clock differs by 10m0s",
		"clock=1799996400\n":                          "0 h: its clock differs by 1h0m0s",
		"free=204800\n":                               "0 h: only 200 MB",
		"free=0\n":                                    "3 h: only 0 MB",
		"lacks=flock\n":                               "3 h: it lacks flock",
		"noexec=/home/a\n":                            "3 h: no program runs in /home/a",
		"readonly=/home/a\n":                          "3 h: no file can be created in /home/a",
		"port=used\n":                                 "0 h: another program uses the port 28567",
		"port=used\nfree=0\nlease={}\n":               "",
	} {
		st, err := parseState(said)
		got := ""
		on := host{Name: "h", Port: "22"}
		for _, p := range (settings{}).problemsOf(on, hostAnswer{st, err},
			clockSkew(st.clock, now, now.Add(time.Second)), nil) {
			got += fmt.Sprintln(p.Severity, p)
		}

		if !strings.HasPrefix(got, want) || strings.Count(got, "\n") != min(len(want), 1) {
			t.Errorf("%q: %q, want %q", said, got, want)
		}
	}
}

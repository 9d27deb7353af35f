package balancer

import (
	"testing"
	"time"
)

func TestRotation(t *testing.T) {
	for _, c := range []struct {
		name  string
		turns []*turn
		want  string // the members of six calls; a minus sign stands for none
	}{
		{"equal weights", []*turn{{weight: 1}, {weight: 1}, {weight: 1}}, "abcabc"},
		{"other weights", []*turn{{weight: 2}, {weight: 1}}, "abaaba"},
		{"no weight", []*turn{{weight: 0}, {weight: 1}}, "bbbbbb"},
		{"no weight, but the only one left", []*turn{{weight: 0}, {weight: 1, health: unreachable}}, "aaaaaa"},
		{"one is stalled", []*turn{{weight: 1, health: stalled}, {weight: 1}}, "bbbbbb"},
		{"all are stalled", []*turn{{weight: 1, health: stalled}, {weight: 1, health: stalled}}, "ababab"},
		{"all are unreachable", []*turn{{weight: 1, health: unreachable}}, "------"},
		{"no members", nil, "------"},
	} {
		got := ""
		for range 6 {
			got += string("-abc"[1+nextTurn(c.turns)])
		}

		expect(t, c.name, got, c.want)
	}
}

func TestChoiceOfThePrimary(t *testing.T) {
	// A story has one character for each second: P and s are the answers of a primary and a standby, a dot is silence,
	// and w withdraws the member. want has the chosen member for each second.
	for _, c := range []struct{ name, a, b, want string }{
		{"a switchover", "PPss", "sssP", "aa-b"},
		{"a short silence", "P...P", "sssss", "aaaaa"},
		{"a long silence", "P......P", "ssssssss", "aaaaa--a"},
		{"two claim", "PPPP", "ssPP", "aabb"},
		{"a stale claim after a silence", "P......PPs", "ssssssPPPP", "aaaaa-bbbb"},
		{"back to the first", "PsssP", "sPPPP", "abbba"},
		{"a withdrawn primary", "PwPPs", "ssssP", "aaaab"},
		{"a withdrawn standby is promoted", "swsP", "PPss", "bb-a"},
		{"a withdrawn member does not displace an imported one", "swPP", "PPPP", "bbbb"},
		{"the address of a withdrawn member is used again", "Pw.........PP", "sssssssssssss", "aaaaa--------"},
	} {
		now := time.Unix(1e9, 0)
		roles := []*role{{heardAt: now}, {heardAt: now}}

		got := ""
		for second := range c.want {
			for k, story := range []string{c.a, c.b} {
				roles[k].setWithdrawn(now, roles[k].withdrawn || story[second] == 'w')
				roles[k].record(now, map[byte]answer{'P': isPrimary, 's': isStandby}[story[second]])
			}

			got += string("-ab"[1+choosePrimary(now, roles)])
			now = now.Add(time.Second)
		}

		expect(t, c.name, got, c.want)
	}
}

func TestAnElectedMemberIsNotThePrimaryUntilItIsPromoted(t *testing.T) {
	for _, c := range []struct {
		status int
		body   string
		want   answer
	}{
		{200, `{"state": "running", "role": "replica"}`, isStandby},
		{200, `{"state": "running", "role": "master"}`, isPrimary},
		{503, `{"state": "running", "role": "primary"}`, isStandby},
		{200, "OK", isPrimary},
		{200, "", isPrimary},
	} {
		if got := readAnswer(c.status, []byte(c.body)); got != c.want {
			t.Errorf("%d %s is read as %d, want %d", c.status, c.body, got, c.want)
		}
	}
}

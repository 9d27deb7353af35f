package ssh

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/target"
)

var database = Owner{"shop", "staging", "/db"}

func volumeOn(host string, owner Owner, day int) Volume {
	return Volume{Owner: owner, Host: host, Folder: "/srv/db", Since: time.Date(2030, 1, day, 12, 0, 0, 0, time.UTC)}
}

// poolWith returns the answers of three hosts, of which one may be silent.
func poolWith(silent string, volumes ...Volume) map[string]hostAnswer {
	answers := map[string]hostAnswer{"one": {}, "two": {}, "three": {}}
	for _, v := range volumes {
		answers[v.Host] = hostAnswer{state: hostState{volumes: []Volume{v}}}
	}

	if silent != "" {
		answers[silent] = hostAnswer{err: errLost}
	}

	return answers
}

func withVolumes(volumes string) settings {
	s, _ := New().readSettings(map[string]string{keyHosts: "one, two, three", target.VolumesKey: volumes})
	return s
}

func usable(s settings, answers map[string]hostAnswer, scope string, planned map[string]string, l ledger) (ids string) {
	list := []hostAnswer{answers["one"], answers["two"], answers["three"]}
	hosts, _ := s.usableHosts(list, target.Key{App: "shop", Scope: scope}, Owner{"shop", "staging", scope}, planned, l)
	for _, on := range hosts {
		ids += " " + on.ID()
	}

	return strings.TrimSpace(ids)
}

func TestMachinesFollowTheirData(t *testing.T) {
	old := volumeOn("three", database, 1)
	last := volumeOn("one", database, 2)
	prod := volumeOn("two", Owner{"shop", "prod", "/db"}, 3)
	for name, tt := range map[string]struct {
		answers            map[string]hostAnswer
		known              []Volume
		host, loss, repair string // repair has the hosts that the machine may take without a plan
	}{
		"new":                  {poolWith(""), nil, "two", "", "one two three"},
		"another clone":        {poolWith("", old, last), nil, "one", "", "one"},
		"moved by a clone":     {poolWith("", old, last), []Volume{old}, "one", "", "one"},
		"another environment":  {poolWith("", prod), nil, "three", "", "one three"},
		"a silent spare host":  {poolWith("two", last), []Volume{last}, "one", "", "one"},
		"a renamed host":       {poolWith("", last), []Volume{volumeOn("four", database, 2)}, "one", "", "one"},
		"dead":                 {poolWith("one"), []Volume{last}, "three", "does not answer; it starts empty", ""},
		"dead, and older data": {poolWith("one", old), []Volume{last}, "three", "it gets other data", ""},
		"dead, from a clone":   {poolWith("one"), nil, "three", "may have data", "two three"},
		"installed again":      {poolWith(""), []Volume{last}, "two", "does not have them any more", ""},
		"not listed":           {poolWith(""), []Volume{volumeOn("four", database, 2)}, "two", "are on four", ""},
	} {
		s := withVolumes("data:/srv/db")
		p := Placement{App: "shop", origin: target.Origin{Environment: "staging"}, known: tt.known}
		choices, shortages := p.assignHosts([]hostRequest{
			withVolumes("").hostRequestFor("/app"), s.hostRequestFor("/db"),
		}, tt.answers)
		c := choices["/db"]
		if shortages != nil || c.Host != tt.host || (c.Loss == "") != (tt.loss == "") ||
			!strings.Contains(c.Loss.String(), tt.loss) {
			t.Errorf("%s: %+v %q", name, c, shortages)
		}

		l := ledger{Volumes: tt.known}
		if got := usable(s, tt.answers, "/db", nil, l); got != tt.repair {
			t.Errorf("%s: a repair may take %q", name, got)
		}

		l.Moves = []move{{"shop", "/db", c.Host}}

		if got := usable(s, tt.answers, "/db", nil, l); got != c.Host {
			t.Errorf("%s: the move may take %q", name, got)
		}
	}
}

func TestAMoveEndsWhenTheDataAreBack(t *testing.T) {
	last := volumeOn("one", database, 1)
	l := ledger{Volumes: []Volume{last}, Moves: []move{{"shop", "/db", "two"}}}
	for silent, want := range map[string]string{"one": "two", "": "one"} {
		if got := usable(withVolumes("data:/srv/db"), poolWith(silent, last), "/db", nil, l); got != want {
			t.Errorf("without %q it may take %q", silent, got)
		}
	}
}

func TestDataOfOthersAreForeign(t *testing.T) {
	p := Placement{App: "shop", origin: target.Origin{Environment: "staging"}}
	p.known = []Volume{volumeOn("four", database, 2)}
	for _, owner := range []Owner{
		database,
		{"blog", "staging", "/db"},
		{"shop", "prod", "/db"},
		{"shop", "staging", "/x"},
	} {
		w := withVolumes("data:/srv/db").hostRequestFor("/db")
		w.hosts = []string{"one"}
		choices, _ := p.assignHosts([]hostRequest{w}, poolWith("", volumeOn("one", owner, 1)))
		if c := choices["/db"]; c.Loss == "" || c.Foreign != (owner != database) {
			t.Errorf("%v: %+v", owner, c)
		}
	}
}

func TestAHostWaitsForTheMachineOfItsData(t *testing.T) {
	answers := poolWith("", volumeOn("one", database, 1))
	if got := usable(withVolumes(""), answers, "/web", map[string]string{"/db": "one"}, ledger{}); got != "two three" {
		t.Errorf("another machine may take %q", got)
	}
}

func TestRefusalsNameTheWayToTakeOver(t *testing.T) {
	for domain, want := range map[string]string{
		"other": "clean -e staging --lost other",
		"here":  "earlier deployment",
	} {
		answer := leasedTo(domain, "/db")
		answers := poolWith("")
		answer.state.volumes = []Volume{volumeOn("one", database, 1)}
		answer.state.Origin.Began = time.Unix(1, 0)

		p := Placement{Domain: "here", App: "shop", Machines: map[string]map[string]string{"/db": {}}}
		p.origin.Environment = "staging"
		for _, answer.state.lost = range []bool{false, true} {
			answers["one"] = answer
			_, shortages := p.assignHosts([]hostRequest{withVolumes("data:/srv/db").hostRequestFor("/db")}, answers)
			if strings.Contains(fmt.Sprint(shortages), want) == answer.state.lost {
				t.Errorf("%s, lost %t: %q", domain, answer.state.lost, shortages)
			}
		}
	}
}

func TestFilesOfOthersAreNotDeleted(t *testing.T) {
	v := volumeOn("one", database, 1)
	for folder, protected := range map[string]bool{"/srv": true, "/srv/db/x": true, "/srv/db2": false} {
		if reason := (hostState{volumes: []Volume{v, {Folder: folder}}}).reasonToKeep(v); (reason != "") != protected {
			t.Errorf("beside %s: %q", folder, reason)
		}
	}

	v, _ = parseVolume("found {}")
	if (hostState{}).reasonToKeep(v) == "" {
		t.Error("files from before the volume may be deleted")
	}
}

func TestALaterLedgerIsRefused(t *testing.T) {
	h := NewWith(Options{Ledger: filepath.Join(t.TempDir(), "ledger")})
	if err := os.WriteFile(h.Ledger, []byte(`{"version": 2}`), 0o600); err != nil {
		t.Fatal(err)
	}

	if _, refusals := h.Place(t.Context(), Placement{}); refusals == nil || h.AllowMoves("shop", nil) == nil {
		t.Error("it is used")
	}
}

func FuzzParseVolume(f *testing.F) {
	f.Add(`made {"version":1,"app":"shop","folder":"/srv"}`)
	f.Add(`found {"version":2}`)

	f.Fuzz(func(t *testing.T, text string) {
		v, err := parseVolume(text)
		if err == nil && (v.Version > ledgerVersion || v.hadFiles == strings.HasPrefix(text, "made ")) {
			t.Errorf("%+v", v)
		}
	})
}

package local

import (
	"bytes"
	"os"
	"strconv"
	"testing"

	"github.com/roboconf/workbench/internal/sys/procstat"
)

func TestBefore(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{{"9", "10", true}, {"10", "9", false}, {"10", "10", false}, {"10", "11", true}, {"10", "", false}} {
		if got := startedBefore(c.a, c.b); got != c.want {
			t.Errorf("%q before %q: %v", c.a, c.b, got)
		}
	}
}

func TestStat(t *testing.T) {
	p := processFromStat(procstat.Stat{PID: 7, State: 'S', Parent: 1, Group: 8, Session: 9, StartTime: "4711"})
	if p.state != 'S' || p.parent != 1 || p.group != 8 || p.session != 9 || p.start != "4711" {
		t.Errorf("read as %+v", p)
	}

	if me, there := inspectProcess(os.Getpid()); !there || me.isDead() || me.parent != os.Getppid() {
		t.Errorf("this process is read as %+v", me)
	}
}

// A record is accepted only if its id fits its labels.
func FuzzRecord(f *testing.F) {
	f.Add([]byte(`{"format":1,"id":"x","agent":["a"],"labels":{"rbc.domain":"d","rbc.app":"lamp","rbc.scope":"/vm",` +
		`"rbc.gen":"1","rbc.token":"?"}}`))
	f.Add([]byte(`{"format":1}`))
	f.Add([]byte(`[`))

	f.Fuzz(func(t *testing.T, text []byte) {
		dir := folder(t.TempDir())
		if err := os.WriteFile(dir.path("machine.json"), text, 0o600); err != nil {
			t.Fatal(err)
		}

		rec, err := dir.readRecord()
		if err == nil && (rec.Key.Token() != rec.Labels["rbc.token"] || rec.ID == "" || len(rec.Agent) == 0) {
			t.Errorf("read as %+v", rec)
		}

		if err := os.WriteFile(dir.path("run.json"), text, 0o600); err != nil {
			t.Fatal(err)
		}

		_, _ = dir.readRunState() // any result is fine, but no panic
	})
}

func FuzzLastWords(f *testing.F) {
	f.Add([]byte("one\ntwo\x1b[0m\n\n"))
	f.Add(bytes.Repeat([]byte{0xff}, 5000))

	f.Fuzz(func(t *testing.T, text []byte) {
		path := t.TempDir() + "/log"
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}

		words := lastOutput(path)
		if len([]rune(words)) > 200 ||
			(strconv.Quote(words) != `"`+words+`"` && bytes.ContainsAny([]byte(words), "\x00\x1b\n\r\x7f")) {
			t.Errorf("last words: %q", words)
		}
	})
}

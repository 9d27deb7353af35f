package offsite

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
)

var places = map[string]Kind{
	"/mnt/backups": Folder, "sftp://me@vault:23/b": SFTP, "sftp://me@[::1]//srv": SFTP, "s3://s3.test/bucket": S3,
	"backups": Nowhere, "/": Nowhere, "/a:/b": Nowhere, "sftp://vault/b": Nowhere, "sftp://me:hidden@vault/b": Nowhere,
	"sftp://-oX@vault": Nowhere, "sftp://a%0Ab@vault": Nowhere, "s3://bucket": Nowhere, "s3://a:hidden@h/b": Nowhere,
}

func TestParsePlace(t *testing.T) {
	for address, want := range places {
		p, err := ParseStorage(address)
		if p.Kind != want || (err != nil) != (want == Nowhere) ||
			(err != nil && strings.Contains(err.Error(), "hidden")) {
			t.Errorf("%s: %+v, %v", address, p, err)
		}
	}
}

func FuzzParsers(f *testing.F) {
	for address := range places {
		f.Add(address)
	}

	f.Add(`{"format":1,"series":"s","parts":[{"dir":"../x"}]}`)

	f.Fuzz(func(t *testing.T, text string) {
		if p, _ := ParseStorage(text); strings.ContainsAny(p.User+p.Host+p.Port, " \n\"%") {
			t.Errorf("%+v would change the configuration of ssh", p)
		}

		m, err := parseManifest([]byte(text))
		for _, p := range m.Parts {
			if err == nil && !filepath.IsLocal(p.Dir) {
				t.Errorf("%+v leaves the stage", p)
			}
		}
	})
}

func TestCredentialsAreOnlySecrets(t *testing.T) {
	for value, valid := range map[string]bool{"${secret:b}": true, "": false, "plain": false, "${file:/b}": false} {
		_, err := Read(map[string]string{
			"server:backup": "s3://h/b", "server:backup.access-key": "${secret:a}", "server:backup.secret-key": value,
		})
		if (err == nil) != valid {
			t.Errorf("%q: %v", value, err)
		}
	}
}

// at returns a time some hours after one of the default schedule.
func at(hours int) time.Time { return time.Date(2030, 1, 1, 3+hours, 30, 0, 0, time.UTC) }

func TestScheduleAndAlarms(t *testing.T) {
	s, _ := Read(map[string]string{"server:backup": "/b"})
	for name, c := range map[string]struct {
		st               State
		now, due, alarms int
	}{
		"next night":     {State{Since: at(0), KeyGiven: true}, 5, 24, 0},
		"running":        {State{Since: at(0), KeyGiven: true}, 25, 24, 0},
		"missed":         {State{Since: at(0), KeyGiven: true}, 80, 24, 1},
		"failed":         {State{Since: at(0), Failed: at(24), KeyGiven: true}, 24, 25, 1},
		"clock put back": {State{Since: at(900), KeyGiven: true}, 5, 5, 0},
		"incomplete":     {State{Since: at(0), Unsaved: "why"}, 5, 24, 1},
	} {
		due := c.st.Due(s, at(c.now))
		alarms := c.st.Alarms(s, at(c.now))
		if !due.Equal(at(c.due)) || len(alarms) != c.alarms {
			t.Errorf("%s: due at %v, with the alarms %v", name, due, alarms)
		}
	}
}

func TestAnEmptyStartIsNotTheLatestUnnoticed(t *testing.T) {
	var st State
	st.Accept(nil, at(0))
	list := []api.DataBackup{{ID: "old", Time: at(1), Series: st.Series}}
	st.Accept(nil, at(2))
	list = append(list, api.DataBackup{ID: "full", Time: at(3), Series: st.Series})
	st.Accept([]target.NamedVolume{{Path: "/db", Name: "data"}}, at(4))

	list = append(list, api.DataBackup{ID: "empty", Time: at(5), Series: st.Series},
		api.DataBackup{ID: "later", Time: at(800), Series: st.Series})
	for n, want := range []string{"", "old", "full", "", "later"} {
		if b, err := Choose(list[:n], ""); b.ID != want || (err != nil) != (want == "") {
			t.Errorf("of %d: %+v, %v", n, b, err)
		}
	}
}

func TestTheKeyIsNeverOverwritten(t *testing.T) {
	file := Store(filepath.Join(t.TempDir(), "data", "shop.json"))
	first, _ := file.Change(t.Context(), func(*State) {})
	if next, err := file.Change(t.Context(), func(*State) {}); err != nil || next.Key == "" || next.Key != first.Key {
		t.Errorf("%q, then %q, %v", first.Key, next.Key, err)
	}

	for _, text := range []string{`{"format":2}`, `{"for`} {
		if err := os.WriteFile(string(file), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		if _, err := file.Change(t.Context(), func(*State) {}); err == nil {
			t.Errorf("%s is replaced", text)
		}
	}
}

func TestAnIncompleteBackupIsNoGoodOne(t *testing.T) {
	var st State
	st.RecordBackup(Manifest{Time: at(0)}, at(0))
	st.RecordBackup(Manifest{Time: at(24), Unsaved: "why"}, at(24))
	if !st.Last.Equal(at(0)) {
		t.Errorf("%+v", st)
	}

	for id, chosen := range map[string]bool{"": false, "a": true, "b": true} {
		if _, err := Choose([]api.DataBackup{{ID: "a"}, {ID: "b", Incomplete: true}}, id); (err == nil) != chosen {
			t.Errorf("%q: %v", id, err)
		}
	}
}

func TestErrorsOfResticAreShort(t *testing.T) {
	for want, lines := range map[string][]string{
		"the disk is full": {"Save(<data/d4>) failed: write /r: no space left on device", "Fatal: unable to save"},
		"Access Denied.": {
			"Stat(<config/>) returned error, retrying after 1.1s: Access Denied.",
			"Stat(<config/>) returned error, retrying after 2.4s: Access Denied.",
			"\x1b[2Ksignal terminated received, cleaning up", "Fatal: unable to open config file: context canceled",
			"Is there a repository at the following location?",
		},
		"a; There were 2 errors": {"a", "b", "Fatal: There were 2 errors"},
	} {
		if got := (resticError{&target.StageError{Lines: lines}}).Error(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

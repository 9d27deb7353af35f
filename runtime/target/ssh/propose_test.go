package ssh

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

// writeHome gives the test a home folder with some files in .ssh.
func writeHome(t *testing.T, files map[string]string) {
	t.Helper()

	dir := t.TempDir()
	t.Setenv("HOME", dir)
	t.Setenv("USERPROFILE", dir)

	for name, text := range files {
		file := filepath.Join(dir, ".ssh", name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestPropose(t *testing.T) {
	writeHome(t, map[string]string{
		"config": "Include more/*\nHost web1 web2 *.lan !db # ours\n  HostName=%h.example\nMatch all\n  HostName x\n",
		"more/a": "host \"db\"\n\thostname 10.0.0.5\nHost web1\n",
	})

	for _, tt := range []struct{ hosts, user, want string }{
		{"", "", "2 [] <nil>"},
		{"web1, db", "", "2 [{embedded.ip web1, db  false}] <nil>"},
		{"db", "ops", "2 [{embedded.ip db  false} {scp.user ops  false}] <nil>"},
		{"db", "a b", `2 [] "a b" is not the name of an account`},
		{"db, db", "", "1 [] the list of hosts names db twice"},
	} {
		p, err := New().Propose(t.Context(), target.Answers{target.TopicHosts: tt.hosts, target.TopicUser: tt.user})
		if got := fmt.Sprint(len(p.Questions), " ", p.Settings, " ", err); got != tt.want {
			t.Errorf("%q, %q: %s, want %s", tt.hosts, tt.user, got, tt.want)
		}

		if got := fmt.Sprint(p.Questions[0].Choices); got != "[{db 10.0.0.5} {web1 web1.example} {web2 web2.example}]" {
			t.Errorf("the choices are %s", got)
		}
	}
}

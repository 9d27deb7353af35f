package promote

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

func TestBackupsOfTheOpenEnvironment(t *testing.T) {
	p := New()
	g := cell.New(80, 20)
	last := time.Unix(1, 0)
	b := &api.BackupStatus{Place: "/vault", Last: last, KeyPending: true, Alarms: []i18n.Text{i18n.Raw("too late")}}

	p.Update(Opened{Destination: live.Destination{Environment: "prod"}})
	p.Update(Backups{b, last.Add(30 * time.Hour)})
	p.Draw(g, pane.Frame{Theme: theme.Plain()})
	for _, want := range []string{"Press K", "too late", "backup: 30h0m old, in /vault"} {
		if !strings.Contains(g.Plain(), want) {
			t.Errorf("want %q:\n%s", want, g.Plain())
		}
	}

	if got, _ := pane.Press(p.Actions(), "K"); len(got) != 1 || got[0] != (ShowBackupKey{}) {
		t.Errorf("K: %v", got)
	}

	p.Update(Closed{})
	if p.backupKeyAction().Off == "" {
		t.Error("a closed environment offers its key")
	}
}

package tui

import (
	"context"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
)

// fetchBackups requests the state of the backups of the open environment and sends it to the Promote pane.
func (rs *runs) fetchBackups() {
	lab := rs.lab
	server, ok := lab.(live.BackedUp)
	if !ok || rs.option.Environment == "" {
		return
	}

	rs.later(func() tea.Msg {
		status, _ := server.Backups(context.Background()) // Promote already reports a silent manager
		found := promote.Backups{Status: status, Time: time.Now()}
		return outcome(func() {
			if rs.lab == lab {
				rs.panes["promote"].Update(found)
			}
		})
	})
}

// showBackupKey shows the key of the backups. The reminder stays until the user confirms that the key is stored.
func (rs *runs) showBackupKey() {
	server, ok := rs.lab.(live.BackedUp)
	if !ok {
		return
	}

	title := i18n.Textf("Key of the backups of %s", rs.option.Environment)
	rs.askBackupKey(server, false, func(key string) {
		c := pane.Choose{Title: title, Lines: []i18n.Text{i18n.Raw(key), "", present.BackupKeyAdvice}}
		c.Options = []pane.Action{
			{ID: "backup.copy", Key: "c", Title: "Copy the key", Do: func() []pane.Intent {
				return []pane.Intent{pane.Copy{Text: key}, c}
			}},
			act("backup.kept", "s", "I have stored it", "", func() {
				rs.askBackupKey(server, true, func(string) { rs.fetchBackups() })
			}),
		}

		rs.do(c)
	})
}

// requestBackupKey gets the key of the backups from the server and passes it to then. isStored tells the server that
// the user has stored the key.
func (rs *runs) askBackupKey(server live.BackedUp, kept bool, then func(key string)) {
	const what i18n.Text = "getting the key of the backups"
	var key string
	rs.jobs.work(what, func(ctx context.Context, _ func(i18n.Text)) (err error) {
		key, err = server.BackupKey(ctx, kept)
		return err
	}, func(err error) {
		if err != nil {
			rs.failed(what, err)
			return
		}
		then(key)
	})
}

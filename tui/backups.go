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
func (rc *runController) fetchBackups() {
	lab := rc.lab
	server, ok := lab.(live.BackedUp)
	if !ok || rc.labConfig.Environment == "" {
		return
	}

	rc.queueCmd(func() tea.Msg {
		status, _ := server.Backups(context.Background()) // Promote already reports a silent manager
		found := promote.Backups{Status: status, Time: time.Now()}
		return callbackMsg(func() {
			if rc.lab == lab {
				rc.panes["promote"].Update(found)
			}
		})
	})
}

// showBackupKey shows the key of the backups. The reminder stays until the user confirms that the key is stored.
func (rc *runController) showBackupKey() {
	server, ok := rc.lab.(live.BackedUp)
	if !ok {
		return
	}

	title := i18n.Textf("Key of the backups of %s", rc.labConfig.Environment)
	rc.requestBackupKey(server, false, func(key string) {
		c := pane.Choose{Title: title, Lines: []i18n.Text{i18n.Raw(key), "", present.BackupKeyAdvice}}
		c.Options = []pane.Action{
			{ID: "backup.copy", Key: "c", Title: "Copy the key", Do: func() []pane.Intent {
				return []pane.Intent{pane.Copy{Text: key}, c}
			}},
			newAction("backup.kept", "s", "I have stored it", "", func() {
				rc.requestBackupKey(server, true, func(string) { rc.fetchBackups() })
			}),
		}

		rc.dispatch(c)
	})
}

// requestBackupKey gets the key of the backups from the server and passes it to then. isStored tells the server that
// the user has stored the key.
func (rc *runController) requestBackupKey(server live.BackedUp, isStored bool, then func(key string)) {
	const what i18n.Text = "getting the key of the backups"
	var key string
	rc.jobs.start(what, func(ctx context.Context, _ func(i18n.Text)) (err error) {
		key, err = server.BackupKey(ctx, isStored)
		return err
	}, func(err error) {
		if err != nil {
			rc.showFailure(what, err)
			return
		}
		then(key)
	})
}

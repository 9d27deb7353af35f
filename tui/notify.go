package tui

import (
	"strings"
	"time"
	"unicode"

	"github.com/roboconf/workbench/internal/i18n"

	tea "charm.land/bubbletea/v2"
)

// notifyAfter is the minimum duration of a job for a notification.
const notifyAfter = 10 * time.Second

// notifyJobDone notifies the user that a long job has finished, if another window or the Design lens is active. The
// settings define how; by default it does nothing.
func (pf *preferences) notifyJobDone(j *job, err error) {
	isWatching := !pf.unfocused && pf.layout.lens != Design
	if pf.cfg.Now().Sub(j.startTime) < notifyAfter || isWatching {
		return
	}

	result := i18n.Textf("ended: %s", j.title) // the instances that the job starts may still fail
	if err != nil {
		result = i18n.Textf("not done: %s", j.title)
	}

	text := strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return -1
		}
		return r
	}, pf.theme.Translate(result))

	switch pf.cfg.Preferences["notify"] {
	case "bell":
		pf.queueCmd(tea.Raw("\a"))
	case "osc9":
		pf.queueCmd(tea.Raw("\x1b]9;" + text + "\a"))
	case "osc777":
		pf.queueCmd(tea.Raw("\x1b]777;notify;roboconf;" + text + "\a"))
	}
}

// notificationsEnabled reports whether the user wants notifications, for which the terminal must report its focus.
func (pf *preferences) notificationsEnabled() bool {
	how := pf.cfg.Preferences["notify"]
	return how != "" && how != "off"
}

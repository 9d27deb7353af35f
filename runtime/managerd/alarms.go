package managerd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/notify/mail"
	"github.com/roboconf/workbench/internal/notify/webhook"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/manager/automation"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
)

const (
	alarmWebhookKey = "alarm.webhook"
	maxSubject      = 100 // the maximum number of characters of an alarm in a mail subject
)

// errNoReceiver means that a channel for alarms is not configured.
var errNoReceiver = i18n.Errorf("alarms are sent nowhere: write alarm.recipients or alarm.webhook into " +
	preferences.File)

// startSendingAlarms sends alarms in the background, unless a previous process has already sent them. It posts the
// result to the event loop.
func (m *Manager) startSendingAlarms(ctx context.Context, e manager.Notify) {
	m.work.Go(func() {
		done := manager.OutsideDone{App: e.App, ID: e.ID}
		if !m.executed.has(e.ID) {
			err := m.sendAlarms(ctx, e)
			done.Partial = errors.Is(err, mail.ErrPartial)
			if err == nil || done.Partial {
				m.markExecuted(e.App, e.ID)
			}
			if !errors.Is(err, errNoReceiver) {
				done.Error = i18n.FromError(err)
			}
		}

		if ctx.Err() == nil { // otherwise the next process sends them
			m.loop.Post(done)
		}
	})
}

// sendTestAlarm sends a test message through each configured channel.
func (m *Manager) sendTestAlarm(ctx context.Context, e manager.Outside) error {
	var results []error
	for _, channel := range automation.Channels {
		test := manager.Notify{ID: e.ID, App: e.App, Channel: channel, Alarms: []string{"this is only a test"}}
		if err := m.sendAlarms(ctx, test); !errors.Is(err, errNoReceiver) {
			results = append(results, err)
		}
	}

	if len(results) == 0 {
		return errNoReceiver
	}

	return errors.Join(results...)
}

// SendAlarm sends an alarm that does not come from the state machine, through each configured channel.
func (m *Manager) SendAlarm(ctx context.Context, app, id string, text i18n.Text) (failed error) {
	for _, channel := range automation.Channels {
		e := manager.Notify{ID: id, App: app, Channel: channel, Alarms: []string{text.String()}}
		if err := m.sendAlarms(ctx, e); !errors.Is(err, errNoReceiver) {
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

// sendAlarms sends alarms through the one channel that e names, e-mail or webhook. It returns errNoReceiver if the
// application's preferences do not configure that channel.
func (m *Manager) sendAlarms(ctx context.Context, e manager.Notify) error {
	if m.cfg.Folder == nil || m.cfg.Folder(e.App) == "" {
		return errNoReceiver
	}

	folder := m.cfg.Folder
	if m.cfg.Preferences != nil {
		folder = m.cfg.Preferences
	}

	p, err := preferences.Read(folder(e.App))
	if err != nil {
		return err
	}

	prefix := "Alarm of " + e.App + ": "
	if m.cfg.Environment != "" {
		prefix = fmt.Sprintf("Alarm of %s in %s: ", e.App, m.cfg.Environment)
	}

	text := prefix + strings.Join(e.Alarms, "\n"+prefix)

	if e.Channel == command.Webhook {
		if p.All()[alarmWebhookKey] == "" {
			return errNoReceiver
		}
		_, err = m.postWebhook(ctx, alarmWebhookKey, webhook.Message{ID: e.ID, App: e.App, Text: text})
		return err
	}

	to, err := p.AlarmRecipients()
	if err != nil {
		return err
	} else if len(to) == 0 {
		return errNoReceiver
	}

	text = fmt.Sprintf("Subject: %s%.*s\n%s", prefix, maxSubject, e.Alarms[0], text)
	_, err = m.sendEmail(ctx, e.App, mail.Message{ID: e.ID, To: to, Text: text})
	return err
}

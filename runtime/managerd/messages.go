package managerd

import (
	"context"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/notify/mail"
	"github.com/roboconf/workbench/internal/notify/webhook"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/manager"
)

// sendMessage executes an email or webhook instruction of a command. If the channel is optional, a failure is only
// reported, and the command continues.
func (m *Manager) sendMessage(ctx context.Context, e manager.Outside) (err error) {
	var optional bool
	if command.Kind(e.Kind) == command.Email {
		optional, err = m.sendEmail(ctx, e.App, mail.Message{ID: e.ID, To: e.To, Text: e.Text})
	} else {
		key := strings.Join(append([]string{"webhook.url"}, e.To...), ".")
		optional, err = m.postWebhook(ctx, key, webhook.Message{ID: e.ID, App: e.App, Text: e.Text})
	}

	if err == nil || !optional || ctx.Err() != nil { // an interrupted message is sent by the next process
		return err
	}

	m.log.Warn("send a message", "app", e.App, "error", err)
	text := i18n.Textf("a message was not sent, and its command continues: %w", err)
	m.feed.Publish(feed.Event{What: feed.Said, App: e.App, Text: text})

	return nil
}

// sendEmail sends a message to its recipients and to the default recipients. optional is true if commands continue
// after an error.
func (m *Manager) sendEmail(ctx context.Context, app string, msg mail.Message) (optional bool, err error) {
	if m.cfg.Mail == nil {
		return false, i18n.Errorf("this manager cannot send e-mail")
	}

	sender, err := m.cfg.Mail(app)
	if err == nil {
		msg.At = m.cfg.Now()
		msg.From = sender.From
		msg.To = slices.Concat(msg.To, sender.To)
		err = sender.Send(ctx, msg)
	}

	return sender.Optional, err
}

// postWebhook posts a message to the webhook that a key of the preferences configures. optional is true if commands
// continue after an error.
func (m *Manager) postWebhook(ctx context.Context, key string, msg webhook.Message) (optional bool, err error) {
	if m.cfg.Webhook == nil {
		return false, i18n.Errorf("this manager has no webhooks")
	}

	hook, err := m.cfg.Webhook(msg.App, key)
	if err == nil {
		err = hook.Send(ctx, msg)
	}
	if err != nil {
		err = i18n.Errorf("post a message to %s: %w", key, err)
	}

	return hook.Optional, err
}

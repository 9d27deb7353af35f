package automation

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/status"
)

// Channels are the ways in which alarms reach users.
var Channels = [...]command.Kind{command.Email, command.Webhook}

// Notify is an effect: send alarms by one of the Channels if the user has set it up, then report OutsideDone. A
// repetition has the same ID. Simulations ignore it.
type Notify struct {
	ID, App string
	Channel command.Kind
	Alarms  []string
}

const (
	// The pause between two messages of a channel doubles, until it was not used for twice the longest pause.
	firstPause   = time.Minute
	longestPause = 15 * time.Minute

	maxDeliveries = 6   // attempts for one message
	maxAlarms     = 20  // in one message
	maxReason     = 500 // bytes of a text of a probe, a recipe or a server in an alarm
)

// outbox holds the alarms that one channel has not delivered. Its lists are replaced, never changed.
type outbox struct {
	waiting []string
	dropped int // because too many waited

	id       string   // of the message that is being delivered; "" for none
	message  []string // its alarms
	attempts int
	sending  bool

	last    time.Time     // the end of the last attempt
	pause   time.Duration // after it
	failure i18n.Text     // its error
}

// Alarmed passes an alarm on to the channels and to the rules.
func (x *Engine) Alarmed(e Alarm) {
	if !x.Has.Brakes {
		return
	}

	x.Host.Mark(Shown)

	if !e.unsent {
		for k := range x.outboxes {
			x.outboxes[k].add(e.Text.String())
		}
		x.notify()
	}

	if !e.eventless {
		x.raiseWith(e.instance, rule.Alarm, e.Text, "")
	}
}

// raiseWith is raise for events that have a text. path is "" for those of no instance.
func (x *Engine) raiseWith(path, event string, info i18n.Text, value string) {
	if slices.Contains(x.files().platform, event) {
		x.occur(reaction.Occurrence{
			Event:    event,
			Instance: path,
			Machine:  x.machineOf(path),
			Info:     info.String(),
			Value:    value,
			At:       x.Now,
		})
	}
}

// momentary reports whether an event tells of something that has happened, so that it never ends.
func momentary(event string) bool { return event == rule.Alarm || event == rule.CommandFailed }

func (o *outbox) add(text string) {
	switch {
	case slices.Contains(o.waiting, text):
	case len(o.waiting) < maxAlarms:
		o.waiting = append(slices.Clip(o.waiting), text)
	default:
		o.dropped++
	}
}

// due returns when the next attempt may begin; false if there is nothing to send.
func (o *outbox) due() (time.Time, bool) {
	return o.last.Add(o.pause), !o.sending && (o.id != "" || len(o.waiting) > 0)
}

// notify sends the messages that are due. After a restart, it also repeats those whose result is not known.
func (x *Engine) notify() {
	for k := range x.outboxes {
		o := &x.outboxes[k]
		o.sending = o.sending && !x.resuming

		at, some := o.due()
		if some {
			x.Host.Mark(Timed)
		}

		if !some || at.After(x.Now) {
			continue
		}

		if o.id == "" {
			o.id = x.Host.NextID()
			o.message = o.waiting
			if o.dropped > 0 {
				more := fmt.Sprintf("%d more alarms are in roboconf rules --history", o.dropped)
				o.message = append(slices.Clip(o.message), more)
			}

			o.waiting = nil
			o.dropped = 0
			o.attempts = 0
		}

		o.sending = true
		x.Host.Mark(Stored)
		x.Host.Emit(Notify{ID: o.id, App: x.App, Channel: Channels[k], Alarms: o.message})
	}
}

// nextNotice returns when a message is due; zero for never.
func (x *State) nextNotice() (next time.Time) {
	for k := range x.outboxes {
		if at, some := x.outboxes[k].due(); some && (next.IsZero() || at.Before(next)) {
			next = at
		}
	}
	return next
}

// notified takes the result of a Notify. It ignores other results.
func (x *Engine) notified(ev OutsideDone) {
	for k := range x.outboxes {
		o := &x.outboxes[k]
		if !o.sending || o.id != ev.ID {
			continue
		}

		if x.Now.Sub(o.last) > 2*longestPause {
			o.pause = 0
		}

		known := o.failure != ""
		o.failure = shortened(ev.Error)
		o.sending = false
		o.last = x.Now
		o.pause = min(max(2*o.pause, firstPause), longestPause)

		o.attempts++
		if ev.Error == "" || ev.Partial || o.attempts >= maxDeliveries {
			o.id = ""
			o.message = nil
		}

		if o.failure != "" && !known {
			x.Host.Emit(Alarm{App: x.App, Text: o.alarm(), unsent: true, eventless: true})
		}

		x.Host.Mark(Shown | Timed)
	}
}

// channelsWork ends the failures and pauses of the channels, because a test has passed.
func (x *Engine) channelsWork() {
	for k := range x.outboxes {
		x.outboxes[k].failure = ""
		x.outboxes[k].pause = 0
	}
	x.notify()
}

func (o *outbox) alarm() i18n.Text { return i18n.Textf("an alarm was not delivered: %s", o.failure) }

// lastingAlarms returns the alarms about probes, commands and deliveries whose cause lasts.
func (x *State) lastingAlarms(probes []status.ProbeStatus) (list []i18n.Text) {
	for _, p := range probes {
		if p.Alarm {
			list = append(list, probeAlarm(p))
		}
	}

	for _, key := range sortedKeys(x.results) {
		if text := x.results[key].alarm; text != "" {
			list = append(list, text)
		}
	}

	for k := range x.outboxes {
		if o := &x.outboxes[k]; o.failure != "" && !slices.Contains(i18n.Strings(list), o.alarm().String()) {
			list = append(list, o.alarm())
		}
	}

	return list
}

// oneLine returns the beginning of a text, without line breaks.
func oneLine(text string) string {
	if len(text) > maxReason {
		text = strings.ToValidUTF8(text[:maxReason], "") + "..."
	}
	return strings.Join(strings.Fields(text), " ")
}

// shortened is oneLine for a value. A text that must be cut stays in English.
func shortened(text i18n.Text) i18n.Text {
	line := oneLine(text.String())
	text = text.MapRaw(oneLine)
	if text.String() != line {
		return i18n.Raw(line)
	}

	return text
}

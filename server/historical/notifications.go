package historical

import (
	"context"
	"encoding/json"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"

	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment/release"
)

// writeTimeout is how long a client may go without reading. The client's queue is the feed's ring buffer, so a slow
// client delays nobody else (RA-72).
const writeTimeout = 10 * time.Second

// notification is a WebSocket message in the format of the Java platform.
type notification struct {
	Event       feed.What       `json:"event,omitempty"`
	Application applicationJSON `json:"app,omitzero"`
	Template    templateJSON    `json:"tpl,omitzero"`
	Instance    instanceJSON    `json:"inst,omitzero"`
	Message     *string         `json:"msg,omitempty"`
}

// serveNotifications upgrades the request to a WebSocket and sends notifications, until the client disconnects, its
// token becomes invalid or the manager stops.
func serveNotifications(c *call) error {
	events := c.manager().Feed().Subscribe(0, 0) // subscribe before the client learns that it is connected
	defer events.Close()

	n := c.newNotifier(release.MaySeeValues(c.ctx()))

	// Package web has already checked Origin, and unlike this library it knows the address of a proxy.
	conn, err := websocket.Accept(c.w, c.req, &websocket.AcceptOptions{InsecureSkipVerify: true})
	if err != nil {
		return nil // Accept has already responded
	}

	var reader sync.WaitGroup
	defer reader.Wait()
	defer conn.CloseNow()

	ctx, cancel := context.WithCancel(c.ctx())
	defer cancel()

	reader.Go(func() {
		discardFrames(ctx, conn)
		cancel()
	})

	// The error is dropped: the client only sees that the connection is closed.
	_ = events.Follow(ctx, func(e feed.Event) error {
		next, ok := n.notificationFor(e)
		if !ok {
			return nil
		}

		text, _ := json.Marshal(next) // a notification has only strings
		within, cancel := context.WithTimeout(ctx, writeTimeout)
		defer cancel()

		return conn.Write(within, websocket.MessageText, text)
	})

	return nil
}

// discardFrames reads and discards messages until the connection is closed (RA-70). Conn.CloseRead would close the
// connection at the first message.
func discardFrames(ctx context.Context, conn *websocket.Conn) {
	conn.SetReadLimit(maxBodySize)

	for {
		_, message, err := conn.Reader(ctx)
		if err == nil {
			_, err = io.Copy(io.Discard, message)
		}

		if err != nil {
			return
		}
	}
}

// notifier converts events to notifications. It remembers the last description of each application and template,
// because a deleted one can no longer be described.
type notifier struct {
	*handler
	knownApps      map[string]knownApp
	knownTemplates map[string]templateJSON // by template.ID.String
	showsValues    bool                    // see release.MaySeeValues
}

// knownApp is what a notifier remembers about an application, including the instances of its previous version.
type knownApp struct {
	version           uint64
	description       applicationJSON
	current, previous instanceIndex
}

func (h *handler) newNotifier(showsValues bool) notifier {
	n := notifier{h, map[string]knownApp{}, map[string]templateJSON{}, showsValues}
	for _, a := range h.applications() {
		n.refreshApp(a.Name, true)
	}

	n.refreshTemplates()
	return n
}

// refreshApp updates and returns the last known state of an application. If the version is unchanged, the state is only
// rebuilt if force is set.
func (n notifier) refreshApp(name string, force bool) knownApp {
	known := n.knownApps[name]
	if a, err := n.findApplication(name); err == nil && (force || a.Version != known.version) {
		known = knownApp{a.Version, n.toApplicationJSON(a), newInstanceIndex(a.App, n.showsValues), known.current}
		n.knownApps[name] = known
	}

	known.description.Name = name
	return known
}

// refreshTemplates updates the remembered descriptions of the existing templates.
func (n notifier) refreshTemplates() {
	s, _ := n.readSettings() // the route that lists templates reports a damaged file
	for _, t := range n.templates() {
		n.knownTemplates[t.String()] = n.toTemplateJSON(t, s)
	}
}

// notificationFor returns the notification for an event, or false if the event causes none. It also updates what the
// notifier remembers.
func (n notifier) notificationFor(e feed.Event) (notification, bool) {
	next := notification{Event: e.What}
	switch {
	case e.What == feed.Said && e.Op == echoOperation:
		text := e.Text.String()
		if e.Machine != "" { // RA-65
			text = "PONG:" + text
		}
		return notification{Message: &text}, true
	case e.What != feed.Created && e.What != feed.Changed && e.What != feed.Deleted, e.Target != "":
		return next, false
	case e.Template != "":
		next.Template = n.changedTemplate(e)
	case e.Path != "":
		known := n.refreshApp(e.App, false)
		if known.current.instances[e.Path] == nil {
			known.current = known.previous
		}
		next.Application, next.Instance = known.description, known.current.toJSON(e.Path)
		next.Instance.Status = e.To.String() // the snapshot may be ahead
	default:
		next.Application = n.refreshApp(e.App, true).description
		if e.What == feed.Deleted {
			delete(n.knownApps, e.App)
		}
	}

	return next, true
}

// changedTemplate returns the description of the template that an event refers to, and forgets a deleted template.
func (n notifier) changedTemplate(e feed.Event) templateJSON {
	n.refreshTemplates()
	f, known := n.knownTemplates[e.Template]
	if !known { // it was deleted before this client heard of it
		f.Name, f.Version, _ = strings.Cut(e.Template, " - ")
		f.Tags = []string{}
	}

	if !known || e.What == feed.Deleted {
		f.Applications = []string{}
		delete(n.knownTemplates, e.Template)
	}

	return f
}

// Package agentdtest plays the manager of agents that run in a test.
package agentdtest

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Manager plays the manager: it sends the messages of a test, answers requests for files, and records the messages that
// it receives.
type Manager struct {
	t   testing.TB
	bus bus.Bus

	messages      wait.Log[receivedMessage]
	firstRevision wait.Revision // earlier messages are forgotten

	mu    sync.Mutex
	ids   message.IDs
	seq   uint64
	blobs map[string][]byte // by digest
}

// receivedMessage is a message that prints as one line.
type receivedMessage struct{ *message.Envelope }

func (r receivedMessage) String() string {
	return fmt.Sprintf("%s %s %+v", r.From.Scope, r.Type, r.Body)
}

// NewManager connects a manager of the application "app" until the test ends.
func NewManager(t testing.TB, open bus.Opener) *Manager {
	t.Helper()

	b := &Manager{t: t, blobs: map[string][]byte{}, ids: message.NewIDs(t.Name(), 0)}
	var err error
	b.bus, err = open(bus.Identity{Domain: "default"}, b)
	if err != nil {
		t.Fatal(err)
	}

	b.bus.Bind(message.Manager("app"))
	t.Cleanup(func() {
		if err := b.bus.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})

	return b
}

// Connected does nothing. It only implements bus.Listener.
func (b *Manager) Connected() {}

// Lost ignores the loss of the connection.
func (b *Manager) Lost(error) {}

// Confirmed ignores the confirmation of a message.
func (b *Manager) Confirmed(*message.Envelope) {}

// Returned ignores a message that could not be routed.
func (b *Manager) Returned(message.Target, *message.Envelope) {}

// Blocked ignores that the broker blocks publishers.
func (b *Manager) Blocked(string) {}

// Failed ignores an error of the bus.
func (b *Manager) Failed(error) {}

// Delivered records a message and answers requests for files.
func (b *Manager) Delivered(d bus.Delivery) {
	b.messages.Add(receivedMessage{d.Msg})
	d.Ack()
	if want, ok := d.Msg.Body.(*message.BlobWant); ok {
		for _, digest := range want.Items {
			b.sendBlob(d.Msg.From.Scope, digest)
		}
	}
}

// sendBlob sends the content with a digest to an agent in small pieces, or tells it that the content is missing.
func (b *Manager) sendBlob(scope, digest string) {
	b.mu.Lock()
	data, have := b.blobs[digest]
	b.mu.Unlock()

	if !have {
		b.Send(scope, &message.BlobChunk{SHA256: digest, Missing: true})
	}

	for at := 0; at < len(data); at += 1000 {
		b.Send(scope, &message.BlobChunk{
			SHA256: digest,
			Offset: int64(at),
			Total:  int64(len(data)),
			Data:   data[at:min(at+1000, len(data))],
		})
	}
}

// Send sends a message to an agent and returns its id.
func (b *Manager) Send(scope string, body message.Body) string {
	b.t.Helper()
	return b.Publish(message.Agent("app", scope), body)
}

// Publish publishes a message and returns its id.
func (b *Manager) Publish(to message.Target, body message.Body) string {
	b.t.Helper()
	return b.publish(to, "", body)
}

// Reply sends the answer to a message of an agent.
func (b *Manager) Reply(to *message.Envelope, body message.Body) {
	b.t.Helper()
	b.publish(message.Agent("app", to.From.Scope), to.Corr, body)
}

// publish sends body as a message of the manager with the correlation ID corr, and returns the ID of the message. An
// error of the bus fails the test.
func (b *Manager) publish(to message.Target, corr string, body message.Body) string {
	b.t.Helper()

	b.mu.Lock()
	b.seq++
	e := &message.Envelope{
		ID:     b.ids.Next(),
		Type:   body.Type(),
		Time:   time.Now(),
		Domain: "default",
		Corr:   corr,
		Body:   body,
		From:   message.From{Kind: message.FromManager, Epoch: "test", Seq: b.seq},
	}

	b.mu.Unlock()

	if err := b.bus.Publish(to, e); err != nil {
		b.t.Error(err)
	}

	return e.ID
}

// Message returns the body of the first received message that matches. It waits for one if none has arrived yet.
func Message[T message.Body](b *Manager, what string, matches func(m *message.Envelope, body T) bool) T {
	b.t.Helper()
	var body T
	b.messages.For(b.t, b.firstRevision, what, func(r receivedMessage) (ok bool) {
		body, ok = r.Body.(T)
		return ok && matches(r.Envelope, body)
	})
	return body
}

// Received returns the messages since the last call of Forget.
func (b *Manager) Received() (list []*message.Envelope) {
	for _, r := range b.messages.Since(b.firstRevision) {
		list = append(list, r.Envelope)
	}
	return list
}

// Forget makes later waits ignore the messages received so far.
func (b *Manager) Forget() { b.firstRevision = b.messages.Revision() }

// Result waits for the result of a request.
func (b *Manager) Result(request string) *message.RequestResult {
	b.t.Helper()
	return Message(b, "the result of "+request, func(_ *message.Envelope, r *message.RequestResult) bool {
		return r.Request == request
	})
}

// State waits until an instance reports a state.
func (b *Manager) State(path string, s lifecycle.State) {
	b.t.Helper()
	Message(b, path+" "+s.String(), func(_ *message.Envelope, c *message.InstanceChanged) bool {
		return c.Path == path && c.Status == s
	})
}

// Beat waits for a heartbeat of an agent, because its queue exists then.
func (b *Manager) Beat(scope string) {
	b.t.Helper()
	Message(b, "a heartbeat of "+scope, func(m *message.Envelope, _ *message.AgentHeartbeat) bool {
		return m.From.Scope == scope
	})
}

// File registers the content of a file and returns its description.
func (b *Manager) File(name, content string) message.File {
	sum := sha256.Sum256([]byte(content))
	digest := hex.EncodeToString(sum[:])

	b.mu.Lock()
	defer b.mu.Unlock()

	b.blobs[digest] = []byte(content)
	return message.File{Name: name, SHA256: digest, Size: int64(len(content)), Mode: "0755"}
}

// Model returns a machine with a server and a page that needs a database on another machine.
func Model(scope string) *message.ModelSet {
	g := model.NewGraph([]*model.Component{
		{Name: "VM", Installer: model.Ref{Name: "target"}, Children: []model.Ref{{Name: "Server"}, {Name: "Page"}}},
		{
			Name:      "Server",
			Installer: model.Ref{Name: "script"},
			Exports:   []model.Variable{{Name: "ip"}, {Name: "port", Value: model.Text("80")}},
		},
		{Name: "Page", Installer: model.Ref{Name: "script"}, Imports: []model.Import{{Prefix: "Db", Name: "*"}}},
	}, nil)

	return &message.ModelSet{Revision: 1, Gen: 1, Graph: g, Root: &model.Instance{
		Name:      scope[1:],
		Component: "VM",
		Children:  []*model.Instance{{Name: "server", Component: "Server"}, {Name: "page", Component: "Page"}},
	}}
}

// Agent is an agent that runs in the process of the test.
type Agent struct {
	t    testing.TB
	Stop context.CancelFunc // asks the agent to exit
	done wait.Log[error]
}

// Run runs an agent until the test ends.
func Run(t testing.TB, c agentd.Config) *Agent {
	ctx, cancel := context.WithCancel(context.Background())
	r := &Agent{t: t, Stop: cancel}
	go func() { r.done.Add(agentd.Run(ctx, c)) }()
	t.Cleanup(r.End)
	return r
}

// End asks the agent to exit, and waits for it.
func (r *Agent) End() {
	r.t.Helper()
	r.Stop()
	r.Wait()
}

// Wait waits for an agent that exits by itself.
func (r *Agent) Wait() {
	r.t.Helper()
	if err, _ := r.done.For(r.t, 0, "the end of the agent", func(error) bool { return true }); err != nil {
		r.t.Error(err)
	}
}

package lsp

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime/debug"
	"sync"

	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/editor/lsp/rpc"
	"github.com/roboconf/workbench/editor/workspace"
)

// phase is the state of the connection.
type phase uint8

const (
	phaseNew         phase = iota // initialize was not received yet
	phaseInitialized              // initialize was answered
	phaseShutDown                 // shutdown was answered
	phaseExited                   // exit was received
)

// server is the state of the connection. Only the main goroutine uses it.
type server struct {
	Options
	ctx    context.Context
	out    *rpc.Outbox
	events chan func() // results of other goroutines
	work   sync.WaitGroup
	slots  chan struct{}

	phase     phase
	exitCode  int
	parentPID int
	client    client

	docs         documents
	dirty        map[string]bool // paths of documents whose text is not in the workspace yet
	roots        []string
	group        *workspace.Group
	units        unitState
	published    publications
	needsRefresh bool // the client should request diagnostics again
	// pullsAllDiagnostics is true if the client has requested the diagnostics of the whole workspace, so none are
	// published.
	pullsAllDiagnostics bool

	activeRequests map[rpc.ID]*activeRequest
	callbacks      map[rpc.ID]func(result json.RawMessage, err *rpc.Error)
	lastID         int
	tokens         map[string]tokenResult // the last answers, by path
	recipeEdits    *pendingRecipeEdits
	deferredMoves  []*deferredMoves

	tempOnce sync.Once
	tempPath string // the folder of displayed texts
	tempErr  error
}

// newServer returns a server without documents that sends its messages to out. It assumes a client without
// capabilities, and starts no goroutine.
func newServer(ctx context.Context, out *rpc.Outbox, o Options) *server {
	return &server{
		Options:        o,
		ctx:            ctx,
		out:            out,
		events:         make(chan func(), maxBatchSize),
		slots:          make(chan struct{}, maxParallelRequests()),
		client:         newClient(protocol.ClientCapabilities{}, o.Language),
		docs:           documents{},
		dirty:          map[string]bool{},
		group:          &workspace.Group{},
		units:          newUnitState(),
		published:      publications{},
		activeRequests: map[rpc.ID]*activeRequest{},
		callbacks:      map[rpc.ID]func(json.RawMessage, *rpc.Error){},
		tokens:         map[string]tokenResult{},
		parentPID:      o.Parent,
	}
}

// post runs a function on the main goroutine. Other goroutines use it to return results.
func (s *server) post(do func()) {
	select {
	case s.events <- do:
	case <-s.ctx.Done():
	}
}

// spawn starts work on another goroutine. The server waits for the work before it exits.
func (s *server) spawn(do func(ctx context.Context)) {
	s.work.Add(1)

	go func() {
		defer s.work.Done()
		defer func() {
			if p := recover(); p != nil {
				s.reportPanic("work", p, debug.Stack())
			}
		}()
		do(s.ctx)
	}()
}

// runRecovering runs a function and reports its panic, if any.
func (s *server) runRecovering(what string, do func()) {
	defer func() {
		if p := recover(); p != nil {
			s.reportPanic(what, p, debug.Stack())
		}
	}()
	do()
}

// reportPanic reports a panic. It is safe for concurrent use.
func (s *server) reportPanic(what string, p any, stack []byte) {
	s.Log.Error("panic", "in", what, "value", p, "stack", string(stack))
	s.notify("window/logMessage", protocol.MessageParams{
		Type:    protocol.MessageError,
		Message: fmt.Sprintf("%s: an error of the server itself: %v\n%s", what, p, stack),
	})
}

// handleMessage passes a response, request or notification of the client to its handler. It answers a failed request or
// an invalid message with an error, but only logs an invalid response. For input that was skipped, it sends the client
// a warning.
func (s *server) handleMessage(a incomingMessage) {
	switch {
	case a.skipped != "":
		s.Log.Warn("skipped", "why", a.skipped)
		s.notify("window/logMessage", protocol.MessageParams{Type: protocol.MessageWarning, Message: a.skipped})
	case a.err != nil && a.message.IsResponse() && a.err.Code != rpc.ParseError && a.message.ID != "":
		s.Log.Warn("a response that is none", "why", a.err.Message)
	case a.err != nil:
		s.send("", rpc.Message{ID: a.message.ID, Err: a.err})
	case a.message.IsResponse():
		s.handleResponse(a.message)
	case a.message.IsRequest():
		if err := s.handleRequest(a.message); err != nil {
			s.respond(a.message.ID, nil, err)
		}
	default:
		s.runRecovering(a.message.Method, func() { s.handleNotification(a.message) })
	}
}

// handleRequest starts to answer a request. If it returns an error, that is the answer.
func (s *server) handleRequest(m rpc.Message) (err *rpc.Error) {
	defer func() {
		if p := recover(); p != nil {
			s.reportPanic(m.Method, p, debug.Stack())
			err = rpc.Errorf(rpc.InternalError, "%s: an error of the server itself: %v", m.Method, p)
		}
	}()

	switch {
	case s.phase == phaseNew && m.Method != "initialize":
		return rpc.Errorf(rpc.ServerNotInitialized, "%s: initialize comes first", m.Method)
	case s.phase != phaseNew && m.Method == "initialize":
		return rpc.Errorf(rpc.InvalidRequest, "initialize: it was said already")
	case s.phase == phaseShutDown:
		return rpc.Errorf(rpc.InvalidRequest, "%s: the server was shut down", m.Method)
	case s.activeRequests[m.ID] != nil:
		return rpc.Errorf(rpc.InvalidRequest, "%s: another request has the id %s", m.Method, m.ID)
	}

	answer, known := requests[m.Method]
	if !known {
		return rpc.Errorf(rpc.MethodNotFound, "%s: no such request is known here", m.Method)
	}

	return answer(s, m)
}

// handleNotification processes a notification. Unknown notifications are ignored, as the protocol requires.
func (s *server) handleNotification(m rpc.Message) {
	if m.Method != "exit" && s.phase != phaseInitialized {
		return
	}

	do, known := notifications[m.Method]
	if !known {
		return
	}

	if err := do(s, m.Params); err != nil {
		s.Log.Warn("bad notification", "method", m.Method, "why", err.Message)
		s.notify("window/logMessage", protocol.MessageParams{Type: protocol.MessageWarning, Message: err.Message})
	}
}

// handleResponse passes the client's response to the callback of the server's request.
func (s *server) handleResponse(m rpc.Message) {
	then := s.callbacks[m.ID]
	delete(s.callbacks, m.ID)
	if then != nil {
		s.runRecovering("answer", func() { then(m.Result, m.Err) })
	}
}

// call sends a request to the client. The callback then gets the response, and may be nil.
func (s *server) call(method string, params any, then func(result json.RawMessage, err *rpc.Error)) {
	s.lastID++
	id := rpc.NumberID(s.lastID)

	if then == nil {
		then = func(json.RawMessage, *rpc.Error) {}
	}

	s.callbacks[id] = then
	s.sendParams("", rpc.Message{ID: id, Method: method}, params)
}

// notify sends a notification to the client. It is safe for concurrent use.
func (s *server) notify(method string, params any) {
	s.sendParams("", rpc.Message{Method: method}, params)
}

// sendParams encodes params into a message and sends it.
func (s *server) sendParams(key string, m rpc.Message, params any) {
	if params != nil { // JSON-RPC 2.0 allows an object, an array or no parameters, but not null
		value, err := rpc.Value(params)
		if err != nil {
			s.Log.Error("encode", "method", m.Method, "why", err)
			return
		}
		m.Params = value
	}

	s.send(key, m)
}

// respond answers a request.
func (s *server) respond(id rpc.ID, result json.RawMessage, err *rpc.Error) {
	if err == nil && result == nil {
		result = json.RawMessage("null")
	}
	s.send("", rpc.Message{ID: id, Result: result, Err: err})
}

// send queues a message. It replaces a queued message with the same key.
func (s *server) send(key string, m rpc.Message) {
	content, err := m.Encode()
	if err != nil {
		s.Log.Error("encode", "method", m.Method, "why", err)
		return
	}
	s.out.Send(key, content)
}

package lsp

import (
	"context"
	"encoding/json"
	"runtime/debug"
	"time"

	"github.com/roboconf/workbench/editor/assist"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/editor/lsp/rpc"
)

// query is the data for one request. Only one goroutine may use it, but everything that it points to is immutable.
type query struct {
	converter
	ctx context.Context
	// file is the file of the request, relative to the folder of the unit. It is "" for a request about the whole
	// workspace.
	file string
	text *protocol.Text
	// units lists the open applications. It is only set for requests about the whole workspace.
	units []*unit
	// previousTokens is the last answer with the semantic tokens of the file.
	previousTokens tokenResult
	// recipeEdits holds the edits of recipes that remain after a rename.
	recipeEdits *pendingRecipeEdits
	// beforeReply runs on the main goroutine before a successful answer is sent.
	beforeReply   func(*server)
	writeTempFile func(name, text string) (protocol.URI, error)
}

// language returns the language of the file, or false if the file has none.
func (q *query) language() (langquery.Language, bool) {
	l := assist.Of(q.file)
	return l, l != nil
}

// activeRequest is a request that is not answered yet.
type activeRequest struct {
	path           string // the path of its document; "" for none
	text           *protocol.Text
	failIfModified bool // an answer for an older text is useless
	hasTimeout     bool // a late answer is useless
	cancel         context.CancelFunc
	timer          *time.Timer
}

// documentParams is implemented by the parameters of requests about one document.
type documentParams interface{ Document() protocol.URI }

// requestOption is an option of documentHandler.
type requestOption func(*activeRequest)

// failIfModified is the option for answers that are invalid after a change of the text.
func failIfModified(r *activeRequest) { r.failIfModified = true }

// quickTimeout is the time limit of quick requests, for example when the user saves a file or opens a menu.
const quickTimeout = 3 * time.Second

// withTimeout is the option for answers that the user waits for. After quickTimeout the request fails, and the client
// continues.
func withTimeout(r *activeRequest) { r.hasTimeout = true }

// documentHandler returns the handler of a request about one document.
func documentHandler[P documentParams, R any](
	answer func(*query, P) (R, error), options ...requestOption,
) func(*server, rpc.Message) *rpc.Error {
	return func(s *server, m rpc.Message) *rpc.Error {
		p, rpcErr := decodeParams[P](m.Method, m.Params)
		if rpcErr != nil {
			return rpcErr
		}

		path, err := p.Document().Path()
		if err != nil {
			return rpc.Errorf(rpc.InvalidParams, "%s: %v", m.Method, err)
		}

		r := &activeRequest{path: path}
		for _, w := range options {
			w(r)
		}

		s.startRequest(m, r, func(q *query) (any, error) { return answer(q, p) })
		return nil
	}
}

// workspaceHandler returns the handler of a request about all open applications.
func workspaceHandler[P, R any](answer func(*query, P) (R, error)) func(*server, rpc.Message) *rpc.Error {
	return func(s *server, m rpc.Message) *rpc.Error {
		p, rpcErr := decodeParams[P](m.Method, m.Params)
		if rpcErr != nil {
			return rpcErr
		}

		s.startRequest(m, &activeRequest{}, func(q *query) (any, error) { return answer(q, p) })
		return nil
	}
}

// startRequest answers a request on its own goroutine, as soon as its application is open.
func (s *server) startRequest(m rpc.Message, r *activeRequest, answer func(*query) (any, error)) {
	ctx, cancel := context.WithCancel(s.ctx)
	r.cancel = cancel
	s.activeRequests[m.ID] = r

	if r.hasTimeout {
		r.timer = time.AfterFunc(quickTimeout, func() { s.post(func() { s.expireRequest(m, r) }) })
	}

	s.whenOpen(r.path, func() {
		if s.activeRequests[m.ID] != r {
			return // it was cancelled before
		}

		q, rpcErr := s.newQuery(ctx, r)
		if rpcErr != nil {
			s.finishRequest(m, r, nil, nil, rpcErr)
			return
		}

		s.spawn(func(context.Context) { s.computeAnswer(m, r, q, answer) })
	})
}

// newQuery passes pending changes of texts to the workspaces, then collects the data for a request.
func (s *server) newQuery(ctx context.Context, r *activeRequest) (*query, *rpc.Error) {
	s.syncDocuments()
	q := &query{ctx: ctx, recipeEdits: s.recipeEdits, writeTempFile: s.tempFileWriter(), converter: s.newConverter(nil)}

	if r.path == "" {
		q.units = s.applicationUnits()
		return q, nil
	}

	u, file, ok := s.unitOf(r.path)
	if !ok {
		return nil, rpc.Errorf(rpc.InvalidParams, "%s: it is not open, and no application holds it", r.path)
	}

	q.converter = s.newConverter(u)
	q.file = file
	q.previousTokens = s.tokens[r.path]
	q.text = q.textOf(u.dir, file)
	r.text = s.docs[r.path].text

	return q, nil
}

// computeAnswer waits for a free slot, computes an answer and posts it to the main goroutine. It runs on a goroutine of
// its own.
func (s *server) computeAnswer(m rpc.Message, r *activeRequest, q *query, answer func(*query) (any, error)) {
	select {
	case s.slots <- struct{}{}:
		defer func() { <-s.slots }()
	case <-q.ctx.Done():
		return
	}

	if q.ctx.Err() != nil {
		return
	}

	var value json.RawMessage
	rpcErr := rpc.Errorf(rpc.InternalError, "%s: an error of the server itself; its log tells more", m.Method)
	defer func() {
		if p := recover(); p != nil {
			s.reportPanic(m.Method, p, debug.Stack())
			q.beforeReply = nil
		}
		s.post(func() { s.finishRequest(m, r, q.beforeReply, value, rpcErr) })
	}()

	result, err := answer(q)
	if err == nil {
		value, err = rpc.Value(result)
	}

	rpcErr = nil
	if err != nil {
		rpcErr = rpc.AsError(err)
	}
}

// finishRequest sends an answer, unless the request was already answered or canceled.
func (s *server) finishRequest(
	m rpc.Message, r *activeRequest, beforeReply func(*server), value json.RawMessage, rpcErr *rpc.Error,
) {
	if s.activeRequests[m.ID] != r {
		return
	}

	s.removeRequest(m.ID, r)

	if rpcErr == nil && r.failIfModified && s.docs[r.path].text != r.text {
		rpcErr = rpc.Errorf(rpc.ContentModified, "%s: the text changed meanwhile", m.Method)
	}
	if rpcErr == nil && beforeReply != nil {
		beforeReply(s)
	}

	s.respond(m.ID, value, rpcErr)
}

// removeRequest removes a request from the active requests, and cancels its context and its timer.
func (s *server) removeRequest(id rpc.ID, r *activeRequest) {
	delete(s.activeRequests, id)
	r.cancel()
	if r.timer != nil {
		r.timer.Stop()
	}
}

// expireRequest fails a request that has reached its time limit.
func (s *server) expireRequest(m rpc.Message, r *activeRequest) {
	if s.activeRequests[m.ID] == r {
		s.removeRequest(m.ID, r)
		s.respond(m.ID, nil, rpc.Errorf(rpc.RequestFailed, "%s: it took longer than %s", m.Method, quickTimeout))
	}
}

// cancelRequest cancels a request that the client no longer needs. Its result is dropped.
func (s *server) cancelRequest(p protocol.CancelParams) {
	m, _ := rpc.Decode([]byte(`{"jsonrpc":"2.0","method":"-","id":` + string(p.ID) + `}`)) // to normalise the id
	if r := s.activeRequests[m.ID]; r != nil {
		s.removeRequest(m.ID, r)
		s.respond(m.ID, nil, rpc.Errorf(rpc.RequestCancelled, "cancelled"))
	}
}

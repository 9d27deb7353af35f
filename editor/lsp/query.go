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
	sites []*site
	// previousTokens is the last answer with the semantic tokens of the file.
	before tokens
	// recipeEdits holds the edits of recipes that remain after a rename.
	left *leftover
	// beforeReply runs on the main goroutine before a successful answer is sent.
	after func(*server)
	temp  func(name, text string) (protocol.URI, error)
}

// language returns the language of the file, or false if the file has none.
func (q *query) language() (langquery.Language, bool) {
	l := assist.Of(q.file)
	return l, l != nil
}

// activeRequest is a request that is not answered yet.
type running struct {
	path   string // the path of its document; "" for none
	text   *protocol.Text
	strict bool // an answer for an older text is useless
	quick  bool // a late answer is useless
	cancel context.CancelFunc
	timer  *time.Timer
}

// documentParams is implemented by the parameters of requests about one document.
type about interface{ Document() protocol.URI }

// requestOption is an option of documentHandler.
type way func(*running)

// failIfModified is the option for answers that are invalid after a change of the text.
func whileUnchanged(r *running) { r.strict = true }

// quickTimeout is the time limit of quick requests, for example when the user saves a file or opens a menu.
const quickTimeout = 3 * time.Second

// withTimeout is the option for answers that the user waits for. After quickTimeout the request fails, and the client
// continues.
func quick(r *running) { r.quick = true }

// asked returns the handler of a request about one document.
func asked[P about, R any](answer func(*query, P) (R, error), ways ...way) func(*server, rpc.Message) *rpc.Error {
	return func(s *server, m rpc.Message) *rpc.Error {
		p, bad := decode[P](m.Method, m.Params)
		if bad != nil {
			return bad
		}

		path, err := p.Document().Path()
		if err != nil {
			return rpc.Errorf(rpc.InvalidParams, "%s: %v", m.Method, err)
		}

		r := &running{path: path}
		for _, w := range ways {
			w(r)
		}

		s.start(m, r, func(q *query) (any, error) { return answer(q, p) })
		return nil
	}
}

// workspaceHandler returns the handler of a request about all open applications.
func everywhere[P, R any](answer func(*query, P) (R, error)) func(*server, rpc.Message) *rpc.Error {
	return func(s *server, m rpc.Message) *rpc.Error {
		p, bad := decode[P](m.Method, m.Params)
		if bad != nil {
			return bad
		}

		s.start(m, &running{}, func(q *query) (any, error) { return answer(q, p) })
		return nil
	}
}

// startRequest answers a request on its own goroutine, as soon as its application is open.
func (s *server) start(m rpc.Message, r *running, answer func(*query) (any, error)) {
	ctx, cancel := context.WithCancel(s.ctx)
	r.cancel = cancel
	s.running[m.ID] = r

	if r.quick {
		r.timer = time.AfterFunc(quickTimeout, func() { s.post(func() { s.expire(m, r) }) })
	}

	s.whenOpen(r.path, func() {
		if s.running[m.ID] != r {
			return // it was cancelled before
		}

		q, bad := s.query(ctx, r)
		if bad != nil {
			s.finish(m, r, nil, nil, bad)
			return
		}

		s.begin(func(context.Context) { s.answer(m, r, q, answer) })
	})
}

// newQuery passes pending changes of texts to the workspaces, then collects the data for a request.
func (s *server) query(ctx context.Context, r *running) (*query, *rpc.Error) {
	s.lay()
	q := &query{ctx: ctx, left: s.left, temp: s.tempFiles(), converter: s.converter(nil)}

	if r.path == "" {
		q.sites = s.allSites()
		return q, nil
	}

	site, file, ok := s.siteOf(r.path)
	if !ok {
		return nil, rpc.Errorf(rpc.InvalidParams, "%s: it is not open, and no application holds it", r.path)
	}

	q.converter = s.converter(site)
	q.file = file
	q.before = s.tokens[r.path]
	q.text = q.textOf(site.dir, file)
	r.text = s.docs[r.path].text

	return q, nil
}

// computeAnswer waits for a free slot, computes an answer and posts it to the main goroutine. It runs on a goroutine of
// its own.
func (s *server) answer(m rpc.Message, r *running, q *query, answer func(*query) (any, error)) {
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
	bad := rpc.Errorf(rpc.InternalError, "%s: an error of the server itself; its log tells more", m.Method)
	defer func() {
		if p := recover(); p != nil {
			s.broken(m.Method, p, debug.Stack())
			q.after = nil
		}
		s.post(func() { s.finish(m, r, q.after, value, bad) })
	}()

	result, err := answer(q)
	if err == nil {
		value, err = rpc.Value(result)
	}

	bad = nil
	if err != nil {
		bad = rpc.AsError(err)
	}
}

// finishRequest sends an answer, unless the request was already answered or canceled.
func (s *server) finish(m rpc.Message, r *running, after func(*server), value json.RawMessage, bad *rpc.Error) {
	if s.running[m.ID] != r {
		return
	}

	s.forget(m.ID, r)

	if bad == nil && r.strict && s.docs[r.path].text != r.text {
		bad = rpc.Errorf(rpc.ContentModified, "%s: the text changed meanwhile", m.Method)
	}
	if bad == nil && after != nil {
		after(s)
	}

	s.respond(m.ID, value, bad)
}

// removeRequest removes a request from the active requests, and cancels its context and its timer.
func (s *server) forget(id rpc.ID, r *running) {
	delete(s.running, id)
	r.cancel()
	if r.timer != nil {
		r.timer.Stop()
	}
}

// expireRequest fails a request that has reached its time limit.
func (s *server) expire(m rpc.Message, r *running) {
	if s.running[m.ID] == r {
		s.forget(m.ID, r)
		s.respond(m.ID, nil, rpc.Errorf(rpc.RequestFailed, "%s: it took longer than %s", m.Method, quickTimeout))
	}
}

// cancelRequest cancels a request that the client no longer needs. Its result is dropped.
func (s *server) cancel(p protocol.CancelParams) {
	m, _ := rpc.Decode([]byte(`{"jsonrpc":"2.0","method":"-","id":` + string(p.ID) + `}`)) // to normalise the id
	if r := s.running[m.ID]; r != nil {
		s.forget(m.ID, r)
		s.respond(m.ID, nil, rpc.Errorf(rpc.RequestCancelled, "cancelled"))
	}
}

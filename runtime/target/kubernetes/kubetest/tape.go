package kubetest

import (
	"bytes"
	"compress/gzip"
	"crypto/sha1"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
)

// recordedRequest is a request as a recording stores it. A replay compares all of its fields.
type recordedRequest struct {
	Who, Line    string
	Caller, Type string `json:",omitempty"`
	Sent         string `json:",omitempty"`
}

// exchange is one line of a recording.
type exchange struct {
	recordedRequest
	Error    string `json:",omitempty"`
	Status   int    `json:",omitempty"`
	Wait     string `json:",omitempty"`
	Answer   string `json:",omitempty"`
	Protocol string `json:",omitempty"` // of a WebSocket
	Frames   []byte `json:",omitempty"` // what the server sent on the WebSocket
}

// callerKey is the key in a context for a name that tells concurrent operations with equal requests apart.
type callerKey struct{}

// tape holds the recorded exchanges of one test, in the order of their responses.
type tape struct {
	t         *testing.T
	mu        sync.Mutex
	exchanges []*exchange
	advanced  chan struct{} // closed when replay has consumed the first exchange
}

func describeRequest(r *http.Request, who string) recordedRequest {
	q := recordedRequest{Who: who, Line: r.Method + " " + r.URL.RequestURI(), Type: r.Header.Get("Content-Type")}
	q.Caller, _ = r.Context().Value(callerKey{}).(string)

	if r.GetBody != nil {
		body, _ := r.GetBody() // it is in memory
		sent, _ := io.ReadAll(body)
		q.Sent = strings.ReplaceAll(stripJSON(sent), `"docker.io/library/`, `"`) // both names mean one image
	}

	return q
}

// stripJSON removes the values of Secrets, the boot script and the bookkeeping of server-side apply from a JSON text.
func stripJSON(text []byte) string {
	var value any
	if json.Unmarshal(text, &value) != nil {
		return string(text)
	}

	stripFields(value)
	text, _ = json.Marshal(value) // it came from JSON
	return string(text)
}

// stripFields does the work of stripJSON on a decoded value, in place.
func stripFields(value any) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			stripFields(item)
		}

	case map[string]any:
		delete(v, "managedFields")
		if v["command"] != nil {
			v["command"] = []string{"omitted"}
		}

		files, _ := v["data"].(map[string]any)
		for name := range files {
			files[name] = ""
		}

		for _, field := range v {
			stripFields(field)
		}
	}
}

// upgradedBody is the body of a response that switches protocols.
type upgradedBody struct {
	io.Reader
	io.Writer
	io.Closer
}

// Write records what the server sends on a WebSocket.
func (e *exchange) Write(p []byte) (int, error) {
	e.Frames = append(e.Frames, p...)
	return len(p), nil
}

// record passes a request to next, and appends the exchange to the tape.
func (p *tape) record(q recordedRequest, r *http.Request, next http.RoundTripper) (*http.Response, error) {
	e := &exchange{recordedRequest: q}
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.exchanges = append(p.exchanges, e)
	}()

	answer, err := next.RoundTrip(r)
	if err != nil {
		e.Error = err.Error()
		return nil, err
	}

	e.Status = answer.StatusCode
	e.Wait = answer.Header.Get("Retry-After")
	if e.Status == http.StatusSwitchingProtocols {
		e.Protocol = answer.Header.Get("Sec-WebSocket-Protocol")
		answer.Body = upgradedBody{io.TeeReader(answer.Body, e), answer.Body.(io.Writer), answer.Body}
		return answer, nil
	}

	defer answer.Body.Close()

	text, err := io.ReadAll(answer.Body)
	if err != nil {
		e.Error = err.Error()
		return nil, err
	}

	e.Answer = stripJSON(text)
	answer.Body = io.NopCloser(bytes.NewReader(text))
	return answer, nil
}

const recordAgain = "if that is intended, record again: see docs/dev/tests.md"

// replay answers a request when it is the next one in the recording. Until then it waits, so that concurrent requests
// get their turn.
func (p *tape) replay(q recordedRequest, r *http.Request) (*http.Response, error) {
	for {
		p.mu.Lock()

		rest := p.exchanges
		moved := p.advanced
		at := slices.IndexFunc(rest, func(e *exchange) bool { return e.recordedRequest == q })
		if at == 0 {
			p.exchanges = rest[1:]
			p.advanced = make(chan struct{})
			close(moved)
		}
		p.mu.Unlock()

		if at == 0 {
			return rest[0].response(r)
		}

		if at > 0 && !p.t.Failed() {
			select {
			case <-moved:
				continue
			case <-r.Context().Done():
			}
		}

		if !p.t.Failed() {
			next := append(slices.Clip(rest), &exchange{})[0]
			p.t.Errorf("the request is\n%+v\nbut the recording has\n%+v\n%s", q, next.recordedRequest, recordAgain)
		}

		return nil, errors.New("the request is not recorded")
	}
}

// response returns the recorded response or error as the answer to r. For a WebSocket, it computes the handshake from
// the key of r, replays the recorded frames, and discards what the client writes.
func (e *exchange) response(r *http.Request) (*http.Response, error) {
	if e.Error != "" {
		return nil, errors.New(e.Error)
	}

	answer := &http.Response{
		StatusCode: e.Status,
		Status:     fmt.Sprint(e.Status, " ", http.StatusText(e.Status)),
		Header:     http.Header{"Retry-After": {e.Wait}},
		Body:       io.NopCloser(strings.NewReader(e.Answer)),
	}

	if e.Status == http.StatusSwitchingProtocols { // RFC 6455, 4.2.2
		accept := sha1.Sum([]byte(r.Header.Get("Sec-WebSocket-Key") + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"))
		answer.Header = http.Header{
			"Connection": {"Upgrade"}, "Upgrade": {"websocket"}, "Sec-Websocket-Protocol": {e.Protocol},
			"Sec-Websocket-Accept": {base64.StdEncoding.EncodeToString(accept[:])},
		}
		answer.Body = upgradedBody{bytes.NewReader(e.Frames), io.Discard, answer.Body}
	}

	return answer, nil
}

// save writes the tape as compressed lines of JSON. It replaces namespace with the name that a replay uses.
func (p *tape) save(file, namespace string) error {
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // the level is valid
	for _, e := range p.exchanges {
		line, _ := json.Marshal(e) // it has only plain fields
		fmt.Fprintln(w, strings.ReplaceAll(string(line), namespace, replayNamespace))
	}

	if err := w.Close(); err != nil {
		return err
	}

	return os.WriteFile(file, packed.Bytes(), 0o644)
}

func (p *tape) load(file string) error {
	packed, err := os.ReadFile(file)
	if err != nil {
		return err
	}

	r, err := gzip.NewReader(bytes.NewReader(packed))
	for lines := json.NewDecoder(r); err == nil && lines.More(); {
		e := &exchange{}
		p.exchanges = append(p.exchanges, e)
		err = lines.Decode(e)
	}

	return err
}

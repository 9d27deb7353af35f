// Package rpc exchanges messages of JSON-RPC 2.0 over a pair of streams.
//
// Messages are framed as in the Language Server Protocol: a header with Content-Length, an empty line, then one JSON
// object. Invalid bytes are reported and skipped, so reading only stops at the end of the stream.
package rpc

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
)

// The error codes of JSON-RPC, followed by the error codes of the Language Server Protocol.
const (
	ParseError           = -32700
	InvalidRequest       = -32600
	MethodNotFound       = -32601
	InvalidParams        = -32602
	InternalError        = -32603
	ServerNotInitialized = -32002
	RequestFailed        = -32803
	ServerCancelled      = -32802
	ContentModified      = -32801
	RequestCancelled     = -32800
)

// Error is the reason why a request has no result.
type Error struct {
	Code    int             `json:"code"`
	Message string          `json:"message"`
	Data    json.RawMessage `json:"data,omitempty"`
}

// Error returns the message; the code is for programs.
func (e *Error) Error() string { return e.Message }

// Errorf makes an error with a code.
func Errorf(code int, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// AsError converts any error to one that can be sent. Errors without a code get RequestFailed.
func AsError(err error) *Error {
	if e := (*Error)(nil); errors.As(err, &e) {
		return e
	}
	return &Error{Code: RequestFailed, Message: err.Error()}
}

// ID is the id of a request: the JSON text of a number or a string, "" for none.
type ID string

// NumberID converts a number to an ID.
func NumberID(n int) ID { return ID(strconv.Itoa(n)) }

// Message is a request (ID, Method), a notification (Method alone) or a response (ID with Result or Err).
type Message struct {
	ID     ID
	Method string
	Params json.RawMessage
	// Result is the result of a successful response, in which it is never empty.
	Result json.RawMessage
	Err    *Error
}

// IsRequest reports whether the message needs an answer.
func (m Message) IsRequest() bool { return m.Method != "" && m.ID != "" }

// IsResponse reports whether the message answers a request.
func (m Message) IsResponse() bool { return m.Method == "" }

// wireMessage is the JSON form of a message.
type wireMessage struct {
	Version string          `json:"jsonrpc"`
	ID      json.RawMessage `json:"id,omitempty"`
	Method  string          `json:"method,omitempty"`
	Params  json.RawMessage `json:"params,omitempty"`
	Result  json.RawMessage `json:"result,omitempty"`
	Err     *Error          `json:"error,omitempty"`
}

// Decode decodes one message. Even after an error, the message has its ID if the ID could be read.
func Decode(data []byte) (Message, *Error) {
	var w wireMessage
	if err := json.Unmarshal(data, &w); err != nil {
		if json.Valid(data) {
			return Message{}, Errorf(InvalidRequest, "this is no message: %v", err)
		}
		return Message{}, Errorf(ParseError, "this is no JSON: %v", err)
	}

	m := Message{Method: w.Method, Params: w.Params, Result: w.Result, Err: w.Err}
	id, ok := readID(w.ID)
	m.ID = id
	switch {
	case !ok:
		return m, Errorf(InvalidRequest, "the id %s is neither a number nor a string", w.ID)
	case w.Version != "2.0":
		return m, Errorf(InvalidRequest, "this is no JSON-RPC 2.0: its version is %q", w.Version)
	case m.Method != "" && (m.Result != nil || m.Err != nil):
		return m, Errorf(InvalidRequest, "a message is either a request or a response")
	case m.Method == "" && m.ID == "" && m.Err == nil:
		return m, Errorf(InvalidRequest, "neither a method nor an answer")
	case m.Method == "" && m.Result == nil && m.Err == nil:
		m.Result = json.RawMessage("null")
	}

	return m, nil
}

// readID returns the canonical form of a JSON-RPC id, or "" if the id is missing or null. It returns false if the id is
// neither a string nor a number.
func readID(raw json.RawMessage) (ID, bool) {
	raw = bytes.TrimSpace(raw)
	if len(raw) == 0 || string(raw) == "null" {
		return "", true
	}

	switch c := raw[0]; {
	case c == '"':
		var s string
		if json.Unmarshal(raw, &s) != nil {
			return "", false
		}
		text, err := json.Marshal(s) // one form for each id, independent of escapes
		return ID(text), err == nil
	case c == '-' || ('0' <= c && c <= '9'):
		return ID(raw), true
	}

	return "", false
}

// Encode returns the JSON of a message.
func (m Message) Encode() ([]byte, error) {
	w := wireMessage{Version: "2.0", Method: m.Method, Params: m.Params, Result: m.Result, Err: m.Err}
	if m.ID != "" {
		w.ID = json.RawMessage(m.ID)
	} else if m.Method == "" {
		w.ID = json.RawMessage("null") // the answer to a message without a readable id
	}

	if m.Method == "" && m.Err == nil && m.Result == nil {
		w.Result = json.RawMessage("null")
	}

	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(w); err != nil {
		return nil, fmt.Errorf("encode %s: %w", m.Method, err)
	}

	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

// Value returns the JSON of parameters or of a result.
func Value(v any) (json.RawMessage, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return nil, err
	}

	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

package redis

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// commandFunc sends a command to a server, and returns the texts of its reply.
type commandFunc func(command ...string) ([]string, error)

// errorReply is an error that a server has replied with. Its first word is a code.
type errorReply string

func (r errorReply) Error() string { return string(r) }

func isDenied(err error) bool {
	r, _ := errors.AsType[errorReply](err)
	code, _, _ := strings.Cut(string(r), " ")
	return code == "NOAUTH" || code == "NOPERM"
}

// awaitIdle returns the fields of INFO once no save runs.
func (call commandFunc) awaitIdle() (map[string]string, error) {
	for ; ; time.Sleep(pollPause) {
		reply, err := call("INFO")
		fields := map[string]string{}
		for line := range strings.Lines(strings.Join(reply, "")) {
			name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
			fields[name] = value
		}

		if fields["rdb_bgsave_in_progress"] != "1" && fields["aof_rewrite_in_progress"] != "1" {
			return fields, err
		}
	}
}

// getConfig returns a value of the server's configuration. It is often not known, because many servers have CONFIG
// disabled.
func (call commandFunc) getConfig(name string) (value string, known bool) {
	if pair, _ := call("CONFIG", "GET", name); len(pair) == 2 {
		return pair[1], true
	}
	return "", false
}

// client speaks RESP2 ("Redis serialization protocol specification").
type client struct {
	conn net.Conn
	in   *bufio.Reader
}

func newClient(conn net.Conn) client { return client{conn, bufio.NewReader(conn)} }

// call sends a command and returns its reply. It closes the connection after any error other than an errorReply.
func (c client) call(command ...string) (reply []string, err error) {
	request := fmt.Appendf(nil, "*%d\r\n", len(command))
	for _, word := range command {
		request = fmt.Appendf(request, "$%d\r\n%s\r\n", len(word), word)
	}

	_ = c.conn.SetDeadline(time.Now().Add(time.Minute)) // every socket has deadlines

	if _, err = c.conn.Write(request); err == nil {
		reply, err = readReply(c.in, true)
	}

	if _, refused := errors.AsType[errorReply](err); err != nil && !refused {
		_ = c.conn.Close() // a late reply must not pass for the next one
		return nil, i18n.Errorf("it does not answer, or only with TLS: %w", err)
	}

	return reply, err
}

// readReply reads one Redis reply and returns its strings. It accepts a simple string, a bulk string and, if mayBeArray
// is set, a flat array of these. It returns an errorReply for an error of the server, and errors.ErrUnsupported for any
// other reply.
func readReply(in *bufio.Reader, mayBeArray bool) (texts []string, err error) {
	line, err := in.ReadSlice('\n')
	if err != nil {
		return nil, err
	}

	kind := line[0]
	rest := strings.TrimSpace(string(line[1:]))
	switch size, invalid := strconv.ParseUint(rest, 10, 20); {
	case kind == '+':
		return []string{rest}, nil
	case kind == '-':
		return nil, errorReply(rest)
	case kind == '$' && invalid == nil:
		text := make([]byte, size+2)
		_, err = io.ReadFull(in, text)
		return []string{string(text[:size])}, err
	case kind == '*' && invalid == nil && mayBeArray:
		for range size {
			item, err := readReply(in, false)
			if err != nil {
				return nil, err
			}
			texts = append(texts, item...)
		}
		return texts, nil
	}

	return nil, errors.ErrUnsupported
}

// Package mail sends e-mail messages.
package mail

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/mail"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unicode"

	letter "github.com/emersion/go-message/mail"
)

// DefaultSubject is the subject of messages that have none.
const DefaultSubject = "Roboconf event"

// Message is an e-mail message.
type Message struct {
	// ID stays the same each time that the message is sent, so that receivers can recognize a duplicate.
	ID   string
	At   time.Time
	From string
	To   []string // an address that occurs twice gets the message once
	// Text is the content. If its first line begins with "Subject:", that is the subject.
	Text string
}

// Transport delivers messages.
type Transport interface {
	Send(ctx context.Context, m Message) error
}

// Sender is a transport with the addresses that its messages have in common.
type Sender struct {
	Transport
	From string
	To   []string // the recipients of every message
	// Optional means that a command continues if its message cannot be sent (AU-55).
	Optional bool
}

// Folder is a transport that writes each message into a file, ID.eml, and sends nothing. The files are in the subfolder
// Name of Dir. Symbolic links cannot lead out of Dir.
type Folder struct{ Dir, Name string }

// Send writes the file of a message.
func (f Folder) Send(_ context.Context, m Message) error {
	written, err := m.encode()
	if err != nil {
		return err
	}

	root, err := os.OpenRoot(f.Dir)
	if err == nil {
		defer root.Close()
		err = root.MkdirAll(f.Name, 0o755)
	}

	if err == nil {
		err = root.WriteFile(filepath.Join(f.Name, filepath.Base(m.ID)+".eml"), written.text, 0o600)
	}

	if err != nil {
		return fmt.Errorf("write a message: %w", err)
	}

	return nil
}

// envelope is a message as it is sent.
type envelope struct {
	from string
	to   []string
	text []byte
}

// encode validates the addresses, and returns the message in the format of RFC 5322 with its envelope.
func (m Message) encode() (envelope, error) {
	from, err := parseAddress(m.From)
	if err != nil {
		return envelope{}, fmt.Errorf("the sender: %w", err)
	}

	out := envelope{from: from.Address}
	var people []*mail.Address
	seen := map[string]bool{}
	for _, text := range m.To {
		to, err := parseAddress(text)
		if err != nil {
			return envelope{}, err
		}

		if key := strings.ToLower(to.Address); !seen[key] {
			seen[key] = true
			people = append(people, to)
			out.to = append(out.to, to.Address)
		}
	}

	if len(people) == 0 {
		return envelope{}, errors.New("the message has no recipient")
	}

	subject, text := m.splitSubject()
	var h letter.Header
	h.SetDate(m.At)
	h.SetAddressList("From", []*mail.Address{from})
	h.SetAddressList("To", people)
	h.SetSubject(subject)
	h.SetMessageID(m.ID + out.from[strings.LastIndexByte(out.from, '@'):])
	h.SetContentType("text/plain", map[string]string{"charset": "utf-8"})
	h.Set("Auto-Submitted", "auto-generated") // RFC 3834: suppresses automatic replies

	var b bytes.Buffer
	w, err := letter.CreateSingleInlineWriter(&b, h)
	if err == nil {
		_, err = w.Write([]byte(text))
		err = errors.Join(err, w.Close())
	}

	out.text = b.Bytes()
	return out, err
}

// splitSubject returns the subject, which is one line, and the text below it.
func (m Message) splitSubject() (subject, text string) {
	first, rest, _ := strings.Cut(m.Text, "\n")
	subject, ok := strings.CutPrefix(first, "Subject:")
	if !ok {
		return DefaultSubject, m.Text
	}

	subject = strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, subject))

	return cmp.Or(subject, DefaultSubject), rest
}

// parseAddress parses an address such as ops@example.org or Operators <ops@example.org>. It rejects characters that
// could terminate the address in an SMTP command.
func parseAddress(text string) (*mail.Address, error) {
	a, err := mail.ParseAddress(text)
	if err != nil || strings.ContainsFunc(a.Address, func(r rune) bool {
		return unicode.IsControl(r) || unicode.IsSpace(r) || strings.ContainsRune(`<>"\`, r)
	}) {
		return nil, fmt.Errorf("%q is not an e-mail address", text)
	}
	return a, nil
}

// Package webhook posts messages to HTTP servers, such as those of chat services.
package webhook

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/retry"
)

const (
	timeout        = 30 * time.Second // of a delivery
	attemptTimeout = 10 * time.Second
	maxAttempts    = 4
	maxText        = 16_000 // bytes; a text can contain a whole error page
)

// Hook is a receiver of messages. Its URL is a credential, so no error contains a part of it.
type Hook struct {
	URL string
	// Escape writes &, < and > as entities. Slack reads them as links and mentions otherwise ("Formatting message
	// text", Escaping text).
	Escape bool
	// Optional means that a message that cannot be sent does not end its command.
	Optional bool

	transport http.RoundTripper // nil except in tests
}

// Message is a text about an application.
type Message struct {
	ID        string // the same each time that it is sent, so that receivers recognise a repetition
	App, Text string
}

// Send posts a message. It tries again after the statuses 408, 429 and 5xx, and without an answer.
func (h Hook) Send(ctx context.Context, m Message) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	end, _ := ctx.Deadline()
	for attempt := 1; ; attempt++ {
		pause, err := h.post(ctx, m, time.Second<<(attempt-1))
		if err == nil {
			return nil
		}

		mayRetry := pause > 0 && attempt < maxAttempts && pause < time.Until(end)
		if mayRetry && retry.Sleep(ctx, pause) == nil {
			continue
		}

		if attempt > 1 {
			err = fmt.Errorf("%w (%d attempts)", err, attempt)
		}

		return err
	}
}

// post makes one attempt. It returns the pause before the next one, at least backoff; 0 if none can help.
func (h Hook) post(ctx context.Context, m Message, backoff time.Duration) (time.Duration, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, strings.TrimSpace(h.URL), bytes.NewReader(h.body(m)))
	if err != nil || (r.URL.Scheme != "https" && r.URL.Scheme != "http") || r.URL.Hostname() == "" {
		return 0, errors.New("it is not a URL such as https://chat.example.org/hooks/KEY")
	}

	r.Close = true // messages are rare
	r.Header.Set("Content-Type", "application/json; charset=utf-8")
	r.Header.Set("User-Agent", "roboconf")
	r.Header.Set("Roboconf-Id", m.ID)
	r.Header.Set("Roboconf-Application", url.PathEscape(m.App))

	client := http.Client{
		Transport:     h.transport,
		Timeout:       attemptTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}

	answer, err := client.Do(r)
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return 0, errors.New("the certificate of the server is not valid on this host")
	} else if err != nil {
		return backoff, withoutAddress(err)
	}

	_ = answer.Body.Close() // it is not shown, because error pages repeat the URL

	code := answer.StatusCode
	err = errors.New(strings.TrimSpace(fmt.Sprintf("the server answers %d %s", code, http.StatusText(code))))
	switch {
	case code/100 == 2:
		return 0, nil
	case code/100 == 3:
		return 0, fmt.Errorf("%w; redirects are not followed", err)
	case code/100 == 5, code == http.StatusTooManyRequests, code == http.StatusRequestTimeout:
		return max(backoff, retryAfter(answer.Header.Get("Retry-After"))), err
	}

	return 0, err
}

// body returns the JSON of a message. Most get only the field text, because Google Chat refuses unknown ones with 400.
func (h Hook) body(m Message) []byte {
	text := m.Text
	if h.Escape {
		text = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(text)
	}

	fields := object{"text": shortened(text)}
	if h.isWorkflow() { // text stays for workflows that users have built on it
		fields["type"], fields["attachments"] = "message", cards(shortened(m.Text))
	}

	body, _ := json.Marshal(fields) // any string can be encoded
	return body
}

func shortened(text string) string {
	if len(text) > maxText {
		return strings.ToValidUTF8(text[:maxText], "") + "…"
	}
	return text
}

// retryAfter returns the delay of a Retry-After header, which has seconds or a date; 0 for other texts.
func retryAfter(value string) time.Duration {
	if at, err := http.ParseTime(value); err == nil {
		return time.Until(at)
	}
	seconds, _ := strconv.ParseUint(value, 10, 31) // too large a number gives the largest one
	return time.Duration(seconds) * time.Second
}

// withoutAddress returns the cause of a failed request. It leaves out the host too, which is the secret part for some
// services.
func withoutAddress(err error) error {
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return errors.New("the name of the server cannot be resolved")
	}

	if e, ok := errors.AsType[net.Error](err); ok && e.Timeout() {
		return errors.New("the server does not answer in time")
	}

	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno
	}

	if errors.Is(err, http.ErrSchemeMismatch) {
		return http.ErrSchemeMismatch
	}

	return errors.New("the connection ended without an HTTP answer")
}

package web

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// auditFile is a file of the audit. There are two, so that readers and strangers cannot push changes out of it.
type auditFile string

const (
	changes       auditFile = "audit.log"    // admitted requests that need more than a reader
	otherRequests auditFile = "requests.log" // reading, logins and refusals
)

const (
	maxAuditSize = 4 << 20 // of a file; a full one replaces the older one
	maxAuditPath = 300
	olderSuffix  = ".1"
)

// audit appends records to the files in a folder.
type audit struct {
	dir   string
	mu    sync.Mutex
	reads rate
}

func (a *audit) add(to auditFile, r api.AuditRecord) error {
	isRead := to == otherRequests && r.Status == http.StatusOK && strings.HasPrefix(r.Request, http.MethodGet)
	if isRead && a.reads.add(r.Client+" "+r.Name+" "+r.Request, 1) > 1 { // a console repeats its requests
		return nil
	}

	a.mu.Lock()
	defer a.mu.Unlock()

	name := filepath.Join(a.dir, string(to))
	if info, err := os.Stat(name); err == nil && info.Size() >= maxAuditSize {
		if err := os.Rename(name, name+olderSuffix); err != nil {
			return err
		}
	}

	f, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}

	return errors.Join(json.NewEncoder(f).Encode(r), f.Close())
}

// Audit returns the records that are kept, the oldest first.
func (s *Site) Audit() (list []api.AuditRecord, _ error) {
	s.audit.mu.Lock()
	defer s.audit.mu.Unlock()

	for _, name := range []auditFile{changes + olderSuffix, changes, otherRequests + olderSuffix, otherRequests} {
		text, err := os.ReadFile(filepath.Join(s.audit.dir, string(name)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, i18n.Errorf("read the audit: %w", err)
		}

		for line := range bytes.Lines(text) {
			if r := (api.AuditRecord{}); json.Unmarshal(line, &r) == nil { // a full disk cuts lines
				list = append(list, r)
			}
		}
	}

	slices.SortStableFunc(list, func(a, b api.AuditRecord) int { return a.Time.Compare(b.Time) })
	return list, nil
}

// exchange is a response with the record of its request. The record has no query and no body, which may have secrets.
type exchange struct {
	http.ResponseWriter
	record api.AuditRecord
	log    auditFile // "" for none
}

type exchangeKey struct{}

func newExchange(w http.ResponseWriter, req *http.Request) (*exchange, *http.Request) {
	client, _, _ := net.SplitHostPort(req.RemoteAddr)
	request := req.Method + " " + req.URL.EscapedPath()
	x := &exchange{ResponseWriter: w, record: api.AuditRecord{
		Time:    time.Now(),
		ID:      rand.Text()[:12],
		Client:  cmp.Or(client, "tunnel"),
		Request: request[:min(len(request), maxAuditPath)],
		Status:  http.StatusOK,
	}}

	if req.ContentLength != 0 {
		x.setReadDeadline(time.Now().Add(readTimeout))
	}

	return x, req.WithContext(context.WithValue(req.Context(), exchangeKey{}, x))
}

// exchangeOf returns the exchange of a request; an unused one if that did not come over TCP.
func exchangeOf(ctx context.Context) *exchange {
	x, _ := ctx.Value(exchangeKey{}).(*exchange)
	return cmp.Or(x, &exchange{})
}

// admit chooses the file for a request that needs a role, and lets its body take any time.
func (x *exchange) admit(needed api.Role) {
	x.log = changes
	if api.Reader.Includes(needed) {
		x.log = otherRequests
	}
	x.setReadDeadline(time.Time{})
}

func (x *exchange) setReadDeadline(at time.Time) {
	_ = http.NewResponseController(x).SetReadDeadline(at) // reading reports a closed connection
}

func (x *exchange) WriteHeader(status int) {
	x.record.Status = status
	x.ResponseWriter.WriteHeader(status)
}

// Unwrap is for http.ResponseController.
func (x *exchange) Unwrap() http.ResponseWriter { return x.ResponseWriter }

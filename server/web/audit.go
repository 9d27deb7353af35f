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

// auditFile is the name of an audit log file. There are two files, so that requests of readers and strangers cannot
// push the changes out of the log.
type auditFile string

const (
	changesFile  auditFile = "audit.log"    // admitted requests that need more than the reader role
	requestsFile auditFile = "requests.log" // reading, logins and refusals
)

const (
	maxAuditSize = 4 << 20 // per file; a full file replaces the previous backup file
	maxAuditPath = 300
	olderSuffix  = ".1"
)

// auditLog appends records to the audit files in a folder.
type auditLog struct {
	dir         string
	mu          sync.Mutex
	recentReads minuteCounter
}

// add appends a record to an audit file, and first rotates the file if it is full. Identical successful reads are only
// recorded once a minute.
func (a *auditLog) add(to auditFile, r api.AuditRecord) error {
	isRead := to == requestsFile && r.Status == http.StatusOK && strings.HasPrefix(r.Request, http.MethodGet)
	if isRead && a.recentReads.add(r.Client+" "+r.Name+" "+r.Request, 1) > 1 { // a console repeats its requests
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

// Audit returns the records of the audit log, oldest first.
func (s *Site) Audit() (list []api.AuditRecord, _ error) {
	s.audit.mu.Lock()
	defer s.audit.mu.Unlock()

	for _, name := range []auditFile{changesFile + olderSuffix, changesFile, requestsFile + olderSuffix, requestsFile} {
		text, err := os.ReadFile(filepath.Join(s.audit.dir, string(name)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, i18n.Errorf("read the audit: %w", err)
		}

		for line := range bytes.Lines(text) {
			if r := (api.AuditRecord{}); json.Unmarshal(line, &r) == nil { // a full disk can leave truncated lines
				list = append(list, r)
			}
		}
	}

	slices.SortStableFunc(list, func(a, b api.AuditRecord) int { return a.Time.Compare(b.Time) })
	return list, nil
}

// auditedResponse is a response writer that also builds the audit record of its request. The record omits the query and
// the body, which may contain secrets.
type auditedResponse struct {
	http.ResponseWriter
	record api.AuditRecord
	file   auditFile // "" if the request is not recorded
}

type auditedResponseKey struct{}

// newAuditedResponse wraps w, and returns a copy of req whose context carries the wrapper. It also sets the deadline
// for reading the request body.
func newAuditedResponse(w http.ResponseWriter, req *http.Request) (*auditedResponse, *http.Request) {
	client, _, _ := net.SplitHostPort(req.RemoteAddr)
	request := req.Method + " " + req.URL.EscapedPath()
	x := &auditedResponse{ResponseWriter: w, record: api.AuditRecord{
		Time:    time.Now(),
		ID:      rand.Text()[:12],
		Client:  cmp.Or(client, "tunnel"),
		Request: request[:min(len(request), maxAuditPath)],
		Status:  http.StatusOK,
	}}

	if req.ContentLength != 0 {
		x.setReadDeadline(time.Now().Add(readTimeout))
	}

	return x, req.WithContext(context.WithValue(req.Context(), auditedResponseKey{}, x))
}

// auditedResponseOf returns the audited response in a request's context. If the request did not come over TCP, it
// returns an empty one that is never recorded.
func auditedResponseOf(ctx context.Context) *auditedResponse {
	x, _ := ctx.Value(auditedResponseKey{}).(*auditedResponse)
	return cmp.Or(x, &auditedResponse{})
}

// markAdmitted chooses the audit file by the role that the request needed, and removes the deadline for reading its
// body.
func (x *auditedResponse) markAdmitted(needed api.Role) {
	x.file = changesFile
	if api.Reader.Includes(needed) {
		x.file = requestsFile
	}
	x.setReadDeadline(time.Time{})
}

func (x *auditedResponse) setReadDeadline(at time.Time) {
	_ = http.NewResponseController(x).SetReadDeadline(at) // reading reports a closed connection
}

// WriteHeader records the status and writes it.
func (x *auditedResponse) WriteHeader(status int) {
	x.record.Status = status
	x.ResponseWriter.WriteHeader(status)
}

// Unwrap returns the underlying writer, for http.ResponseController.
func (x *auditedResponse) Unwrap() http.ResponseWriter { return x.ResponseWriter }

package historical

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/operation"
)

// These constants limit the size of request bodies, in bytes.
const (
	maxBodySize     = 1 << 20 // JSON, properties, an icon, an archive of targets
	maxTemplateSize = 256 << 20
)

// call is one HTTP request together with its response.
type call struct {
	*handler
	w     http.ResponseWriter
	req   *http.Request
	query url.Values
}

func (c *call) ctx() context.Context { return c.req.Context() }

// boolParam returns a query parameter as a boolean. As in Java, only "true" in any letter case is true.
func (c *call) boolParam(name string) bool { return strings.EqualFold(c.query.Get(name), "true") }

// readBody returns the request body as text, whatever content type the client announces (RA-5).
func (c *call) readBody() (string, error) {
	var text strings.Builder
	err := copyAtMost(&text, c.req.Body, maxBodySize)
	return text.String(), err
}

func readJSON[V any](c *call) (value V, _ error) {
	text, err := c.readBody()
	if err == nil {
		err = json.Unmarshal([]byte(text), &value)
	}

	if err != nil {
		return value, badRequest.errorf("read the JSON of the request: %w", err)
	}

	return value, nil
}

// copyFilePart copies the part "file" of a multipart form, and returns the file name that the client sent.
func (c *call) copyFilePart(to io.Writer, limit int64) (name string, _ error) {
	c.req.Body = http.MaxBytesReader(c.w, c.req.Body, limit+maxBodySize) // maxBodySize leaves room for the other parts
	form, err := c.req.MultipartReader()
	for err == nil {
		part, failed := form.NextPart()
		if err = failed; err == nil && part.FormName() == "file" {
			return part.FileName(), copyAtMost(to, part, limit)
		}
	}

	return "", fmt.Errorf(`find the part "file" of a multipart form: %w`, err)
}

// copyAtMost copies like io.Copy, but fails if there are more than limit bytes.
func copyAtMost(to io.Writer, from io.Reader, limit int64) error {
	n, err := io.Copy(to, io.LimitReader(from, limit+1))
	if n > limit {
		return fmt.Errorf("the content has more than %d MiB", limit>>20)
	}
	return err
}

func writeJSON[V any](w http.ResponseWriter, status int, value V) {
	text, _ := json.Marshal(value) // the JSON types have only strings, integers and booleans
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(text) // the client may have disconnected
}

func replyJSON[V any](c *call, value V) error {
	writeJSON(c.w, http.StatusOK, value)
	return nil
}

// replyList responds with a JSON array, and never with null (RA-6).
func replyList[V any](c *call, list []V) error { return replyJSON(c, append([]V{}, list...)) }

func replyText(c *call, text string) error {
	c.w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = io.WriteString(c.w, text) // the client may have disconnected
	return nil
}

// application is a snapshot of an application, together with the running deployment through which it is changed.
type application struct {
	api.App
	running *deployment.Running
}

func (h *handler) manager() *managerd.Manager { return h.deployment.Manager() }

// findApplication returns the named application. It fails if the application does not exist or is damaged.
func (h *handler) findApplication(name string) (application, error) {
	app, _ := h.manager().App(name)
	if app.Graph == nil {
		return application{}, notFound.errorf("there is no application %q", name)
	}

	d, err := h.deployment.Of(name)
	return application{app, d}, err
}

// applications returns the applications that are not damaged, sorted by name.
func (h *handler) applications() (list []application) {
	for _, app := range h.manager().Apps() {
		if a, err := h.findApplication(app.Name); err == nil {
			list = append(list, a)
		}
	}
	return list
}

// withApp returns a handler that finds the application named in the URL path, and passes it to answer.
func withApp(answer func(*call, application) error) func(*call) error {
	return func(c *call) error {
		a, err := c.findApplication(c.req.PathValue("name"))
		if err != nil {
			return err
		}
		return answer(c, a)
	}
}

// withAppList is like withApp for a handler that returns a list. For an unknown application, the list is empty (RA-6).
func withAppList[V any](list func(*call, application) []V) func(*call) error {
	return func(c *call) error {
		a, err := c.findApplication(c.req.PathValue("name"))
		if err != nil {
			return replyJSON(c, []V{})
		}
		return replyList(c, list(c, a))
	}
}

// operate executes an operation on an application, as POST /v1/operations does.
func (c *call) operate(a application, op manager.Op) error {
	return c.operateAs(operation.Words(op), a, op)
}

// operateAs is like operate, but describes the operation as action in the log of actions.
func (c *call) operateAs(action string, a application, op manager.Op) error {
	if err := c.confirm(c.ctx(), a.running.Current().Record, op); err != nil {
		return err
	}
	return a.running.Audit(c.ctx(), action, func() error { return a.running.Do(c.ctx(), op) })
}

// runAudited calls do for an action that belongs to no application, and logs it among the actions of the oldest
// application.
func (c *call) runAudited(action string, do func() error) error {
	oldest, err := c.deployment.Of(c.deployment.Current().Stored.Name)
	if err != nil {
		return err
	}
	return oldest.Audit(c.ctx(), action, do)
}

// operateGlobally executes an operation that belongs to no application. It waits for the result even if the client
// disconnects.
func (c *call) operateGlobally(action string, op manager.Op) error {
	return c.runAudited(action, func() error {
		_, err := c.manager().Do(context.WithoutCancel(c.ctx()), "", op)
		return err
	})
}

// checkBroker returns an error unless the manager is connected to its broker.
func (h *handler) checkBroker() error {
	if h.manager().Bus().State().Status != bus.Ready {
		return errors.New("the manager is not connected to its broker")
	}
	return nil
}

// newID returns a random ID in the form of a UUID.
func newID() string { return idOf(rand.Text()) }

// idOf returns a digest of names in the form of a UUID.
func idOf(names ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", names))
	return fmt.Sprintf("%x-%x-%x-%x-%x", sum[:4], sum[4:6], sum[6:8], sum[8:10], sum[10:16])
}

package vsphere

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/http/cookiejar"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// apiVersion is an old version of the API, because servers know theirs and older ones.
const apiVersion = "7.0"

// session is the session of an account. Several calls share it, because a server allows a limited number.
type session struct {
	mu     sync.Mutex // while it is opened
	client *client    // nil if it is closed
}

// client sends requests in a session, which is a cookie.
type client struct {
	http    *http.Client
	url     string
	content node // the managers of the service
}

// with calls f with the session of an account. A server ends sessions that were idle, after 30 minutes by default, and
// answers NotAuthenticated from then on (API reference, fault NotAuthenticated). Then f is called again in a new one.
func (h *Handler) with(ctx context.Context, s settings, f func(*client) error) error {
	h.mu.Lock()
	mine := h.sessions[s.account]
	if mine == nil {
		mine = &session{}
		h.sessions[s.account] = mine
	}
	h.mu.Unlock()

	c, err := mine.open(ctx, s.account, h.dial, nil)
	if err == nil {
		err = f(c)
	}

	if isFault(err, "NotAuthenticated") {
		if c, err = mine.open(ctx, s.account, h.dial, c); err == nil {
			err = f(c)
		}
	}

	return err
}

// open returns the client of the session, but never an expired one.
func (s *session) open(ctx context.Context, a account, dial cloud.Dial, expired *client) (*client, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.client != nil && s.client != expired {
		return s.client, nil
	}

	c, err := login(ctx, a, dial)
	if err == nil {
		s.client = c
	}

	return c, err
}

func login(ctx context.Context, a account, dial cloud.Dial) (*client, error) {
	c := &client{http: cloud.Client(dial), url: a.url}
	c.http.Jar, _ = cookiejar.New(nil) // it returns no error
	transport := c.http.Transport.(*http.Transport)
	transport.TLSClientConfig = &tls.Config{InsecureSkipVerify: a.anyCertificate}
	transport.ForceAttemptHTTP2 = false // as in the vendor's SDK

	var err error
	c.content, err = c.call(ctx, ref{"ServiceInstance", "ServiceInstance"}, "RetrieveServiceContent")
	if err == nil {
		_, err = c.call(ctx, c.manager("sessionManager"), "Login",
			text("userName", a.user), text("password", a.password), text("locale", "en_US"))
	}

	if err != nil {
		c.http.CloseIdleConnections()
		return nil, err
	}

	return c, nil
}

func (c *client) manager(name string) ref { return c.content.get(name).asRef() }

var errSingleHost = i18n.Errorf("this server is a single host, which cannot clone machines")

// checkVCenter refuses a host of ESXi (API reference, AboutInfo.apiType).
func (c *client) checkVCenter() error {
	if c.content.get("about", "apiType").text == "HostAgent" {
		return errSingleHost
	}
	return nil
}

// Close ends the sessions. Machines keep running.
func (h *Handler) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()

	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()

	for a, s := range h.sessions {
		if c := s.client; c != nil {
			_, _ = c.call(ctx, c.manager("sessionManager"), "Logout") // else it expires
			c.http.CloseIdleConnections()
		}
		delete(h.sessions, a)
	}
}

// object has some properties of an object of the inventory, by their paths.
type object struct {
	ref    ref
	values map[string]node
}

func (o object) text(path string) string { return o.values[path].text }

// get returns properties of one object.
func (c *client) get(ctx context.Context, on ref, paths ...string) (object, error) {
	all, err := c.retrieve(ctx, on.kind, paths, el("objectSet", on.as("obj")))
	if err == nil && len(all) == 0 {
		err = i18n.Errorf("%s has no properties", on.id)
	}

	if err != nil {
		return object{ref: on}, err
	}

	return all[0], nil
}

// machines returns properties of all virtual machines in a folder and the folders below it.
func (c *client) machines(ctx context.Context, folder ref, paths ...string) ([]object, error) {
	return c.below(ctx, folder, "VirtualMachine", paths...)
}

// below returns properties of all objects of a kind in a folder and the folders below it.
func (c *client) below(ctx context.Context, folder ref, kind string, paths ...string) ([]object, error) {
	// The selection refers to itself by name, so it goes down any number of levels (API reference, SelectionSpec).
	return c.retrieve(ctx, kind, paths, el("objectSet", folder.as("obj"), yes("skip"), el("selectSet",
		text("name", "down"), text("type", "Folder"), text("path", "childEntity"),
		el("selectSet", text("name", "down")).of("SelectionSpec"),
	).of("TraversalSpec")))
}

func (c *client) retrieve(ctx context.Context, kind string, paths []string, from ...node) ([]object, error) {
	properties := el("propSet", text("type", kind))
	for _, p := range paths {
		properties.children = append(properties.children, text("pathSet", p))
	}

	collector := c.manager("propertyCollector")
	page, err := c.call(ctx, collector, "RetrievePropertiesEx",
		el("specSet", append([]node{properties}, from...)...), el("options"))
	var all []object
	for {
		if err != nil {
			return nil, err
		}

		for _, found := range page.all("objects") {
			o := object{found.get("obj").asRef(), map[string]node{}}
			for _, p := range found.all("propSet") {
				o.values[p.get("name").text] = p.get("val")
			}

			// these could not be read, unlike those that the object does not have
			for _, p := range found.all("missingSet") {
				return nil, localized(p.get("fault"))
			}

			all = append(all, o)
		}

		token := page.get("token")
		if token.text == "" {
			return all, nil
		}

		page, err = c.call(ctx, collector, "ContinueRetrievePropertiesEx", text("token", token.text))
	}
}

// find returns what has a path in the inventory; the zero value if there is nothing.
func (c *client) find(ctx context.Context, path string) (ref, error) {
	found, err := c.call(ctx, c.manager("searchIndex"), "FindByInventoryPath", text("inventoryPath", path))
	return found.asRef(), err
}

// run calls a method that starts a task, and returns its result.
func (c *client) run(ctx context.Context, on ref, method string, arguments ...node) (node, error) {
	task, err := c.call(ctx, on, method, arguments...)
	if err != nil {
		return node{}, err
	}
	return c.wait(ctx, task.asRef())
}

// wait waits for the end of a task and returns its result. It asks again and again, because a filter of the property
// collector, the alternative, stays in the shared session when this process dies.
func (c *client) wait(ctx context.Context, task ref) (node, error) {
	backoff := retry.NewBackoff(10*time.Millisecond, 2*time.Second)
	for {
		o, err := c.get(ctx, task, "info")
		if err != nil {
			return node{}, err
		}

		switch info := o.values["info"]; info.get("state").text {
		case "success":
			return info.get("result"), nil
		case "error":
			return node{}, localized(info.get("error"))
		}

		if err := backoff.Sleep(ctx); err != nil {
			return node{}, err
		}
	}
}

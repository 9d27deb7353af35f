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

// apiVersion is an old version of the API, because a server understands its own version and older ones.
const apiVersion = "7.0"

// session is the session of an account. Several calls share it, because a server allows a limited number.
type session struct {
	mu     sync.Mutex // held while the session is opened
	client *client    // nil if it is closed
}

// client sends requests in a session, which is identified by a cookie.
type client struct {
	http    *http.Client
	url     string
	content node // refers to the managers of the service
}

// withSession calls f with the session of an account. A server closes idle sessions, after 30 minutes by default, and
// answers NotAuthenticated from then on (API reference, fault NotAuthenticated). In that case, f is called again in a
// new session.
func (h *Handler) withSession(ctx context.Context, s settings, f func(*client) error) error {
	h.mu.Lock()
	mine := h.sessions[s.account]
	if mine == nil {
		mine = &session{}
		h.sessions[s.account] = mine
	}
	h.mu.Unlock()

	c, err := mine.ensureClient(ctx, s.account, h.dial, nil)
	if err == nil {
		err = f(c)
	}

	if isFault(err, "NotAuthenticated") {
		if c, err = mine.ensureClient(ctx, s.account, h.dial, c); err == nil {
			err = f(c)
		}
	}

	return err
}

// ensureClient returns the client of the session. It logs in if there is no client yet, or if the current client is
// expired.
func (s *session) ensureClient(ctx context.Context, a account, dial cloud.Dial, expired *client) (*client, error) {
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

// login opens a session on a vSphere server, and returns a client that holds the session cookie. It does not verify the
// server's certificate if a.anyCertificate is true.
func login(ctx context.Context, a account, dial cloud.Dial) (*client, error) {
	c := &client{http: cloud.Client(dial), url: a.url}
	c.http.Jar, _ = cookiejar.New(nil) // it returns no error
	transport := c.http.Transport.(*http.Transport)
	transport.TLSClientConfig = &tls.Config{InsecureSkipVerify: a.anyCertificate}
	transport.ForceAttemptHTTP2 = false // as in the vendor's SDK

	var err error
	c.content, err = c.call(ctx, ref{"ServiceInstance", "ServiceInstance"}, "RetrieveServiceContent")
	if err == nil {
		_, err = c.call(ctx, c.managerRef("sessionManager"), "Login",
			textNode("userName", a.user), textNode("password", a.password), textNode("locale", "en_US"))
	}

	if err != nil {
		c.http.CloseIdleConnections()
		return nil, err
	}

	return c, nil
}

// managerRef returns the reference to a manager of the service, such as "sessionManager".
func (c *client) managerRef(name string) ref { return c.content.child(name).asRef() }

var errSingleHost = i18n.Errorf("this server is a single host, which cannot clone machines")

// checkVCenter returns an error if the server is a single ESXi host (API reference, AboutInfo.apiType).
func (c *client) checkVCenter() error {
	if c.content.child("about", "apiType").text == "HostAgent" {
		return errSingleHost
	}
	return nil
}

// Close logs out of all sessions. Machines keep running.
func (h *Handler) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()

	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()

	for a, s := range h.sessions {
		if c := s.client; c != nil {
			_, _ = c.call(ctx, c.managerRef("sessionManager"), "Logout") // after an error, the session expires
			c.http.CloseIdleConnections()
		}
		delete(h.sessions, a)
	}
}

// object holds selected properties of an object of the inventory, by their paths.
type object struct {
	ref    ref
	values map[string]node
}

func (o object) text(path string) string { return o.values[path].text }

// getObject returns the properties at paths of one object.
func (c *client) getObject(ctx context.Context, on ref, paths ...string) (object, error) {
	all, err := c.retrieveProperties(ctx, on.kind, paths, element("objectSet", on.toNode("obj")))
	if err == nil && len(all) == 0 {
		err = i18n.Errorf("%s has no properties", on.id)
	}

	if err != nil {
		return object{ref: on}, err
	}

	return all[0], nil
}

// listMachines returns properties of all virtual machines in a folder and its subfolders.
func (c *client) listMachines(ctx context.Context, folder ref, paths ...string) ([]object, error) {
	return c.listObjects(ctx, folder, "VirtualMachine", paths...)
}

// listObjects returns properties of all objects of a kind in a folder and its subfolders.
func (c *client) listObjects(ctx context.Context, folder ref, kind string, paths ...string) ([]object, error) {
	// The selection refers to itself by name, so it goes down any number of levels (API reference, SelectionSpec).
	return c.retrieveProperties(ctx, kind, paths,
		element("objectSet", folder.toNode("obj"), trueNode("skip"), element("selectSet",
			textNode("name", "down"), textNode("type", "Folder"), textNode("path", "childEntity"),
			element("selectSet", textNode("name", "down")).withType("SelectionSpec"),
		).withType("TraversalSpec")))
}

// retrieveProperties asks the property collector for the properties at paths, and returns the objects of all pages.
func (c *client) retrieveProperties(ctx context.Context, kind string, paths []string, from ...node) ([]object, error) {
	properties := element("propSet", textNode("type", kind))
	for _, p := range paths {
		properties.children = append(properties.children, textNode("pathSet", p))
	}

	collector := c.managerRef("propertyCollector")
	page, err := c.call(ctx, collector, "RetrievePropertiesEx",
		element("specSet", append([]node{properties}, from...)...), element("options"))
	var all []object
	for {
		if err != nil {
			return nil, err
		}

		for _, found := range page.childrenNamed("objects") {
			o := object{found.child("obj").asRef(), map[string]node{}}
			for _, p := range found.childrenNamed("propSet") {
				o.values[p.child("name").text] = p.child("val")
			}

			// These properties could not be read, which is different from properties that the object does not have.
			for _, p := range found.childrenNamed("missingSet") {
				return nil, localizedFault(p.child("fault"))
			}

			all = append(all, o)
		}

		token := page.child("token")
		if token.text == "" {
			return all, nil
		}

		page, err = c.call(ctx, collector, "ContinueRetrievePropertiesEx", textNode("token", token.text))
	}
}

// findByPath returns the object at a path in the inventory, or the zero value if there is none.
func (c *client) findByPath(ctx context.Context, path string) (ref, error) {
	found, err := c.call(ctx, c.managerRef("searchIndex"), "FindByInventoryPath", textNode("inventoryPath", path))
	return found.asRef(), err
}

// runTask calls a method that starts a task, waits for the task, and returns its result.
func (c *client) runTask(ctx context.Context, on ref, method string, arguments ...node) (node, error) {
	task, err := c.call(ctx, on, method, arguments...)
	if err != nil {
		return node{}, err
	}
	return c.waitForTask(ctx, task.asRef())
}

// waitForTask waits until a task is over and returns its result. It polls, because the alternative, a filter of the
// property collector, would stay in the shared session if this process died.
func (c *client) waitForTask(ctx context.Context, task ref) (node, error) {
	backoff := retry.NewBackoff(10*time.Millisecond, 2*time.Second)
	for {
		o, err := c.getObject(ctx, task, "info")
		if err != nil {
			return node{}, err
		}

		switch info := o.values["info"]; info.child("state").text {
		case "success":
			return info.child("result"), nil
		case "error":
			return node{}, localizedFault(info.child("error"))
		}

		if err := backoff.Sleep(ctx); err != nil {
			return node{}, err
		}
	}
}

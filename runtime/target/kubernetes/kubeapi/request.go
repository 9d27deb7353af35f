package kubeapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"
)

const (
	handlerName  = "kubernetes"
	fieldManager = "roboconf"
	// requestTimeout limits each request that is not a stream.
	requestTimeout = 30 * time.Second
	pageSize       = "250"
)

// request is one call of the API.
type request struct {
	method, verb      string // verb is the verb that a Role must allow
	resource          Resource
	name, subresource string
	path              string // replaces the path of the resource
	query             url.Values
	contentType       string
	body              []byte
}

func (c *Client) url(r request) string {
	if r.path != "" {
		return c.Server + r.path
	}

	path := "/api/v1"
	if r.resource.Group != "" {
		path = "/apis/" + r.resource.apiVersion()
	}

	if !r.resource.Global {
		path += "/namespaces/" + url.PathEscape(c.Namespace)
	}

	path += "/" + r.resource.Plural
	if r.method != http.MethodPost {
		path = strings.TrimRight(path+"/"+url.PathEscape(r.name)+"/"+r.subresource, "/")
	}

	return strings.TrimSuffix(c.Server+path+"?"+r.query.Encode(), "?")
}

// send sends a request, and returns the body of a successful response.
func (c *Client) send(ctx context.Context, r request) (io.ReadCloser, error) {
	q, err := http.NewRequestWithContext(ctx, r.method, c.url(r), bytes.NewReader(r.body))
	if err != nil {
		return nil, configError(err)
	}

	q.Header.Set("Accept", "application/json, */*")

	if r.body != nil {
		q.Header.Set("Content-Type", "application/"+r.contentType)
	}

	answer, err := c.HTTP.Do(q)
	if err != nil {
		return nil, c.transportError(r, err)
	}

	if answer.StatusCode/100 != 2 {
		defer answer.Body.Close()
		return nil, c.responseError(r, answer)
	}

	return answer.Body, nil
}

// sendAndDecode sends a request, and replaces the value that into points to with the response.
func (c *Client) sendAndDecode(ctx context.Context, r request, into any) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	body, err := c.send(ctx, r)
	if err != nil {
		return err
	}
	defer body.Close()

	data, err := io.ReadAll(body)
	if err == nil {
		// otherwise the response would be merged into maps that the caller shares
		reflect.ValueOf(into).Elem().SetZero()
		err = json.Unmarshal(data, into)
	}

	if err != nil {
		return c.transportError(r, err)
	}

	return nil
}

// Get reads the named object. If there is none, found is false and there is no error.
func (c *Client) Get(ctx context.Context, name string, into Object) (found bool, err error) {
	err = c.sendAndDecode(ctx, request{
		method:   http.MethodGet,
		verb:     "get",
		resource: into.Resource(),
		name:     name,
	}, into)
	if ReasonOf(err) == NotFound {
		return false, nil
	}
	return err == nil, err
}

// Selector selects objects by their labels and fields, in the syntax of kubectl. The zero value selects all.
type Selector struct{ Labels, Fields string }

// List returns the selected objects of a kind, from all pages.
func List[T interface{ Resource() Resource }](ctx context.Context, c *Client, s Selector) ([]T, error) {
	var kind T
	r := request{
		method:   http.MethodGet,
		verb:     "list",
		resource: kind.Resource(),
		query:    url.Values{"limit": {pageSize}},
	}

	if s.Labels != "" {
		r.query.Set("labelSelector", s.Labels)
	}
	if s.Fields != "" {
		r.query.Set("fieldSelector", s.Fields)
	}

	items, err := c.listAllPages(ctx, r)
	if ReasonOf(err) == Expired { // like the pager of client-go, start again without pages
		r.query.Del("limit")
		r.query.Del("continue")
		items, err = c.listAllPages(ctx, r)
	}

	all := make([]T, len(items))
	for i, item := range items {
		if err := json.Unmarshal(item, &all[i]); err != nil {
			return nil, c.transportError(r, err)
		}
	}

	return all, err
}

// listAllPages follows the continuation tokens of a list request, and returns the items of all pages.
func (c *Client) listAllPages(ctx context.Context, r request) (items []json.RawMessage, err error) {
	for {
		var page struct {
			Metadata struct{ Continue string }
			Items    []json.RawMessage
		}

		if err := c.sendAndDecode(ctx, r, &page); err != nil {
			return nil, err
		}

		items = append(items, page.Items...)

		if page.Metadata.Continue == "" {
			return items, nil
		}

		r.query.Set("continue", page.Metadata.Continue)
	}
}

// HasGroup reports whether the server has an API group, such as that of an add-on. Every user may ask for that.
func (c *Client) HasGroup(ctx context.Context, group string) (bool, error) {
	var found struct{ Groups []Named }
	err := c.sendAndDecode(ctx, request{method: http.MethodGet, verb: "get", path: "/apis"}, &found)

	return slices.Contains(found.Groups, Named{Name: group}), err
}

// Manifest returns an object as JSON, with its kind and version.
func Manifest(o Object) []byte {
	fields, _ := json.Marshal(o) // objects have only plain fields
	return fmt.Appendf(nil, `{"apiVersion":%q,"kind":%q,%s`, o.Resource().apiVersion(), o.Resource().Kind, fields[1:])
}

func createRequest(o Object) request {
	return request{
		method:      http.MethodPost,
		verb:        "create",
		resource:    o.Resource(),
		name:        o.Metadata().Name,
		contentType: "json",
		query:       url.Values{"fieldManager": {fieldManager}, "fieldValidation": {"Strict"}},
		body:        Manifest(o),
	}
}

func applyRequest(o Object) request {
	r := createRequest(o)
	r.method = http.MethodPatch
	r.verb = "patch"
	r.contentType = "apply-patch+yaml"
	r.query.Set("force", "true")

	return r
}

// Create creates an object, and overwrites o with the stored object. If its name is taken, the reason is AlreadyExists.
func (c *Client) Create(ctx context.Context, o Object) error {
	return c.sendAndDecode(ctx, createRequest(o), o)
}

// Apply creates or changes an object by server-side apply, and overwrites o with the stored object. It takes over any
// object of that name, so callers check the owner first.
func (c *Client) Apply(ctx context.Context, o Object) error {
	return c.sendAndDecode(ctx, applyRequest(o), o)
}

// ApplyAs is like Apply for an object that several parties maintain. The items that the others have added to its lists,
// such as their owner references, stay (Kubernetes documentation, "Server-Side Apply").
func (c *Client) ApplyAs(ctx context.Context, party string, o Object) error {
	r := applyRequest(o)
	r.query.Set("fieldManager", fieldManager+"-"+party)

	return c.sendAndDecode(ctx, r, o)
}

// DryRun is like Apply, but stores nothing. For a pod it is like Create, because the Role does not allow patching pods.
func (c *Client) DryRun(ctx context.Context, o Object) error {
	r := applyRequest(o)
	if _, ok := o.(*Pod); ok {
		r = createRequest(o)
	}

	r.query.Set("dryRun", "All")
	return c.sendAndDecode(ctx, r, o)
}

// Change is a merge patch (RFC 7386). A nil value removes a label or an annotation.
type Change struct {
	Labels, Annotations map[string]*string
	Replicas            *int
	Disown              bool // removes all owners
}

// Patch changes an object that was read earlier. It never changes a newer object of the same name.
func (c *Client) Patch(ctx context.Context, o Object, change Change) error {
	var patch struct {
		Metadata struct {
			UID         string             `json:"uid,omitempty"`
			Labels      map[string]*string `json:"labels,omitempty"`
			Annotations map[string]*string `json:"annotations,omitempty"`
			Owners      []Owner            `json:"ownerReferences,omitzero"`
		} `json:"metadata"`
		Spec struct {
			Replicas *int `json:"replicas"`
		} `json:"spec,omitzero"`
	}

	patch.Metadata.UID = o.Metadata().UID
	patch.Spec.Replicas = change.Replicas
	patch.Metadata.Labels = change.Labels
	patch.Metadata.Annotations = change.Annotations

	if change.Disown {
		patch.Metadata.Owners = []Owner{}
	}

	body, _ := json.Marshal(patch) // it has only plain fields
	return c.sendAndDecode(ctx, request{
		method:      http.MethodPatch,
		verb:        "patch",
		resource:    o.Resource(),
		name:        o.Metadata().Name,
		query:       url.Values{"fieldManager": {fieldManager}},
		contentType: "merge-patch+json",
		body:        body,
	}, o)
}

// Delete requests the removal of an object and of the objects that it owns. It succeeds if the object does not exist.
// If o has a UID, a newer object of the same name is left alone.
func (c *Client) Delete(ctx context.Context, o Object) error { return c.delete(ctx, o, "") }

// DeleteWithin is like Delete, and gives the containers of a pod only some seconds to exit. With 0, the pod disappears
// without waiting for its node, which may still run it.
func (c *Client) DeleteWithin(ctx context.Context, o Object, seconds int) error {
	return c.delete(ctx, o, fmt.Sprintf(`,"gracePeriodSeconds":%d`, seconds))
}

func (c *Client) delete(ctx context.Context, o Object, moreOptions string) error {
	options := `{"propagationPolicy":"Background"` + moreOptions
	if uid := o.Metadata().UID; uid != "" {
		options += fmt.Sprintf(`,"preconditions":{"uid":%q}`, uid)
	}

	if o.Metadata().Name == "" { // the request would delete all objects of the kind
		return nil
	}

	err := c.sendAndDecode(ctx, request{
		method:      http.MethodDelete,
		verb:        "delete",
		resource:    o.Resource(),
		name:        o.Metadata().Name,
		contentType: "json",
		body:        []byte(options + "}"),
	}, &struct{}{})

	if reason := ReasonOf(err); reason == NotFound || reason == Conflict {
		return nil
	}

	return err
}

// Stored returns the stored object that has the same kind and name as like, or nil if there is none.
func (c *Client) Stored(ctx context.Context, like Object) (Object, error) {
	stored := reflect.New(reflect.TypeOf(like).Elem()).Interface().(Object)
	if found, err := c.Get(ctx, like.Metadata().Name, stored); !found {
		return nil, err
	}
	return stored, nil
}

package azuretest

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// refusal is an error response.
type refusal struct {
	status        int
	code, message string
}

func (e *refusal) Error() string { return e.code + ": " + e.message }

func refuse(status int, code, format string, a ...any) *refusal {
	return &refusal{status, code, fmt.Sprintf(format, a...)}
}

// resourcePath is a parsed URL path of Resource Manager.
type resourcePath struct {
	group, kind, name string   // kind is Group for a group itself
	rest              []string // what follows the name, or the subscription
}

// parseResourcePath splits a path such as /subscriptions/ID/resourceGroups/GROUP/providers/NAMESPACE/TYPE/NAME, whose
// later parts may be missing. It returns zero values if nothing follows the subscription.
func parseResourcePath(path string) (a resourcePath, subscription string) {
	p := strings.Split(strings.Trim(path, "/"), "/")
	if len(p) < 3 {
		return a, ""
	}

	subscription = p[1]
	p = p[2:]
	switch {
	case !strings.EqualFold(p[0], "resourceGroups") || len(p) == 1:
		a.rest = p
	case len(p) < 5:
		a.group = p[1]
		a.kind = Group
		a.rest = p[2:]
	case len(p) == 5:
		a.group = p[1]
		a.kind = p[3] + "/" + p[4]
	default:
		a.group = p[1]
		a.kind = p[3] + "/" + p[4]
		a.name = p[5]
		a.rest = p[6:]
	}

	return a, subscription
}

// requiredAction returns the permission that a request needs (Azure, "Azure permissions").
func (a resourcePath) requiredAction(method string) string {
	verb := map[string]string{"GET": "read", "PUT": "write", "PATCH": "write", "DELETE": "delete", "POST": "action"}
	what := a.kind
	switch n := len(a.rest); {
	case a.kind != "" && n > 0:
		what += "/" + a.rest[0]
	case a.kind != "":
	case n == 1:
		what = "Microsoft.Resources/subscriptions/" + strings.Replace(a.rest[0], "groups", "Groups", 1)
	case n == 2:
		what = "Microsoft.Resources/subscriptions/providers"
	case n == 3:
		what = a.rest[1] + "/" + a.rest[2]
	case n == 5:
		what = a.rest[1] + "/locations/" + a.rest[4]
	default:
		what = "Microsoft.Compute/locations/publishers/artifacttypes/offers/skus/versions"
	}

	return what + "/" + verb[method]
}

// serveResourceManager answers requests to Resource Manager. It handles one request at a time, as if the service were
// linearizable.
func (c *Cloud) serveResourceManager(r *http.Request) *http.Response {
	a, subscription := parseResourcePath(r.URL.Path)
	status := http.StatusOK
	body := any(nil)
	refused := c.authorize(r, a, subscription)
	if refused == nil {
		status, body, refused = c.route(r, a)
	}

	if refused != nil {
		return Refusal(r, refused.status, refused.code, refused.message)
	}

	if list, ok := body.([]any); ok {
		body = paginate(r, list)
	}

	answer := respond(r, status, body)
	if status == http.StatusAccepted {
		answer.Header.Set("Location", r.URL.String())
	}

	return answer
}

// authorize checks the token, the subscription and the permissions of a request. It records the permission that the
// request needs.
func (c *Cloud) authorize(r *http.Request, a resourcePath, subscription string) *refusal {
	switch {
	case r.Header.Get("Authorization") != "Bearer "+accessToken:
		return refuse(http.StatusUnauthorized, "InvalidAuthenticationToken", "The access token is invalid.")
	case r.URL.Query().Get("api-version") == "":
		return refuse(http.StatusBadRequest, "MissingApiVersionParameter", "The parameter api-version is required.")
	case subscription != Subscription:
		return refuse(http.StatusNotFound, "SubscriptionNotFound", "There is no subscription %q.", subscription)
	}

	action := a.requiredAction(r.Method)
	c.actions[action] = true

	if c.OnlyGroup != "" && !strings.EqualFold(a.group, c.OnlyGroup) {
		return refuse(http.StatusForbidden, "AuthorizationFailed", "The client may not perform %s here.", action)
	}
	if r.Method == http.MethodPut && c.Unregistered != "" && strings.HasPrefix(a.kind, c.Unregistered) {
		return refuse(http.StatusConflict, "MissingSubscriptionRegistration", "%s is not registered.", c.Unregistered)
	}

	return nil
}

// paginate returns one page of a list. Pages are short, so that a client has to follow their links.
func paginate(r *http.Request, list []any) object {
	const size = 2
	query := r.URL.Query()
	from, _ := strconv.Atoi(query.Get("skip")) // 0 without one
	list = list[min(from, len(list)):]
	if len(list) <= size {
		return object{"value": list}
	}

	query.Set("skip", strconv.Itoa(from+size))
	next := *r.URL
	next.RawQuery = query.Encode()

	return object{"value": list[:size], "nextLink": next.String()}
}

// route returns the answer to a request. A body of type []any is sent in pages.
func (c *Cloud) route(r *http.Request, a resourcePath) (status int, body any, refused *refusal) {
	if a.kind == "" {
		body, refused = c.serveCatalog(r, a.rest)
		return http.StatusOK, body, refused
	}

	var sent []byte
	if r.Body != nil {
		sent, _ = io.ReadAll(r.Body) // half a body is no JSON
	}

	if r.Method != http.MethodGet && !slices.Contains(a.rest, "retrieveBootDiagnosticsData") {
		c.changes = append(c.changes, r.Method+" "+r.URL.Path)
		defer c.applyGuestRules()
	}

	switch {
	case r.Method == http.MethodPut:
		made, refused := c.put(a, sent)
		if refused != nil {
			return 0, nil, refused
		}
		return http.StatusOK, c.render(made, false), nil
	case r.Method == http.MethodDelete:
		return c.handleDelete(a)
	case a.kind == Group && len(a.rest) > 0, a.kind != Group && a.name == "":
		body, refused = c.listResources(a)
		return http.StatusOK, body, refused
	}

	one, refused := c.findResource(a)
	switch {
	case refused != nil:
		return 0, nil, refused
	case r.Method == http.MethodPost:
		return c.runAction(one, a.rest[0])
	case r.Method == http.MethodPatch:
		refused = c.retag(one, sent)
	}

	return http.StatusOK, c.render(one, r.URL.Query().Get("$expand") == "instanceView"), refused
}

// listResources returns the resources of a group. The list of all kinds lags, both for new and for removed resources
// (github.com/cloudfoundry/bosh-azure-cpi-release, issue 765).
func (c *Cloud) listResources(a resourcePath) ([]any, *refusal) {
	if _, refused := c.findResource(resourcePath{group: a.group, kind: Group}); refused != nil {
		return nil, refused
	}

	list := []any{}
	for _, r := range slices.Concat(c.resourcesOfKind(""), c.removed) {
		switch live := c.get(r.id) == r; {
		case r.kind == Group || !strings.EqualFold(r.group, a.group):
		case a.kind == r.kind && live:
			list = append(list, c.render(r, false))
		case a.kind == Group && (live || c.now.Sub(r.busyUntil) < listDelay):
			list = append(list, object{"id": r.id, "name": r.name, "type": r.kind, "tags": r.body["tags"]})
		}
	}

	return list, nil
}

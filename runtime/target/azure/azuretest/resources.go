package azuretest

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// The kinds of resources.
const (
	Group         = "Microsoft.Resources/subscriptions/resourceGroups"
	Machine       = "Microsoft.Compute/virtualMachines"
	Disk          = "Microsoft.Compute/disks"
	Image         = "Microsoft.Compute/images"
	Card          = "Microsoft.Network/networkInterfaces"
	Address       = "Microsoft.Network/publicIPAddresses"
	Network       = "Microsoft.Network/virtualNetworks"
	SecurityGroup = "Microsoft.Network/networkSecurityGroups"
)

// The states of resources.
const (
	stateCreating  = "Creating"
	stateUpdating  = "Updating"
	stateSucceeded = "Succeeded"
	stateDeleting  = "Deleting"
)

const (
	listDelay  = time.Minute
	clockSpeed = 40 // how much faster than real time an automatic clock runs
)

// creationTime returns how long the creation of a resource takes. Other operations take half as long.
func creationTime(kind string) time.Duration {
	switch kind {
	case Machine, Group:
		return 40 * time.Second
	case Network:
		return 3 * time.Second
	}
	return 2 * time.Second
}

// resource is anything with an id, including a resource group.
type resource struct {
	id, group, kind, name string
	body                  object
	state                 string
	created, busyUntil    time.Time // busyUntil is when the current state is over
	references            []reference
	ip                    netip.Addr // set for a card or an address

	power   string
	guest   cloudtest.Guest
	booting bool
}

// reference is a link from one resource to another.
type reference struct {
	id       string
	cascades bool // the other resource is deleted with this one
	shared   bool
}

// ID returns the id of a resource. The name of a Group is ignored.
func ID(group, kind, name string) string {
	id := "/subscriptions/" + Subscription + "/resourceGroups/" + group
	if kind != Group {
		id += "/providers/" + kind + "/" + name
	}
	return id
}

// field returns the value at a dot-separated path in a JSON value, or the zero value if there is none.
func field[T any](v any, path string) T {
	for name := range strings.SplitSeq(path, ".") {
		o, _ := v.(object)
		v = o[name]
	}
	value, _ := v.(T)
	return value
}

func locationOf(body object) string {
	return strings.ToLower(strings.ReplaceAll(field[string](body, "location"), " ", ""))
}

func (c *Cloud) get(id string) *resource { return c.resources[strings.ToLower(id)] }

// resourcesOfKind returns the sorted resources of a kind, or all resources for "".
func (c *Cloud) resourcesOfKind(kind string) (list []*resource) {
	for _, id := range slices.Sorted(maps.Keys(c.resources)) {
		if r := c.resources[id]; kind == "" || r.kind == kind {
			list = append(list, r)
		}
	}
	return list
}

// referrers returns the resources that refer to r.
func (c *Cloud) referrers(r *resource) []*resource {
	return slices.DeleteFunc(c.resourcesOfKind(""), func(other *resource) bool {
		return !slices.ContainsFunc(other.references, func(u reference) bool { return strings.EqualFold(u.id, r.id) })
	})
}

// firstReferenced returns the first resource of a kind that r refers to, or nil if there is none.
func (c *Cloud) firstReferenced(r *resource, kind string) *resource {
	for _, u := range r.references {
		if other := c.get(u.id); other != nil && other.kind == kind {
			return other
		}
	}
	return nil
}

func (c *Cloud) findResource(a resourcePath) (*resource, *refusal) {
	if c.get(ID(a.group, Group, "")) == nil {
		return nil, refuse(http.StatusNotFound, "ResourceGroupNotFound", "There is no resource group %q.", a.group)
	}

	if r := c.get(ID(a.group, a.kind, a.name)); r != nil {
		return r, nil
	}

	return nil, refuse(http.StatusNotFound, "ResourceNotFound", "There is no resource %s/%s.", a.kind, a.name)
}

// put creates or replaces a resource.
func (c *Cloud) put(a resourcePath, sent []byte) (*resource, *refusal) {
	r := &resource{id: ID(a.group, a.kind, a.name), group: a.group, kind: a.kind, name: a.name, created: c.now}
	if err := json.Unmarshal(sent, &r.body); err != nil {
		return nil, refuse(http.StatusBadRequest, "InvalidRequestContent", "%v", err)
	}

	in, refused := c.findResource(resourcePath{group: a.group, kind: Group})
	switch {
	case refused != nil && a.kind != Group:
		return nil, refused
	case refused == nil && in.state == stateDeleting:
		return nil, refuse(http.StatusConflict, "ResourceGroupBeingDeleted", "The group %q is being deleted.", a.group)
	case !slices.Contains(locations(), locationOf(r.body)):
		return nil, refuse(http.StatusBadRequest, "LocationNotAvailableForResourceType", "The location is not known.")
	}

	refused = c.validate(r)
	if refused == nil {
		refused = c.checkReferences(r)
	}

	if refused != nil {
		return nil, refused
	}

	if old := c.get(r.id); old != nil {
		return old, c.beginUpdate(old, r)
	}

	c.beginCreate(r)

	if r.kind == Machine {
		c.bootMachine(r)
	}

	return r, nil
}

// beginCreate registers a new resource, and assigns an IP address if it needs one.
func (c *Cloud) beginCreate(r *resource) {
	r.state = stateCreating
	r.busyUntil = c.now.Add(creationTime(r.kind))

	c.serial++
	switch r.kind {
	case Group:
		r.name = r.group
		r.state = stateSucceeded
	case Card:
		r.ip = netip.AddrFrom4([4]byte{10, 80, byte(c.serial / 250), byte(4 + c.serial%250)})
	case Address:
		r.ip = netip.AddrFrom4([4]byte{192, 0, 2, byte(1 + c.serial%250)})
	}

	c.resources[strings.ToLower(r.id)] = r
}

// beginUpdate gives an existing resource the body of r, unless Azure would refuse that change.
func (c *Cloud) beginUpdate(old, r *resource) *refusal {
	const profile = "properties.osProfile"
	switch {
	case locationOf(old.body) != locationOf(r.body):
		return refuse(http.StatusConflict, "InvalidResourceLocation", "%s exists in %s.", r.id, locationOf(old.body))
	case old.state != stateSucceeded:
		return refuse(http.StatusConflict, "AnotherOperationInProgress", "%s is being changed.", r.id)
	case string(marshal(field[any](old.body, profile))) != string(marshal(field[any](r.body, profile))):
		return refuse(http.StatusConflict, "PropertyChangeNotAllowed", "osProfile cannot be changed.")
	}

	old.body = r.body

	if r.kind != Machine && r.kind != Group {
		old.references = r.references
		old.state = stateUpdating
		old.busyUntil = c.now.Add(creationTime(r.kind) / 2)
	}

	return nil
}

// checkReferences refuses a resource unless everything that it refers to exists in its location, is ready and is free.
// Azure reports a resource in another location as missing (github.com/Azure/azure-cli, issue 984).
func (c *Cloud) checkReferences(r *resource) *refusal {
	for _, u := range r.references {
		other := c.get(u.id)
		switch {
		case other == nil || locationOf(other.body) != locationOf(r.body):
			return refuse(http.StatusBadRequest, "InvalidResourceReference", "%s is not in this region.", u.id)
		case other.state != stateSucceeded:
			return refuse(http.StatusTooManyRequests, "ReferencedResourceNotProvisioned", "%s is not ready.", u.id)
		case !u.shared && slices.ContainsFunc(c.referrers(other), func(by *resource) bool { return by != c.get(r.id) }):
			return refuse(http.StatusBadRequest, "NicInUse", "%s is in use.", u.id)
		}

		switch other.kind {
		case Network:
			c.actions[Network+"/subnets/join/action"] = true
		case Card, Address, SecurityGroup:
			c.actions[other.kind+"/join/action"] = true
		}
	}

	return nil
}

// retag replaces the tags.
func (c *Cloud) retag(r *resource, sent []byte) *refusal {
	var change object
	if err := json.Unmarshal(sent, &change); err != nil {
		return refuse(http.StatusBadRequest, "InvalidRequestContent", "%v", err)
	}

	if r.state == stateDeleting {
		return refuse(http.StatusConflict, "OperationNotAllowed", "%s is being deleted.", r.id)
	}

	r.body["tags"] = change["tags"]
	return nil
}

func (c *Cloud) handleDelete(a resourcePath) (status int, body any, refused *refusal) {
	r, refused := c.findResource(a)
	switch {
	case refused != nil && refused.code == "ResourceNotFound":
		return http.StatusNoContent, nil, nil
	case refused != nil:
		return 0, nil, refused
	case len(c.referrers(r)) > 0:
		return 0, nil, refuse(http.StatusBadRequest, map[string]string{
			Card: "NicInUse", Address: "PublicIPAddressCannotBeDeleted", Network: "InUseSubnetCannotBeDeleted",
			SecurityGroup: "InUseNetworkSecurityGroupCannotBeDeleted", Disk: "OperationNotAllowed",
		}[r.kind], "%s is in use.", r.id)
	}

	c.beginDelete(r)
	return http.StatusAccepted, nil, nil
}

func (c *Cloud) beginDelete(r *resource) {
	if r != nil && r.state != stateDeleting {
		r.state = stateDeleting
		r.busyUntil = c.now.Add(creationTime(r.kind) / 2)
	}
}

// finishDueOperations advances an automatic clock, and completes the operations whose time is over.
func (c *Cloud) finishDueOperations() {
	if !c.realTime.IsZero() {
		now := time.Now()
		c.now, c.realTime = c.now.Add(now.Sub(c.realTime)*clockSpeed), now
	}

	for _, r := range c.resourcesOfKind("") {
		switch {
		case r.state == stateSucceeded || r.booting || c.now.Before(r.busyUntil):
		case r.state == stateDeleting:
			c.finishDelete(r)
		default:
			r.state = stateSucceeded
			r.power = "running"
		}
	}
}

// finishDelete removes a resource, and starts to delete the resources that are deleted with it.
func (c *Cloud) finishDelete(r *resource) {
	if c.get(r.id) != r {
		return
	}

	delete(c.resources, strings.ToLower(r.id))
	r.busyUntil = c.now
	c.removed = append(c.removed, r)

	if r.guest != nil {
		c.recordFailure(r.guest.Remove())
		c.applyGuestRules()
	}

	for _, u := range r.references {
		if u.cascades {
			c.beginDelete(c.get(u.id))
		}
	}

	if r.kind == Group {
		for _, in := range c.resourcesOfKind("") {
			if strings.EqualFold(in.group, r.group) {
				c.finishDelete(in)
			}
		}
	}
}

// render returns a resource as it appears in a response.
func (c *Cloud) render(r *resource, instanceView bool) object {
	var body object
	_ = json.Unmarshal(marshal(r.body), &body) // a copy

	p := field[object](body, "properties")
	if p == nil {
		p = object{}
	}

	body["id"], body["name"], body["location"], body["properties"] = r.id, r.name, locationOf(r.body), p
	p["provisioningState"] = r.state
	switch r.kind {
	case Machine:
		delete(field[object](p, "osProfile"), "customData")
		if instanceView {
			p["instanceView"] = c.instanceView(r)
		}
	case Disk:
		p["timeCreated"] = r.created
		for _, vm := range c.referrers(r) {
			body["managedBy"] = vm.id
		}
	default:
		c.addNetworkProperties(r, p)
	}

	return body
}

// IDs returns the sorted ids of the resources of a kind, or of all resources for "".
func (c *Cloud) IDs(kind string) (ids []string) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.finishDueOperations()

	for _, r := range c.resourcesOfKind(kind) {
		ids = append(ids, r.id)
	}

	return ids
}

// Put creates or replaces a resource as a user of the portal does. The resource is ready immediately. body is
// marshalled to JSON.
func (c *Cloud) Put(t testing.TB, id string, body any) {
	t.Helper()

	c.mu.Lock()
	defer c.mu.Unlock()

	a, _ := parseResourcePath(id)
	r, refused := c.put(a, marshal(body))
	if refused != nil {
		t.Fatalf("put %s: %v", id, refused)
	}

	r.busyUntil = c.now
	c.finishDueOperations()
	c.applyGuestRules()
}

// Delete begins to delete a resource, as a user of the portal does.
func (c *Cloud) Delete(t testing.TB, id string) {
	t.Helper()

	c.mu.Lock()
	defer c.mu.Unlock()

	a, _ := parseResourcePath(id)
	if _, _, refused := c.handleDelete(a); refused != nil {
		t.Fatalf("delete %s: %v", id, refused)
	}
}

// Sent returns what was sent for a resource, decoded as a type of the SDK.
func Sent[T any](t testing.TB, c *Cloud, id string) (body T) {
	t.Helper()

	c.mu.Lock()
	defer c.mu.Unlock()

	r := c.get(id)
	if r == nil {
		t.Fatalf("there is no %s", id)
		return body
	}

	if err := json.Unmarshal(marshal(r.body), &body); err != nil {
		t.Fatal(err)
	}

	return body
}

// validate refuses what the service of a resource would refuse. It also records the references of the resource.
func (c *Cloud) validate(r *resource) *refusal {
	if len(r.name) > 80 || (r.kind == Machine && len(r.name) > 64) || (r.kind == Network && len(r.name) > 64) {
		return refuse(http.StatusBadRequest, "InvalidResourceName", "The name %q is too long.", r.name)
	}

	switch r.kind {
	case Machine:
		return c.validateMachine(r)
	case Card:
		return c.validateCard(r)
	case SecurityGroup:
		return validateRules(r)
	}

	return nil
}

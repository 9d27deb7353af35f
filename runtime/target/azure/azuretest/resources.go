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
	creating  = "Creating"
	updating  = "Updating"
	succeeded = "Succeeded"
	deleting  = "Deleting"
)

const (
	listDelay = time.Minute
	speed     = 40 // how much faster than real time an automatic clock runs
)

// creationTime returns how long the creation of a resource takes. Other operations take half as long.
func duration(kind string) time.Duration {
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
	created, until        time.Time // busyUntil is when the current state is over
	uses                  []use
	ip                    netip.Addr // set for a card or an address

	power   string
	guest   cloudtest.Guest
	booting bool
}

// reference is a link from one resource to another.
type use struct {
	id     string
	ends   bool // the other resource is deleted with this one
	shared bool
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

func location(body object) string {
	return strings.ToLower(strings.ReplaceAll(field[string](body, "location"), " ", ""))
}

func (c *Cloud) get(id string) *resource { return c.all[strings.ToLower(id)] }

// resourcesOfKind returns the sorted resources of a kind, or all resources for "".
func (c *Cloud) sorted(kind string) (list []*resource) {
	for _, id := range slices.Sorted(maps.Keys(c.all)) {
		if r := c.all[id]; kind == "" || r.kind == kind {
			list = append(list, r)
		}
	}
	return list
}

// referrers returns the resources that refer to r.
func (c *Cloud) users(r *resource) []*resource {
	return slices.DeleteFunc(c.sorted(""), func(other *resource) bool {
		return !slices.ContainsFunc(other.uses, func(u use) bool { return strings.EqualFold(u.id, r.id) })
	})
}

// firstReferenced returns the first resource of a kind that r refers to, or nil if there is none.
func (c *Cloud) used(r *resource, kind string) *resource {
	for _, u := range r.uses {
		if other := c.get(u.id); other != nil && other.kind == kind {
			return other
		}
	}
	return nil
}

func (c *Cloud) find(a address) (*resource, *refusal) {
	if c.get(ID(a.group, Group, "")) == nil {
		return nil, refuse(http.StatusNotFound, "ResourceGroupNotFound", "There is no resource group %q.", a.group)
	}

	if r := c.get(ID(a.group, a.kind, a.name)); r != nil {
		return r, nil
	}

	return nil, refuse(http.StatusNotFound, "ResourceNotFound", "There is no resource %s/%s.", a.kind, a.name)
}

// put creates or replaces a resource.
func (c *Cloud) put(a address, sent []byte) (*resource, *refusal) {
	r := &resource{id: ID(a.group, a.kind, a.name), group: a.group, kind: a.kind, name: a.name, created: c.now}
	if err := json.Unmarshal(sent, &r.body); err != nil {
		return nil, refuse(http.StatusBadRequest, "InvalidRequestContent", "%v", err)
	}

	in, no := c.find(address{group: a.group, kind: Group})
	switch {
	case no != nil && a.kind != Group:
		return nil, no
	case no == nil && in.state == deleting:
		return nil, refuse(http.StatusConflict, "ResourceGroupBeingDeleted", "The group %q is being deleted.", a.group)
	case !slices.Contains(locations(), location(r.body)):
		return nil, refuse(http.StatusBadRequest, "LocationNotAvailableForResourceType", "The location is not known.")
	}

	no = c.validate(r)
	if no == nil {
		no = c.checkReferences(r)
	}

	if no != nil {
		return nil, no
	}

	if old := c.get(r.id); old != nil {
		return old, c.replace(old, r)
	}

	c.add(r)

	if r.kind == Machine {
		c.boot(r)
	}

	return r, nil
}

// beginCreate registers a new resource, and assigns an IP address if it needs one.
func (c *Cloud) add(r *resource) {
	r.state = creating
	r.until = c.now.Add(duration(r.kind))

	c.serial++
	switch r.kind {
	case Group:
		r.name = r.group
		r.state = succeeded
	case Card:
		r.ip = netip.AddrFrom4([4]byte{10, 80, byte(c.serial / 250), byte(4 + c.serial%250)})
	case Address:
		r.ip = netip.AddrFrom4([4]byte{192, 0, 2, byte(1 + c.serial%250)})
	}

	c.all[strings.ToLower(r.id)] = r
}

// beginUpdate gives an existing resource the body of r, unless Azure would refuse that change.
func (c *Cloud) replace(old, r *resource) *refusal {
	const profile = "properties.osProfile"
	switch {
	case location(old.body) != location(r.body):
		return refuse(http.StatusConflict, "InvalidResourceLocation", "%s exists in %s.", r.id, location(old.body))
	case old.state != succeeded:
		return refuse(http.StatusConflict, "AnotherOperationInProgress", "%s is being changed.", r.id)
	case string(marshal(field[any](old.body, profile))) != string(marshal(field[any](r.body, profile))):
		return refuse(http.StatusConflict, "PropertyChangeNotAllowed", "osProfile cannot be changed.")
	}

	old.body = r.body

	if r.kind != Machine && r.kind != Group {
		old.uses = r.uses
		old.state = updating
		old.until = c.now.Add(duration(r.kind) / 2)
	}

	return nil
}

// checkReferences refuses a resource unless everything that it refers to exists in its location, is ready and is free.
// Azure reports a resource in another location as missing (github.com/Azure/azure-cli, issue 984).
func (c *Cloud) checkReferences(r *resource) *refusal {
	for _, u := range r.uses {
		other := c.get(u.id)
		switch {
		case other == nil || location(other.body) != location(r.body):
			return refuse(http.StatusBadRequest, "InvalidResourceReference", "%s is not in this region.", u.id)
		case other.state != succeeded:
			return refuse(http.StatusTooManyRequests, "ReferencedResourceNotProvisioned", "%s is not ready.", u.id)
		case !u.shared && slices.ContainsFunc(c.users(other), func(by *resource) bool { return by != c.get(r.id) }):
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

	if r.state == deleting {
		return refuse(http.StatusConflict, "OperationNotAllowed", "%s is being deleted.", r.id)
	}

	r.body["tags"] = change["tags"]
	return nil
}

func (c *Cloud) remove(a address) (status int, body any, no *refusal) {
	r, no := c.find(a)
	switch {
	case no != nil && no.code == "ResourceNotFound":
		return http.StatusNoContent, nil, nil
	case no != nil:
		return 0, nil, no
	case len(c.users(r)) > 0:
		return 0, nil, refuse(http.StatusBadRequest, map[string]string{
			Card: "NicInUse", Address: "PublicIPAddressCannotBeDeleted", Network: "InUseSubnetCannotBeDeleted",
			SecurityGroup: "InUseNetworkSecurityGroupCannotBeDeleted", Disk: "OperationNotAllowed",
		}[r.kind], "%s is in use.", r.id)
	}

	c.end(r)
	return http.StatusAccepted, nil, nil
}

func (c *Cloud) end(r *resource) {
	if r != nil && r.state != deleting {
		r.state = deleting
		r.until = c.now.Add(duration(r.kind) / 2)
	}
}

// finishDueOperations advances an automatic clock, and completes the operations whose time is over.
func (c *Cloud) settle() {
	if !c.realTime.IsZero() {
		now := time.Now()
		c.now, c.realTime = c.now.Add(now.Sub(c.realTime)*speed), now
	}

	for _, r := range c.sorted("") {
		switch {
		case r.state == succeeded || r.booting || c.now.Before(r.until):
		case r.state == deleting:
			c.drop(r)
		default:
			r.state = succeeded
			r.power = "running"
		}
	}
}

// finishDelete removes a resource, and starts to delete the resources that are deleted with it.
func (c *Cloud) drop(r *resource) {
	if c.get(r.id) != r {
		return
	}

	delete(c.all, strings.ToLower(r.id))
	r.until = c.now
	c.removed = append(c.removed, r)

	if r.guest != nil {
		c.check(r.guest.Remove())
		c.admit()
	}

	for _, u := range r.uses {
		if u.ends {
			c.end(c.get(u.id))
		}
	}

	if r.kind == Group {
		for _, in := range c.sorted("") {
			if strings.EqualFold(in.group, r.group) {
				c.drop(in)
			}
		}
	}
}

// render returns a resource as it appears in a response.
func (c *Cloud) show(r *resource, instanceView bool) object {
	var body object
	_ = json.Unmarshal(marshal(r.body), &body) // a copy

	p := field[object](body, "properties")
	if p == nil {
		p = object{}
	}

	body["id"], body["name"], body["location"], body["properties"] = r.id, r.name, location(r.body), p
	p["provisioningState"] = r.state
	switch r.kind {
	case Machine:
		delete(field[object](p, "osProfile"), "customData")
		if instanceView {
			p["instanceView"] = c.instanceView(r)
		}
	case Disk:
		p["timeCreated"] = r.created
		for _, vm := range c.users(r) {
			body["managedBy"] = vm.id
		}
	default:
		c.showNetwork(r, p)
	}

	return body
}

// IDs returns the sorted ids of the resources of a kind, or of all resources for "".
func (c *Cloud) IDs(kind string) (ids []string) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.settle()

	for _, r := range c.sorted(kind) {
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

	a, _ := parse(id)
	r, no := c.put(a, marshal(body))
	if no != nil {
		t.Fatalf("put %s: %v", id, no)
	}

	r.until = c.now
	c.settle()
	c.admit()
}

// Delete begins to delete a resource, as a user of the portal does.
func (c *Cloud) Delete(t testing.TB, id string) {
	t.Helper()

	c.mu.Lock()
	defer c.mu.Unlock()

	a, _ := parse(id)
	if _, _, no := c.remove(a); no != nil {
		t.Fatalf("delete %s: %v", id, no)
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

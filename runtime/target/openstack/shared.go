package openstack

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servers"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/ports"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// The collections of Neutron that the machines of a deployment share.
const (
	collectionRouters  = "routers"
	collectionNetworks = "networks"
	collectionGroups   = "security-groups"
)

// resource is a router, a network or a security group.
type resource struct {
	ID, Name, Description string
	Project               string    `json:"project_id"`
	Created               timestamp `json:"created_at"`

	Gateway struct {
		Network   string     `json:"network_id"`
		Addresses []ports.IP `json:"external_fixed_ips"`
	} `json:"external_gateway_info"` // set for a router

	Rules []storedRule `json:"security_group_rules"` // set for a group

	// These fields are set for a network.
	Subnets      []string
	Shared       bool
	Up           bool  `json:"admin_state_up"`
	External     bool  `json:"router:external"`
	Default      bool  `json:"is_default"`
	PortSecurity *bool `json:"port_security_enabled"`
}

// timestamp is a time in Neutron, which some of its plugins write without a zone.
type timestamp struct{ time.Time }

// UnmarshalJSON parses a time with or without a zone. A time that cannot be parsed is zero.
func (t *timestamp) UnmarshalJSON(text []byte) error {
	t.Time, _ = time.Parse("2006-01-02T15:04:05", strings.Trim(string(text), `"Z`))
	return nil
}

func (r resource) idAndName() (id, name string) { return r.ID, r.Name }

// listResources returns a collection, with the oldest resource first. It returns all networks that the project sees,
// but only the project's own routers and groups, although an administrator would see those of all projects.
func (p *project) listResources(ctx context.Context, collection string) (all []resource, err error) {
	c, err := p.networkClient()
	if err != nil {
		return nil, err
	}

	address := c.ServiceURL(collection)
	if collection != collectionNetworks && p.id != "" {
		address += "?project_id=" + p.id
	}

	field := strings.ReplaceAll(collection, "-", "_")
	for address != "" {
		var page map[string][]struct {
			resource
			gophercloud.Link
		}

		if _, err := c.Get(ctx, address, &page, nil); err != nil {
			return nil, err
		}

		for _, entry := range page[field] {
			all = append(all, entry.resource)
		}

		address = ""
		for _, link := range page[field+"_links"] {
			if link.Rel == "next" && len(page[field]) > 0 {
				address = link.Href
			}
		}
	}

	slices.SortFunc(all, func(a, b resource) int {
		return cmp.Or(a.Created.Compare(b.Created.Time), strings.Compare(a.ID, b.ID))
	})

	return slices.DeleteFunc(all, func(r resource) bool { return collection != collectionNetworks && !p.owns(r) }), nil
}

func (p *project) owns(r resource) bool { return p.id == "" || r.Project == p.id }

// filterByKey returns the resources of the project that have the labels of a key.
func (p *project) filterByKey(all []resource, k target.Key) []resource {
	return slices.DeleteFunc(slices.Clone(all), func(r resource) bool {
		return !p.owns(r) ||
			!describesKey(r.Description, k)
	})
}

// ensureResource returns the named resource of a deployment, and creates it with the additional fields if it is
// missing. existing is its collection. Neutron has no idempotency token, so the late request of a process that died
// leaves a duplicate. The resource that is in use is kept, and the duplicate is deleted.
func (p *project) ensureResource(
	ctx context.Context, collection string, existing []resource, spec target.Spec, name string,
	fields map[string]any, used func(resource) bool,
) (resource, error) {
	c, err := p.networkClient()
	if err != nil {
		return resource{}, err
	}

	k := sharedKey(spec.Key)
	found := slices.DeleteFunc(p.filterByKey(existing, k), func(r resource) bool {
		// a deployment has only one network and one router, under any name
		return collection == collectionGroups && r.Name != name
	})
	if len(found) == 0 {
		field := strings.ReplaceAll(strings.TrimSuffix(collection, "s"), "-", "_")
		fields["name"], fields["description"] = name, encodeDescription(k, spec.Origin)

		var made map[string]resource
		_, err := c.Post(ctx, c.ServiceURL(collection), map[string]any{field: fields}, &made, nil)
		if err != nil {
			err = i18n.Errorf("create the %s: %w", sharedKinds[collection], err)
		}

		return made[field], err
	}

	slices.SortStableFunc(found, func(a, b resource) int { return compareBools(!used(a), !used(b)) })
	for _, twin := range found[1:] {
		if !used(twin) {
			err = errors.Join(err, ignoreInUse(p.deleteResource(ctx, collection, twin.ID)))
		}
	}

	return found[0], err
}

// deleteResource deletes a resource. It succeeds if the resource does not exist.
func (p *project) deleteResource(ctx context.Context, collection, id string) error {
	c, err := p.networkClient()
	if err == nil {
		_, err = c.Delete(ctx, c.ServiceURL(collection, id), nil)
	}
	return ignoreNotFound(err)
}

// ignoreInUse returns err, or nil if err is the refusal to delete a resource that is in use.
func ignoreInUse(err error) error {
	if gophercloud.ResponseCodeIs(err, http.StatusConflict) {
		return nil
	}
	return err
}

// listPorts returns the ports of a server or a router, or the ports in a network.
func (p *project) listPorts(ctx context.Context, filter ports.ListOpts) ([]ports.Port, error) {
	c, err := p.networkClient()
	if err != nil {
		return nil, err
	}

	all, err := listAll(ctx, ports.List(c, filter), ports.ExtractPorts)
	return slices.DeleteFunc(all, func(end ports.Port) bool { // the filters are not relied on
		return (filter.DeviceID != "" && end.DeviceID != filter.DeviceID) ||
			(filter.NetworkID != "" && end.NetworkID != filter.NetworkID)
	}), err
}

// deploymentLocks maps each shared key to a channel of capacity one, which serves as its lock.
var deploymentLocks sync.Map

// lockDeployment takes the lock on the shared resources of a deployment, and holds it until unlock is called. It only
// excludes other goroutines of this process.
func lockDeployment(ctx context.Context, shared target.Key) (unlock func(), err error) {
	stored, _ := deploymentLocks.LoadOrStore(shared, make(chan struct{}, 1))
	held := stored.(chan struct{})
	select {
	case held <- struct{}{}:
		return func() { <-held }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// isCreating reports whether this process is about to request a server for a deployment.
func isCreating(shared target.Key) bool {
	for k := range creationsInProgress.Range {
		if sharedKey(k.(target.Key)) == shared {
			return true
		}
	}
	return false
}

// serversOfDeployment returns the servers of a deployment.
func serversOfDeployment(all []servers.Server, shared target.Key) []servers.Server {
	return slices.DeleteFunc(slices.Clone(all), func(s servers.Server) bool {
		k, ours := target.KeyOf(s.Metadata)
		return !ours || sharedKey(k) != shared
	})
}

// sharedKinds are the kinds of leftovers, by collection.
var sharedKinds = map[string]string{
	collectionRouters:  i18n.Key("router"),
	collectionNetworks: i18n.Key("network"),
	collectionGroups:   i18n.Key("security group"),
}

// scanSharedResources passes the routers, networks and groups of deployments to add, in the order of their removal.
// Only a target that creates them needs permission to list them.
func (p *project) scanSharedResources(ctx context.Context, s settings, add func(target.Leftover)) error {
	for _, collection := range []string{collectionRouters, collectionNetworks, collectionGroups} {
		all, err := p.listResources(ctx, collection)
		if ignoreNotFound(err) != nil && (s.overSSH || !isForbidden(err)) {
			return err
		}

		for _, r := range all {
			if k, o, ours := decodeDescription(r.Description); ours && k.Scope == "" && p.owns(r) {
				add(target.Leftover{
					Key:     k,
					Origin:  o,
					Kind:    sharedKinds[collection],
					ID:      r.ID,
					Created: r.Created.Time,
				})
			}
		}
	}

	return nil
}

// removeShared deletes a resource if it has the labels of its deployment, and that deployment has no machine.
func (p *project) removeShared(ctx context.Context, collection string, l target.Leftover) error {
	unlock, err := lockDeployment(ctx, l.Key)
	if err != nil {
		return err
	}
	defer unlock()

	all, err := p.listResources(ctx, collection)
	if err != nil || !slices.ContainsFunc(p.filterByKey(all, l.Key), func(r resource) bool { return r.ID == l.ID }) {
		return err
	}

	busy := isCreating(l.Key)

	machines, err := p.listServers(ctx)
	if err != nil {
		return err
	}
	if busy || len(serversOfDeployment(machines, l.Key)) > 0 { // Neutron does not know of a server that has no port yet
		return &target.Error{Class: target.Conflict, Retry: true, Err: i18n.Errorf("a machine still uses it")}
	}

	if collection == collectionRouters {
		if err := p.detachRouter(ctx, l); err != nil {
			return err
		}
	}

	return p.deleteResource(ctx, collection, l.ID) // the subnet is deleted with its network
}

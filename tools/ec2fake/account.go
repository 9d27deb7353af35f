package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// settings let a test control the behavior of an account. All durations are in milliseconds.
type settings struct {
	// Secret is the secret key with which requests must be signed.
	Secret string
	// Boot is how long an instance is pending, and Shutdown is how long it is shutting down.
	Boot, Shutdown int
	// Lag is how long a new resource is invisible to other requests (eventual consistency).
	Lag int
	// Late makes new resources appear and disappear in listings. Each listing of instances or volumes consumes the next
	// character of Late. If that character is x, the listing omits every resource that was created since Late was set,
	// even if an earlier listing included it.
	Late string
	// Unfiltered makes listings ignore their filters. Amazon does not do that, but a proxy or a compatible service may.
	Unfiltered bool
	// VCPUs is the account's quota of virtual CPUs for on-demand instances, and Spot is its quota for spot instances.
	VCPUs, Spot int
	// Throttled is the number of upcoming requests that are refused for exceeding the rate limit.
	Throttled int
	// Expired refuses all requests, as if temporary credentials had expired.
	Expired bool
	// Denied lists the actions for which the account has no permission.
	Denied []string
	// Silent makes requests hang without a response. Cut closes their connection without a response.
	Silent, Cut bool
	// Page is the maximum number of entries in a response.
	Page int
	// Forget is how long a terminated instance is still listed, which is an hour at Amazon. Its client token cannot be
	// reused even afterwards.
	Forget int
	// NoDefaultVPC and NoOtherVPC remove one of the two networks.
	NoDefaultVPC, NoOtherVPC bool
}

// account is one customer's account, with all of its resources.
type account struct {
	settings
	name   string
	launch launcher

	mu                 sync.Mutex
	idCount            int
	instances          []*instance
	volumes            []*volume
	addresses          []*elasticAddress
	groups             []*securityGroup
	publicAddressCount int // the number of public addresses assigned so far
	// neededPermissions lists the permissions that requests have needed, in order.
	neededPermissions []string
	lateSince         time.Time // when Late was set
}

func newAccount(name string, launch launcher) *account {
	a := &account{name: name, launch: launch, groups: initialGroups()}
	a.settings = settings{Secret: "secret-of-" + name, VCPUs: 32, Spot: 32, Page: 1000, Forget: 3600_000}
	for n := range 2 {
		a.addresses = append(a.addresses, &elasticAddress{
			id: fmt.Sprintf("eipalloc-%017x", n+1),
			ip: fmt.Sprintf("198.51.100.%d", n+1),
		})
	}

	return a
}

// newID returns a new resource ID with the prefix kind. IDs differ between accounts, so that one metadata service can
// serve all accounts.
func (a *account) newID(kind string) string {
	a.idCount++
	sum := 0
	for _, c := range a.name {
		sum = sum*31 + int(c)
	}

	return fmt.Sprintf("%s-%09x%08x", kind, sum&0xfffffffff, a.idCount)
}

// consumeThrottle returns true if the current request must be refused for exceeding the rate limit, and then decrements
// a.Throttled.
func (a *account) consumeThrottle() bool {
	refused := a.Throttled > 0
	a.Throttled = max(0, a.Throttled-1)
	return refused
}

// authorize records that a request needs a permission, and returns true if the account has that permission.
func (a *account) authorize(permission string) bool {
	a.neededPermissions = append(a.neededPermissions, permission)
	return !slices.Contains(a.Denied, permission)
}

func milliseconds(n int) time.Duration { return time.Duration(n) * time.Millisecond }

// isVisible reports whether a resource that was created at the given time is already visible to other requests, despite
// a.Lag.
func (a *account) isVisible(createdAt time.Time) bool {
	return time.Since(createdAt) >= milliseconds(a.Lag)
}

// nextListFilter consumes one character of a.Late, and returns a predicate that says whether the next listing includes
// a resource. The predicate takes the resource's creation time and whether it matches the filters of the request.
func (a *account) nextListFilter() func(createdAt time.Time, matches bool) bool {
	late := strings.HasPrefix(a.Late, "x")
	a.Late = a.Late[min(1, len(a.Late)):]
	return func(createdAt time.Time, matches bool) bool {
		return (matches || a.Unfiltered) && a.isVisible(createdAt) && (!late || createdAt.Before(a.lateSince))
	}
}

// tag is a key-value label of a resource.
type tag struct{ Key, Value string }

// taggedRequest is the part of a request that has the tags for the resources that it creates.
type taggedRequest struct {
	TagSpecifications []struct {
		ResourceType string
		Tags         []tag
	}
}

// tagsFor returns the tags that the request gives to resources of one type.
func (r taggedRequest) tagsFor(resourceType string) []tag {
	for _, s := range r.TagSpecifications {
		if s.ResourceType == resourceType {
			return s.Tags
		}
	}
	return nil
}

// describeTags converts tags to their form in a response.
func describeTags(list []tag) []object {
	var all []object
	for _, t := range list {
		all = append(all, object{"Key": t.Key, "Value": t.Value})
	}
	return all
}

// listRequest has the filters and the paging parameters of a request for a listing.
type listRequest struct {
	Filters []struct {
		Name   string
		Values []string
	}
	MaxResults int
	NextToken  string
}

// matchFilters reports whether a resource matches all filters of the request. Tag filters are matched against labels.
// For other filters, valuesOf returns the resource's values, or false if the filter is unknown, which is an error.
func (q listRequest) matchFilters(labels []tag, valuesOf func(filter string) ([]string, bool)) (bool, error) {
	for _, f := range q.Filters {
		values, known := valuesOf(f.Name)
		for _, t := range labels {
			if f.Name == "tag:"+t.Key {
				values = append(values, t.Value)
			}
			if f.Name == "tag-key" {
				values = append(values, t.Key)
			}
		}

		if !known && f.Name != "tag-key" && !strings.HasPrefix(f.Name, "tag:") {
			return false, badRequest("InvalidParameterValue", "The filter '%s' is invalid", f.Name)
		}
		if !slices.ContainsFunc(values, func(v string) bool { return matchesAny(f.Values, v) }) {
			return false, nil
		}
	}

	return true, nil
}

// matchesAny reports whether value matches one of the patterns, which may contain the wildcards * and ?.
func matchesAny(patterns []string, value string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		if !strings.ContainsAny(p, "*?") {
			return p == value
		}
		p = strings.NewReplacer(`\*`, ".*", `\?`, ".?").Replace(regexp.QuoteMeta(p))
		return regexp.MustCompile("^" + p + "$").MatchString(value)
	})
}

// filterValues returns the valuesOf function that matchFilters needs, for a resource with one value for each filter.
func filterValues(values map[string]string) func(filter string) ([]string, bool) {
	return func(filter string) ([]string, bool) {
		value, ok := values[filter]
		return []string{value}, ok
	}
}

// paginate returns the page of all that the request asks for, and the token of the next page, which is empty on the
// last page.
func (a *account) paginate(q listRequest, all []object) ([]object, string, error) {
	from := 0
	maximum := a.Page
	if q.MaxResults > 0 {
		maximum = min(maximum, q.MaxResults)
	}

	if q.NextToken != "" {
		if _, err := fmt.Sscanf(q.NextToken, "from-%d", &from); err != nil || from > len(all) {
			return nil, "", badRequest("InvalidPaginationToken", "%q", q.NextToken)
		}
	}

	if len(all)-from <= maximum {
		return all[from:], "", nil
	}

	return all[from : from+maximum], fmt.Sprintf("from-%d", from+maximum), nil
}

// createTags adds tags to instances, security groups and volumes. It replaces existing tags with the same key.
func (a *account) createTags(in struct {
	Resources []string
	Tags      []tag
},
) (object, error) {
	add := func(to []tag) []tag {
		for _, t := range in.Tags {
			to = append(slices.DeleteFunc(slices.Clone(to), func(o tag) bool { return o.Key == t.Key }), t)
		}
		return to
	}

	for _, id := range in.Resources {
		if i, err := a.findInstance(id); err == nil {
			i.tags = add(i.tags)
			continue
		}

		if g, err := a.findGroup(id); err == nil {
			g.tags = add(g.tags)
			continue
		}

		at := slices.IndexFunc(a.volumes, func(v *volume) bool { return v.id == id })
		if at < 0 {
			return nil, badRequest("InvalidID", "The ID '%s' is not valid", id)
		}

		a.volumes[at].tags = add(a.volumes[at].tags)
	}

	return object{}, nil
}

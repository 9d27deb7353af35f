package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// settings are what a test says of an account. All times are in milliseconds.
type settings struct {
	Secret string
	// Boot is how long an instance is pending, Shutdown how long it is shutting down.
	Boot, Shutdown int
	// Lag is how long something new is unknown to other requests (eventual consistency).
	Lag int
	// Late makes the lag go back and forth. Each list of instances or volumes takes its next character. At an x it
	// lacks everything that was made since Late was set, although an earlier list had it.
	Late string
	// Unfiltered makes lists ignore their filters. Amazon does not do that; a proxy or a compatible service may.
	Unfiltered bool
	// VCPUs is the quota of the account, on demand. Spot is the same for spot instances.
	VCPUs, Spot int
	// Throttled is how many of the next requests are refused because there were too many.
	Throttled int
	// Expired refuses all requests, as after the end of temporary credentials.
	Expired bool
	// Denied are actions that the account has no right for.
	Denied []string
	// Silent never answers. Cut closes the connection without an answer.
	Silent, Cut bool
	// Page is the largest number of entries of an answer.
	Page int
	// Forget is how long an instance that ended is listed; an hour at Amazon. Its client token stays used.
	Forget int
	// NoDefaultVPC and NoOtherVPC remove one of the two networks.
	NoDefaultVPC, NoOtherVPC bool
}

// account is one customer, with everything that belongs to him.
type account struct {
	settings
	name   string
	launch launcher

	mu        sync.Mutex
	made      int
	instances []*instance
	volumes   []*volume
	addresses []*address
	groups    []*group
	publics   int // how many public addresses were given
	calls     []string
	lateSince time.Time // when Late was set
}

func newAccount(name string, launch launcher) *account {
	a := &account{name: name, launch: launch, groups: firstGroups()}
	a.settings = settings{Secret: "secret-of-" + name, VCPUs: 32, Spot: 32, Page: 1000, Forget: 3600_000}
	for n := range 2 {
		a.addresses = append(a.addresses, &address{
			id: fmt.Sprintf("eipalloc-%017x", n+1),
			ip: fmt.Sprintf("198.51.100.%d", n+1),
		})
	}

	return a
}

// id returns a new id. Ids of accounts differ, so that one metadata service serves them all.
func (a *account) id(kind string) string {
	a.made++
	sum := 0
	for _, c := range a.name {
		sum = sum*31 + int(c)
	}

	return fmt.Sprintf("%s-%09x%08x", kind, sum&0xfffffffff, a.made)
}

// throttles reports whether the next request is refused because there were too many.
func (a *account) throttles() bool {
	refused := a.Throttled > 0
	a.Throttled = max(0, a.Throttled-1)
	return refused
}

// allows records that a right was needed, and reports whether the account has it.
func (a *account) allows(action string) bool {
	a.calls = append(a.calls, action)
	return !slices.Contains(a.Denied, action)
}

func ms(n int) time.Duration { return time.Duration(n) * time.Millisecond }

// seen reports whether something that was made then is known to other requests.
func (a *account) seen(since time.Time) bool { return time.Since(since) >= ms(a.Lag) }

// nextList returns which entries the next list has, from the time when one was made and whether it fits the filters.
func (a *account) nextList() func(made time.Time, fits bool) bool {
	late := strings.HasPrefix(a.Late, "x")
	a.Late = a.Late[min(1, len(a.Late)):]
	return func(made time.Time, fits bool) bool {
		return (fits || a.Unfiltered) && a.seen(made) && (!late || made.Before(a.lateSince))
	}
}

// tag is a label.
type tag struct{ Key, Value string }

// labelled is a request that gives labels to what it creates.
type labelled struct {
	TagSpecifications []struct {
		ResourceType string
		Tags         []tag
	}
}

func (l labelled) of(kind string) []tag {
	for _, s := range l.TagSpecifications {
		if s.ResourceType == kind {
			return s.Tags
		}
	}
	return nil
}

func tags(list []tag) []object {
	var all []object
	for _, t := range list {
		all = append(all, object{"Key": t.Key, "Value": t.Value})
	}
	return all
}

// query is a request for a list.
type query struct {
	Filters []struct {
		Name   string
		Values []string
	}
	MaxResults int
	NextToken  string
}

// match reports whether something has what the filters ask for. facts returns the values of a filter, false for unknown
// ones.
func (q query) match(labels []tag, facts func(filter string) ([]string, bool)) (bool, error) {
	for _, f := range q.Filters {
		has, known := facts(f.Name)
		for _, t := range labels {
			if f.Name == "tag:"+t.Key {
				has = append(has, t.Value)
			}
			if f.Name == "tag-key" {
				has = append(has, t.Key)
			}
		}

		if !known && f.Name != "tag-key" && !strings.HasPrefix(f.Name, "tag:") {
			return false, refuse("InvalidParameterValue", "The filter '%s' is invalid", f.Name)
		}
		if !slices.ContainsFunc(has, func(v string) bool { return matchesAny(f.Values, v) }) {
			return false, nil
		}
	}

	return true, nil
}

// matchesAny reports whether a value fits one of some patterns with the wildcards * and ?.
func matchesAny(patterns []string, value string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		if !strings.ContainsAny(p, "*?") {
			return p == value
		}
		p = strings.NewReplacer(`\*`, ".*", `\?`, ".?").Replace(regexp.QuoteMeta(p))
		return regexp.MustCompile("^" + p + "$").MatchString(value)
	})
}

// known returns the facts for match of something that has one value for each filter.
func known(values map[string]string) func(filter string) ([]string, bool) {
	return func(filter string) ([]string, bool) {
		value, ok := values[filter]
		return []string{value}, ok
	}
}

// page returns a part of a list, and the token of the next one.
func (a *account) page(q query, all []object) ([]object, string, error) {
	from := 0
	maximum := a.Page
	if q.MaxResults > 0 {
		maximum = min(maximum, q.MaxResults)
	}

	if q.NextToken != "" {
		if _, err := fmt.Sscanf(q.NextToken, "from-%d", &from); err != nil || from > len(all) {
			return nil, "", refuse("InvalidPaginationToken", "%q", q.NextToken)
		}
	}

	if len(all)-from <= maximum {
		return all[from:], "", nil
	}

	return all[from : from+maximum], fmt.Sprintf("from-%d", from+maximum), nil
}

// createTags adds labels to instances, security groups and volumes. One with the same key is replaced.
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
		if i, err := a.instance(id); err == nil {
			i.tags = add(i.tags)
			continue
		}

		if g, err := a.group(id); err == nil {
			g.tags = add(g.tags)
			continue
		}

		at := slices.IndexFunc(a.volumes, func(v *volume) bool { return v.id == id })
		if at < 0 {
			return nil, refuse("InvalidID", "The ID '%s' is not valid", id)
		}

		a.volumes[at].tags = add(a.volumes[at].tags)
	}

	return object{}, nil
}

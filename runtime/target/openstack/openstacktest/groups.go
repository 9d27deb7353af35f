package openstacktest

import (
	"cmp"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// Rule is a rule of a security group. Empty fields match everything.
type Rule struct {
	Direction string `json:"direction"`
	Family    string `json:"ethertype"`
	Protocol  string `json:"protocol"`
	First     uint16 `json:"port_range_min"`
	Last      uint16 `json:"port_range_max"`
	Prefix    string `json:"remote_ip_prefix"`
	Remote    string `json:"remote_group_id"`
}

// sourcePrefix returns the source addresses of a rule that names no group.
func (r Rule) sourcePrefix() string { return cmp.Or(r.Prefix, "0.0.0.0/0") }

// isEquivalent reports whether Neutron treats two rules as the same.
func (r Rule) isEquivalent(o Rule) bool {
	r.Prefix, o.Prefix = r.sourcePrefix(), o.sourcePrefix()
	return r == o
}

type storedRule struct {
	Rule
	Group       string `json:"security_group_id"`
	Description string `json:"description"`
	id          string
}

// group is a security group.
type group struct {
	resource
	rules []storedRule
}

func (g *group) addRule(r Rule, description string) {
	g.rules = append(g.rules, storedRule{r, g.ID, description, newID()})
}

func (g *group) render() map[string]any {
	rules := []any{}
	for _, r := range g.rules {
		rules = append(rules, map[string]any{
			"id": r.id, "security_group_id": g.ID, "description": r.Description, "direction": r.Direction,
			"ethertype": r.Family, "protocol": orNull(r.Protocol), "port_range_min": orNull(r.First),
			"port_range_max": orNull(r.Last), "remote_ip_prefix": orNull(r.Prefix), "remote_group_id": orNull(r.Remote),
		})
	}

	return g.resource.render(map[string]any{"security_group_rules": rules})
}

// newGroup adds a group that allows all outgoing traffic, as every new group does.
func (c *Cloud) newGroup(r resource) *group {
	g := &group{resource: r}
	g.addRule(Rule{Direction: "egress", Family: "IPv4"}, "")
	g.addRule(Rule{Direction: "egress", Family: "IPv6"}, "")
	c.groups[g.ID] = g
	return g
}

// Permit adds incoming IPv4 rules to a group, as its user would. It creates the group if necessary, and returns its id.
func (c *Cloud) Permit(name string, rules ...Rule) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.applyGuestRules()

	g := c.groupNamed(name)
	if g == nil {
		g = c.newGroup(resource{ID: newID(), Name: name, preexisting: true})
	}

	for _, r := range rules {
		r.Direction = "ingress"
		r.Family = "IPv4"
		g.addRule(r, "")
	}

	return g.ID
}

// groupNamed returns a group by its id or its name, or nil if there is none.
func (c *Cloud) groupNamed(name string) *group {
	for _, g := range c.groups {
		if g.ID == name || g.Name == name {
			return g
		}
	}
	return nil
}

// Open returns what reaches a server besides the members of groups, such as "53/udp from 192.0.2.0/24", sorted.
func (c *Cloud) Open(server string) (open []string) {
	c.Change(server, func(s *Server) {
		for _, r := range c.incomingRules(s) {
			if r.Remote == "" {
				port := fmt.Sprintf("%d/%s", r.First, r.Protocol)
				if r.Protocol == "" {
					port = "all"
				}
				open = append(open, strings.TrimSuffix(port, "/tcp")+" from "+r.sourcePrefix())
			}
		}
	})

	slices.Sort(open)
	return open
}

// incomingRules returns the incoming IPv4 rules of a server.
func (c *Cloud) incomingRules(s *Server) (all []Rule) {
	if n := c.networks[s.Network]; n != nil && n.Unprotected {
		return []Rule{{}}
	}

	for _, id := range s.Groups {
		if g := c.groups[id]; g != nil { // it may be deleted while the server is built
			for _, r := range g.rules {
				if r.Direction == "ingress" && r.Family == "IPv4" {
					all = append(all, r.Rule)
				}
			}
		}
	}

	return all
}

// serveGroups creates the security group "default", which admits its own members, and registers the handlers for
// security groups, their rules and the update of ports.
func (c *Cloud) serveGroups() {
	c.Permit("default")
	c.Permit("default", Rule{Remote: c.groupNamed("default").ID})
	c.handle("GET "+neutronPath+"security-groups", "get_security_group", func(r *http.Request) (int, any) {
		return c.paginate(r, "security_groups", renderAll(c.groups, (*group).render))
	}, "project_id", "marker")

	c.handle("POST "+neutronPath+"security-groups", "create_security_group", func(r *http.Request) (int, any) {
		var in struct {
			Group newResource `json:"security_group"`
		}
		if !c.decodeBody(r, &in) || tooLong(in.Group.Description) {
			return badRequest("Invalid input for description.")
		}

		if c.exceedsQuota("security_group", 1) {
			return overQuota("security_group")
		}

		return http.StatusCreated, map[string]any{"security_group": c.newGroup(in.Group.create()).render()}
	})

	c.handle("DELETE "+neutronPath+"security-groups/{id}", "delete_security_group", func(r *http.Request) (int, any) {
		id := r.PathValue("id")
		uses := func(s *Server) bool { return s.Status != "BUILD" && slices.Contains(s.Groups, id) }
		if c.groups[id] == nil {
			return groupNotFound()
		} else if slices.ContainsFunc(sortedValues(c.servers), uses) {
			return neutronRefusal(http.StatusConflict, "SecurityGroupInUse", "Security Group "+id+" in use.")
		}

		delete(c.groups, id)
		return http.StatusNoContent, nil
	})

	c.handle("POST "+neutronPath+"security-group-rules", "create_security_group_rule", c.createRules)

	c.handle("DELETE "+neutronPath+"security-group-rules/{id}", "delete_security_group_rule",
		func(r *http.Request) (int, any) {
			for _, g := range c.groups {
				if at := slices.IndexFunc(g.rules,
					func(o storedRule) bool { return o.id == r.PathValue("id") }); at >= 0 {
					g.rules = slices.Delete(g.rules, at, at+1)
					return http.StatusNoContent, nil
				}
			}

			return neutronRefusal(http.StatusNotFound,
				"SecurityGroupRuleNotFound", "Security group rule does not exist")
		})

	c.handle("PUT "+neutronPath+"ports/{id}", "update_port", c.updatePort)
}

func groupNotFound() (int, any) {
	return neutronRefusal(http.StatusNotFound, "SecurityGroupNotFound", "Security group does not exist")
}

// createRules adds all rules of a request or none (neutron/db/securitygroups_db.py).
func (c *Cloud) createRules(r *http.Request) (int, any) {
	var in struct {
		Rules []storedRule `json:"security_group_rules"`
	}
	if !c.decodeBody(r, &in) || len(in.Rules) == 0 {
		return badRequest("Resources required")
	}

	g := c.groups[in.Rules[0].Group]
	if g == nil {
		return groupNotFound()
	}

	for i, n := range in.Rules {
		_, err := netip.ParsePrefix(n.sourcePrefix())
		switch same := func(o storedRule) bool { return o.isEquivalent(n.Rule) }; {
		case n.Group != g.ID:
			return badRequest("Only allowed to update rules for one security profile at a time")
		case err != nil || (n.Prefix != "" && n.Remote != "") || n.First > n.Last || (n.First > 0 && n.Protocol == ""):
			return badRequest("Invalid input for the rule %+v", n)
		case n.Remote != "" && c.groups[n.Remote] == nil:
			return groupNotFound()
		case slices.ContainsFunc(g.rules, same) || slices.ContainsFunc(in.Rules[:i], same):
			return neutronRefusal(http.StatusConflict, "SecurityGroupRuleExists", "Security group rule already exists.")
		}
	}

	for _, n := range in.Rules {
		g.addRule(n.Rule, n.Description)
	}

	return http.StatusCreated, map[string]any{"security_group_rules": in.Rules}
}

// updatePort handles a request to replace the security groups of a server's port. It refuses an unknown port or group.
func (c *Cloud) updatePort(r *http.Request) (int, any) {
	var in struct {
		Port struct {
			Groups []string `json:"security_groups"`
		} `json:"port"`
	}

	s := c.serverAt(r.PathValue("id"))
	if !c.decodeBody(r, &in) || s == nil {
		return neutronRefusal(http.StatusNotFound, "PortNotFound", "Port could not be found.")
	}

	if slices.ContainsFunc(in.Port.Groups, func(id string) bool { return c.groups[id] == nil }) {
		return groupNotFound()
	}

	s.Groups = in.Port.Groups
	return http.StatusOK, map[string]any{"port": map[string]any{"id": s.Port, "security_groups": s.Groups}}
}

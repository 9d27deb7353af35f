package openstacktest

import (
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"time"
	"unicode/utf8"
)

const neutronPath = "/networking/v2.0/"

// resource has what networks, routers and groups have in common.
type resource struct {
	ID, Name, Description string
	created               time.Time
	preexisting           bool // created by the operator or the user, before the test
}

// newResource holds the common fields of a request that creates a resource.
type newResource struct {
	Name        string `json:"name"`
	Description string `json:"description"`
}

func (n newResource) create() resource {
	return resource{ID: newID(), Name: n.Name, Description: n.Description, created: time.Now()}
}

func (r resource) render(more map[string]any) map[string]any {
	all := map[string]any{
		"id": r.ID, "name": r.Name, "description": r.Description, "project_id": ProjectID,
		"created_at": r.created.UTC().Format("2006-01-02T15:04:05Z"),
	}
	maps.Copy(all, more)
	return all
}

// Net is a network with at most one subnet. An external or shared one belongs to the operator.
type Net struct {
	resource
	External, Shared, Default bool
	Unprotected               bool // it has no port security
	Range                     string
	NameServers               []string
	subnet                    string
}

func (n *Net) render() map[string]any {
	all := n.resource.render(map[string]any{
		"router:external": n.External, "shared": n.Shared, "is_default": n.Default, "admin_state_up": true,
		"port_security_enabled": !n.Unprotected, "status": "ACTIVE", "subnets": []string{},
	})

	if n.External || n.Shared {
		all["project_id"] = operatorID
	}
	if n.subnet != "" {
		all["subnets"] = []string{n.subnet}
	}

	return all
}

func (n *Net) renderSubnet() map[string]any {
	return n.resource.render(map[string]any{
		"id": n.subnet, "network_id": n.ID, "ip_version": 4, "cidr": n.Range, "dns_nameservers": n.NameServers,
	})
}

// router is a router of the project.
type router struct {
	resource
	Gateway    string            // an external network
	Interfaces map[string]string // ports by network
}

// AddNetwork adds a network without a router, and returns its id.
func (c *Cloud) AddNetwork(name string, n Net) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.addNetwork(newID(), name, n)
}

func (c *Cloud) addNetwork(id, name string, n Net) string {
	n.resource = (resource{ID: id, Name: name, preexisting: true})

	if n.Range != "" {
		n.subnet = newID()
	}

	c.networks[id] = &n
	return id
}

// RemoveNetworks removes all networks and routers. Unless routing is set, the cloud also loses the extension for
// routers and floating addresses.
func (c *Cloud) RemoveNetworks(routing bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.networks)
	clear(c.routers)
	c.noRouting = !routing
}

// requireRouting wraps a handler so that it answers 404 in a cloud without routers.
func (c *Cloud) requireRouting(do handlerFunc) handlerFunc {
	return func(r *http.Request) (int, any) {
		if c.noRouting {
			return neutronRefusal(http.StatusNotFound, "HTTPNotFound", "The resource could not be found.")
		}
		return do(r)
	}
}

func neutronRefusal(status int, kind, text string) (int, any) {
	return 0, &Refusal{Status: status, Kind: "NeutronError", Type: kind, Text: text}
}

func tooLong(description string) bool { return utf8.RuneCountInString(description) > 255 }

// serveNetworks creates the external pool, a private network and a router between them. It registers the handlers of
// Neutron for networks, subnets, routers, ports and quotas.
func (c *Cloud) serveNetworks() {
	c.addNetwork(poolID, Pool, Net{External: true, Range: "203.0.113.0/24"})
	c.addNetwork(Network, "private", Net{Range: "10.0.0.0/16"})
	id := newID()
	c.routers[id] = &router{
		resource{ID: id, Name: "router", preexisting: true}, poolID, map[string]string{Network: newID()},
	}

	c.handle("GET /networking/{$}", "", func(*http.Request) (int, any) {
		return http.StatusOK, map[string]any{"versions": []any{map[string]any{"id": "v2.0", "status": "CURRENT"}}}
	})
	c.handle("GET "+neutronPath+
		"networks", "get_network get_network:router:external", func(r *http.Request) (int, any) {
		return c.paginate(r, "networks", renderAll(c.networks, (*Net).render))
	}, "marker")
	c.handle("POST "+neutronPath+"networks", "create_network", c.createNetwork)
	c.handle("DELETE "+neutronPath+"networks/{id}", "delete_network", c.deleteNetwork)
	c.handle("GET "+neutronPath+"subnets", "get_subnet", func(*http.Request) (int, any) {
		all := []any{}
		for _, n := range sortedValues(c.networks) {
			if n.subnet != "" && (!n.External || n.Shared) {
				all = append(all, n.renderSubnet())
			}
		}
		return http.StatusOK, map[string]any{"subnets": all}
	})
	c.handle("POST "+neutronPath+"subnets", "create_subnet", c.createSubnet)
	c.handle("GET "+neutronPath+"routers", "get_router", c.requireRouting(func(r *http.Request) (int, any) {
		return c.paginate(r, "routers", renderAll(c.routers, c.renderRouter))
	}), "project_id", "marker")
	c.handle("POST "+neutronPath+"routers",
		"create_router create_router:external_gateway_info create_router:external_gateway_info:network_id",
		c.requireRouting(c.createRouter))
	c.handle("PUT "+neutronPath+"routers/{id}/add_router_interface", "add_router_interface", c.addInterface)
	c.handle("PUT "+neutronPath+"routers/{id}/remove_router_interface", "remove_router_interface", c.removeInterface)
	c.handle("DELETE "+neutronPath+"routers/{id}", "delete_router", c.deleteRouter)
	c.handle("GET "+neutronPath+"ports", "get_port", c.listPorts, "device_id", "network_id", "project_id")
	// This path has no policy.
	c.handle("GET "+neutronPath+"quotas/"+ProjectID+"/details.json", "", func(*http.Request) (int, any) {
		all := map[string]any{}
		for kind, used := range c.quotaUsage() {
			all[kind] = map[string]int{"used": used, "limit": c.quotaLimit(kind), "reserved": 0}
		}
		return http.StatusOK, map[string]any{"quota": all}
	})
}

// paginate returns a list in pages of three entries.
func (c *Cloud) paginate(r *http.Request, field string, all []map[string]any) (int, any) {
	const limit = 3
	all = slices.DeleteFunc(all, func(e map[string]any) bool { return e["id"].(string) <= r.URL.Query().Get("marker") })
	if len(all) <= limit {
		return http.StatusOK, map[string]any{field: all}
	}

	next := c.server.URL + r.URL.Path + "?marker=" + all[limit-1]["id"].(string)
	links := []any{map[string]any{"rel": "next", "href": next}}
	return http.StatusOK, map[string]any{field: all[:limit], field + "_links": links}
}

// quotaUsage returns the current usage of each quota of Neutron.
func (c *Cloud) quotaUsage() map[string]int {
	own := slices.DeleteFunc(sortedValues(c.networks), func(n *Net) bool { return n.External || n.Shared })
	return map[string]int{
		"network": len(own), "router": len(c.routers), "security_group": len(c.groups), "floatingip": len(c.floating),
	}
}

// quotaLimit returns a quota of Neutron. Its default for groups and routers is ten (neutron/conf/quota.py).
func (c *Cloud) quotaLimit(kind string) int {
	if maximum, set := c.limits[kind]; set {
		return maximum
	}
	return map[string]int{"network": 100, "router": 10, "security_group": 10, "floatingip": c.quota}[kind]
}

// Limit sets a quota of Neutron, such as "router".
func (c *Cloud) Limit(kind string, limit int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limits[kind] = limit
}

func (c *Cloud) exceedsQuota(kind string, more int) bool {
	return c.quotaUsage()[kind]+more > c.quotaLimit(kind)
}

func overQuota(kind string) (int, any) {
	return neutronRefusal(http.StatusConflict, "OverQuota", "Quota exceeded for resources: ['"+kind+"'].")
}

func (c *Cloud) createNetwork(r *http.Request) (int, any) {
	var in struct {
		Network newResource `json:"network"`
	}
	if !c.decodeBody(r, &in) || tooLong(in.Network.Description) {
		return badRequest("Invalid input for description.")
	}

	if c.exceedsQuota("network", 1) {
		return overQuota("network")
	}

	n := &Net{resource: in.Network.create()}
	c.networks[n.ID] = n
	return http.StatusCreated, map[string]any{"network": n.render()}
}

func (c *Cloud) deleteNetwork(r *http.Request) (int, any) {
	id := r.PathValue("id")
	if c.networks[id] == nil {
		return neutronRefusal(http.StatusNotFound, "NetworkNotFound", "Network could not be found.")
	}
	if slices.ContainsFunc(c.allPorts(), func(p map[string]any) bool { return p["network_id"] == id }) {
		return neutronRefusal(http.StatusConflict, "NetworkInUse",
			"There are one or more ports still in use on the network.")
	}

	delete(c.networks, id)
	return http.StatusNoContent, nil
}

func prefixesOverlap(a, b string) bool {
	first, _ := netip.ParsePrefix(a)
	second, _ := netip.ParsePrefix(b)
	return first.Overlaps(second)
}

// createSubnet handles a request to add an IPv4 subnet to a network. A network can only have one subnet.
func (c *Cloud) createSubnet(r *http.Request) (int, any) {
	var in struct {
		Subnet struct {
			newResource
			Network     string   `json:"network_id"`
			Version     int      `json:"ip_version"`
			Range       string   `json:"cidr"`
			NameServers []string `json:"dns_nameservers"`
		} `json:"subnet"`
	}
	if !c.decodeBody(r, &in) || in.Subnet.Version != 4 || !prefixesOverlap(in.Subnet.Range, "0.0.0.0/0") {
		return badRequest("Invalid input for operation")
	}

	n := c.networks[in.Subnet.Network]
	if n == nil {
		return neutronRefusal(http.StatusNotFound, "NetworkNotFound", "Network could not be found.")
	}
	if n.subnet != "" {
		return badRequest("Requested subnet with cidr: %s overlaps with another subnet.", in.Subnet.Range)
	}

	n.subnet = newID()
	n.Range = in.Subnet.Range
	n.NameServers = in.Subnet.NameServers

	return http.StatusCreated, map[string]any{"subnet": n.renderSubnet()}
}

func (c *Cloud) renderRouter(r *router) map[string]any {
	ip := netip.MustParsePrefix(c.networks[r.Gateway].Range).Addr().Next().Next()
	return r.render(map[string]any{"external_gateway_info": map[string]any{
		"network_id": r.Gateway, "external_fixed_ips": []any{map[string]any{"ip_address": ip}},
	}})
}

// createRouter handles a request to create a router. It refuses a gateway that is not an external network, and a
// request that exceeds the quota.
func (c *Cloud) createRouter(r *http.Request) (int, any) {
	var in struct {
		Router struct {
			newResource
			Gateway struct {
				Network string `json:"network_id"`
			} `json:"external_gateway_info"`
		} `json:"router"`
	}
	if !c.decodeBody(r, &in) || tooLong(in.Router.Description) {
		return badRequest("Invalid input for description.")
	}

	pool := c.networks[in.Router.Gateway.Network]
	if pool == nil || !pool.External {
		return badRequest("Network %s is not an external network.", in.Router.Gateway.Network)
	}

	if c.exceedsQuota("router", 1) {
		return overQuota("router")
	}

	made := &router{in.Router.create(), pool.ID, map[string]string{}}
	c.routers[made.ID] = made
	return http.StatusCreated, map[string]any{"router": c.renderRouter(made)}
}

// addInterface handles a request to connect a router to a subnet. It refuses a subnet that already has a router, or
// that overlaps the network of the gateway.
func (c *Cloud) addInterface(r *http.Request) (int, any) {
	var in struct {
		Subnet string `json:"subnet_id"`
	}
	to := c.routers[r.PathValue("id")]
	all := sortedValues(c.networks)
	c.decodeBody(r, &in)

	at := slices.IndexFunc(all, func(n *Net) bool { return n.subnet == in.Subnet })
	switch {
	case to == nil || at < 0:
		return neutronRefusal(http.StatusNotFound, "RouterNotFound", "Router or subnet could not be found")
	case to.Interfaces[all[at].ID] != "":
		return badRequest("Bad router request: Router already has a port on subnet %s.", in.Subnet)
	case slices.ContainsFunc(sortedValues(c.routers), func(o *router) bool { return o.Interfaces[all[at].ID] != "" }):
		return neutronRefusal(http.StatusConflict,
			"IpAddressAlreadyAllocated", "IP address already allocated in subnet")
	case prefixesOverlap(all[at].Range, c.networks[to.Gateway].Range):
		return badRequest("Bad router request: Cidr %s overlaps with cidr of the gateway.", all[at].Range)
	}

	to.Interfaces[all[at].ID] = newID()
	return http.StatusOK, map[string]any{"id": to.ID, "subnet_id": in.Subnet, "port_id": to.Interfaces[all[at].ID]}
}

// removeInterface handles a request to disconnect a router from a network. It refuses while a server of that network
// has a floating address.
func (c *Cloud) removeInterface(r *http.Request) (int, any) {
	var in struct {
		Port string `json:"port_id"`
	}
	if from := c.routers[r.PathValue("id")]; c.decodeBody(r, &in) && from != nil {
		for network, port := range from.Interfaces {
			needs := func(a *address) bool { return a.Port != "" && c.serverAt(a.Port).Network == network }
			if port == in.Port && slices.ContainsFunc(sortedValues(c.floating), needs) {
				return neutronRefusal(http.StatusConflict, "RouterInterfaceInUseByFloatingIP",
					"It is required by floating IPs.")
			} else if port == in.Port {
				delete(from.Interfaces, network)
				return http.StatusOK, map[string]any{"id": from.ID, "port_id": port}
			}
		}
	}

	return neutronRefusal(http.StatusNotFound, "RouterInterfaceNotFound",
		"Router does not have an interface with this id")
}

func (c *Cloud) deleteRouter(r *http.Request) (int, any) {
	switch found := c.routers[r.PathValue("id")]; {
	case found == nil:
		return neutronRefusal(http.StatusNotFound, "RouterNotFound", "Router could not be found")
	case len(found.Interfaces) > 0:
		return neutronRefusal(http.StatusConflict, "RouterInUse", "Router still has ports")
	}

	delete(c.routers, r.PathValue("id"))
	return http.StatusNoContent, nil
}

// allPorts returns the ports of servers and routers. A server gets its port while it is built.
func (c *Cloud) allPorts() []map[string]any {
	all := []map[string]any{}
	for _, s := range sortedValues(c.servers) {
		if s.Status != "BUILD" {
			all = append(all, map[string]any{
				"id": s.Port, "device_id": s.ID, "device_owner": "compute:nova", "network_id": s.Network,
				"security_groups": s.Groups,
			})
		}
	}

	for _, r := range sortedValues(c.routers) {
		for network, port := range r.Interfaces {
			all = append(all, map[string]any{
				"id": port, "device_id": r.ID, "device_owner": "network:router_interface", "network_id": network,
			})
		}
	}

	return all
}

func (c *Cloud) listPorts(r *http.Request) (int, any) {
	return http.StatusOK, map[string]any{"ports": slices.DeleteFunc(c.allPorts(), func(p map[string]any) bool {
		return !c.unfiltered && slices.ContainsFunc([]string{"device_id", "network_id"}, func(field string) bool {
			return r.URL.Query().Has(field) && p[field] != r.URL.Query().Get(field)
		})
	})}
}

// serverAt returns the server of a port, or nil if there is none.
func (c *Cloud) serverAt(port string) *Server {
	for _, s := range c.servers {
		if s.Port == port && s.Status != "BUILD" {
			return s
		}
	}
	return nil
}

// NetworkOf returns the network of a server.
func (c *Cloud) NetworkOf(server string) (n Net) {
	c.Change(server, func(s *Server) { n = *c.networks[s.Network] })
	return n
}

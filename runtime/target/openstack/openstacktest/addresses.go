package openstacktest

import (
	"fmt"
	"net/http"
	"slices"
)

// address is a floating address of Neutron.
type address struct {
	ID, IP, Pool, Port, Description string
	Revision                        int
	knownToNova                     bool
}

func (a *address) render() map[string]any {
	return map[string]any{
		"id": a.ID, "floating_ip_address": a.IP, "floating_network_id": a.Pool, "port_id": orNull(a.Port),
		"description": a.Description, "project_id": ProjectID, "revision_number": a.Revision,
		"created_at": "2026-01-02T03:04:05Z", "updated_at": "2026-01-02T03:04:05Z",
	}
}

// AddAddress adds an address of the pool to the project.
func (c *Cloud) AddAddress() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.newAddress(poolID).IP
}

// FloatingAddress returns the floating address of the server of an instance such as /vm, or "" if it has none.
func (c *Cloud) FloatingAddress(instance string) string {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, a := range c.floating {
		if s := c.serverAt(a.Port); s != nil && s.Metadata["rbc.scope"] == instance {
			return a.IP
		}
	}

	return ""
}

func (c *Cloud) newAddress(pool string) *address {
	a := &address{ID: newID(), Pool: pool, Revision: 1}
	taken := func(o *address) bool { return o.IP == a.IP }
	for n := len(c.floating) + 1; a.IP == "" || slices.ContainsFunc(sortedValues(c.floating), taken); n++ {
		a.IP = fmt.Sprintf("203.0.113.%d", n)
	}

	c.floating[a.ID] = a
	return a
}

func (c *Cloud) serveAddresses() {
	c.handle("GET "+neutronPath+"floatingips", "get_floatingip", c.requireRouting(func(*http.Request) (int, any) {
		return http.StatusOK, map[string]any{"floatingips": renderAll(c.floating, (*address).render)}
	}), "project_id")
	c.handle("POST "+neutronPath+"floatingips", "create_floatingip", c.requireRouting(c.allocateAddress))
	c.handle("PUT "+neutronPath+"floatingips/{id}", "update_floatingip", c.associateAddress)

	c.handle("DELETE "+neutronPath+"floatingips/{id}", "delete_floatingip", func(r *http.Request) (int, any) {
		if c.floating[r.PathValue("id")] == nil {
			return neutronRefusal(http.StatusNotFound, "FloatingIPNotFound", "Floating IP could not be found")
		}
		delete(c.floating, r.PathValue("id"))
		return http.StatusNoContent, nil
	})
}

// isRoutedToPool reports whether a router connects the server of a port with a pool.
func (c *Cloud) isRoutedToPool(port, pool string) bool {
	s := c.serverAt(port)
	return s != nil && slices.ContainsFunc(sortedValues(c.routers), func(r *router) bool {
		return r.Gateway == pool && r.Interfaces[s.Network] != ""
	})
}

func poolUnreachable(pool string) (int, any) {
	return neutronRefusal(http.StatusNotFound, "ExternalGatewayForFloatingIPNotFound",
		"External network "+pool+" is not reachable from subnet of the port.")
}

// allocateAddress handles a request to create a floating address and bind it to a port. It refuses a port that is
// unknown, is not routed to the pool or already has an address, and a request that exceeds the quota.
func (c *Cloud) allocateAddress(r *http.Request) (int, any) {
	var n struct {
		Address struct {
			Pool        string `json:"floating_network_id"`
			Port        string `json:"port_id"`
			Description string `json:"description"`
		} `json:"floatingip"`
	}

	switch {
	case !c.decodeBody(r, &n) || tooLong(n.Address.Description):
		return badRequest("Invalid input for operation")
	case c.serverAt(n.Address.Port) == nil:
		return neutronRefusal(http.StatusNotFound, "PortNotFound", "Port could not be found.")
	case !c.isRoutedToPool(n.Address.Port, n.Address.Pool):
		return poolUnreachable(n.Address.Pool)
	case slices.ContainsFunc(sortedValues(c.floating), func(a *address) bool { return a.Port == n.Address.Port }):
		return neutronRefusal(http.StatusConflict, "FloatingIPPortAlreadyAssociated", "The port has an address")
	case c.exceedsQuota("floatingip", 1):
		return overQuota("floatingip")
	}

	a := c.newAddress(n.Address.Pool)
	a.Description = n.Address.Description
	c.bindAddress(a, n.Address.Port)

	return http.StatusCreated, map[string]any{"floatingip": a.render()}
}

// associateAddress handles a request to bind an existing floating address to a port. The If-Match header must name the
// current revision of the address.
func (c *Cloud) associateAddress(r *http.Request) (int, any) {
	var n struct {
		Address struct {
			Port string `json:"port_id"`
		} `json:"floatingip"`
	}

	a := c.floating[r.PathValue("id")]
	switch {
	case !c.decodeBody(r, &n) || a == nil:
		return notFound("Floating IP")
	case r.Header.Get("If-Match") != fmt.Sprintf("revision_number=%d", a.Revision):
		return neutronRefusal(http.StatusPreconditionFailed,
			"RevisionNumberConstraintFailed", "Constrained to another revision")
	case !c.isRoutedToPool(n.Address.Port, a.Pool):
		return poolUnreachable(a.Pool)
	}

	c.bindAddress(a, n.Address.Port)
	return http.StatusOK, map[string]any{"floatingip": a.render()}
}

// bindAddress gives an address to a port. Nova learns of it later. A guest has only one public address.
func (c *Cloud) bindAddress(a *address, port string) {
	if guest := c.serverAt(port).guest; guest != nil {
		_, public := guest.Addresses()
		a.IP = public.String()
	}

	a.Port = port
	a.knownToNova = false
	a.Revision++
	c.afterRequests(2, func() { a.knownToNova = true })
}

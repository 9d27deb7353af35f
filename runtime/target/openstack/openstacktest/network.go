package openstacktest

import (
	"fmt"
	"net/http"
)

// address is a floating address of Neutron.
type address struct {
	ID, IP, Port, Description string
	Revision                  int
	known                     bool // to Nova
}

func (a *address) show() map[string]any {
	var port any
	if a.Port != "" {
		port = a.Port
	}
	return map[string]any{
		"id": a.ID, "floating_ip_address": a.IP, "floating_network_id": poolID, "port_id": port, "description": a.Description, "project_id": projectID,
		"revision_number": a.Revision, "created_at": "2026-01-02T03:04:05Z", "updated_at": "2026-01-02T03:04:05Z",
	}
}

// AddAddress adds an address of the pool to the project.
func (c *Cloud) AddAddress() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.newAddress().IP
}

func (c *Cloud) newAddress() *address {
	a := &address{ID: newID(), IP: fmt.Sprintf("203.0.113.%d", len(c.floating)+1), Revision: 1}
	c.floating[a.ID] = a
	return a
}

func (c *Cloud) network() {
	const at = "/networking/v2.0/"
	c.handle("GET /networking/{$}", func(*http.Request) (int, any) {
		return http.StatusOK, map[string]any{"versions": []any{map[string]any{"id": "v2.0", "status": "CURRENT"}}}
	})
	c.handle("GET "+at+"networks", func(*http.Request) (int, any) {
		return http.StatusOK, map[string]any{"networks": []any{map[string]any{"id": poolID, "name": Pool, "status": "ACTIVE"}}}
	}, "router:external")
	c.handle("GET "+at+"networks/{id}", func(r *http.Request) (int, any) {
		if r.PathValue("id") != Network {
			return 0, &Refusal{Status: http.StatusNotFound, Kind: "NeutronError", Type: "NetworkNotFound", Text: "Network could not be found."}
		}
		return http.StatusOK, map[string]any{"network": map[string]any{"id": Network, "name": "private"}}
	})
	c.handle("GET "+at+"security-groups", func(*http.Request) (int, any) {
		return http.StatusOK, map[string]any{"security_groups": []any{map[string]any{"id": newID(), "name": "default"}}}
	}, "project_id")
	c.handle("GET "+at+"ports", func(r *http.Request) (int, any) {
		ports := []any{}
		for _, s := range sorted(c.servers) {
			if s.ID == r.URL.Query().Get("device_id") || c.unfiltered {
				ports = append(ports, map[string]any{"id": s.Port, "device_id": s.ID})
			}
		}
		return http.StatusOK, map[string]any{"ports": ports}
	}, "device_id")
	c.handle("GET "+at+"floatingips", func(r *http.Request) (int, any) {
		with, all := r.URL.Query(), []any{}
		for _, a := range sorted(c.floating) {
			if c.unfiltered || !with.Has("description") || with.Get("description") == a.Description {
				all = append(all, a.show())
			}
		}
		return http.StatusOK, map[string]any{"floatingips": all}
	}, "description", "floating_network_id", "project_id")
	c.handle("POST "+at+"floatingips", c.allocate)
	c.handle("PUT "+at+"floatingips/{id}", c.associate)
	c.handle("DELETE "+at+"floatingips/{id}", func(r *http.Request) (int, any) {
		if c.floating[r.PathValue("id")] == nil {
			return 0, &Refusal{Status: http.StatusNotFound, Kind: "NeutronError", Type: "FloatingIPNotFound", Text: "Floating IP could not be found"}
		}
		delete(c.floating, r.PathValue("id"))
		return http.StatusNoContent, nil
	})
}

func (c *Cloud) allocate(r *http.Request) (int, any) {
	var n struct {
		Address struct {
			Pool        string `json:"floating_network_id"`
			Port        string `json:"port_id"`
			Description string `json:"description"`
		} `json:"floatingip"`
	}
	if !c.read(r, &n) || n.Address.Pool != poolID || len(n.Address.Description) > 255 {
		return badRequest("Invalid input for operation")
	}
	for _, a := range c.floating {
		if a.Port == n.Address.Port {
			return 0, &Refusal{Status: http.StatusConflict, Kind: "NeutronError", Type: "FloatingIPPortAlreadyAssociated", Text: "The port has an address"}
		}
	}
	if len(c.floating) >= c.quota {
		return 0, &Refusal{Status: http.StatusConflict, Kind: "NeutronError", Type: "OverQuota", Text: "Quota exceeded for resources: ['floatingip']."}
	}
	a := c.newAddress()
	a.Description = n.Address.Description
	c.connect(a, n.Address.Port)
	return http.StatusCreated, map[string]any{"floatingip": a.show()}
}

func (c *Cloud) associate(r *http.Request) (int, any) {
	var n struct {
		Address struct {
			Port string `json:"port_id"`
		} `json:"floatingip"`
	}
	a := c.floating[r.PathValue("id")]
	if !c.read(r, &n) || a == nil {
		return notFound("Floating IP")
	}
	if r.Header.Get("If-Match") != fmt.Sprintf("revision_number=%d", a.Revision) {
		return 0, &Refusal{Status: http.StatusPreconditionFailed, Kind: "NeutronError", Type: "RevisionNumberConstraintFailed", Text: "Constrained to another revision"}
	}
	c.connect(a, n.Address.Port)
	return http.StatusOK, map[string]any{"floatingip": a.show()}
}

// connect gives an address to a port. Nova hears of it later.
func (c *Cloud) connect(a *address, port string) {
	a.Port, a.known = port, false
	a.Revision++
	c.after(2, func() { a.known = true })
}

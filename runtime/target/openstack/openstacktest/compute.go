package openstacktest

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// Server is a server of Nova.
type Server struct {
	ID, Name, Status, Task string
	Metadata               map[string]string
	Created                time.Time
	UserData, Port, IP     string
	Flavor, Image          string // a name and an id
	Network                string
	Groups                 []string // ids
	Console                string   // the output of a server without a guest
	Fault                  string
	Hidden                 bool // its part of the cloud does not answer
	attached               map[string]bool
	guest                  cloudtest.Guest
	admitted               []cloudtest.Rule
}

// newServer is the body of a creation request (API of Nova, "Create server"), as far as the handler needs it.
type newServer struct {
	Server struct {
		Name     string            `json:"name"`
		Image    *string           `json:"imageRef"`
		Flavor   string            `json:"flavorRef"`
		KeyPair  string            `json:"key_name"`
		Metadata map[string]string `json:"metadata"`
		UserData string            `json:"user_data"`
		Networks any               `json:"networks"`
		Groups   []domain          `json:"security_groups"`
		Disks    []struct {
			Source      string `json:"source_type"`
			ID          string `json:"uuid"`
			Index       int    `json:"boot_index"`
			Delete      bool   `json:"delete_on_termination"`
			Destination string `json:"destination_type"`
			Size        int    `json:"volume_size"`
		} `json:"block_device_mapping_v2"`
	} `json:"server"`
	Hints struct {
		Group string `json:"group"`
	} `json:"os:scheduler_hints"`
}

// imageAndDisk returns the id of the image, and the size of the disk for it.
func (n newServer) imageAndDisk() (id string, gb int) {
	s := n.Server
	if s.Image != nil && *s.Image != "" {
		return *s.Image, flavorByID(s.Flavor).Disk
	}
	if len(s.Disks) == 1 && s.Disks[0].Source == "image" && s.Disks[0].Destination == "volume" && s.Disks[0].Size > 0 {
		return s.Disks[0].ID, s.Disks[0].Size
	}

	return "", 0
}

// validationError returns the message with which Nova would refuse the request, or "" if it is valid.
func (n newServer) validationError() string {
	s := n.Server
	if flavorByID(s.Flavor) == nil {
		return "Flavor " + s.Flavor + " could not be found."
	}

	image, gb := n.imageAndDisk()
	data, err := base64.StdEncoding.DecodeString(s.UserData)
	switch {
	case s.Name == "" || len(s.Name) > 255:
		return "Invalid input for field/attribute name."
	case imageByID(image) == nil:
		return "Can not find requested image"
	case gb > 0 && gb < imageByID(image)["min_disk"].(int):
		return "Flavor's disk is smaller than the minimum size specified in image metadata."
	case s.KeyPair != "" && s.KeyPair != KeyPair:
		return "Invalid key_name provided."
	case err != nil || len(s.UserData) > 65535 || len(data) == 0:
		return "Invalid input for field/attribute user_data."
	case n.Hints.Group != "" && n.Hints.Group != groupID:
		return "ServerGroup policy is not supported."
	}

	for key, value := range s.Metadata {
		if len(key) > 255 || utf8.RuneCountInString(value) > 255 {
			return "Invalid input for field/attribute metadata."
		}
	}

	return ""
}

const (
	novaPath         = "/compute/v2.1/"
	novaPolicyPrefix = "os_compute_api:"
)

// serveCompute registers the handlers of Nova for servers, volume attachments, key pairs, server groups and limits.
func (c *Cloud) serveCompute() {
	const at = novaPath
	c.handle("GET "+at+"servers/detail", novaPolicyPrefix+"servers:detail", c.listServers, "marker")
	c.handle("POST "+at+"servers", novaPolicyPrefix+"servers:create", c.createServer)

	c.handle("GET "+at+"servers/{id}", novaPolicyPrefix+"servers:show", func(r *http.Request) (int, any) {
		if s := c.servers[r.PathValue("id")]; s != nil {
			return http.StatusOK, map[string]any{"server": c.renderServer(s)}
		}
		return notFound("Instance " + r.PathValue("id"))
	})

	c.handle("DELETE "+at+"servers/{id}", novaPolicyPrefix+"servers:delete", func(r *http.Request) (int, any) {
		s := c.servers[r.PathValue("id")]
		if s == nil {
			return notFound("Instance " + r.PathValue("id"))
		}

		c.beginDelete(s)
		return http.StatusNoContent, nil
	})

	c.handle("POST "+at+"servers/{id}/metadata", novaPolicyPrefix+
		"server-metadata:create", func(r *http.Request) (int, any) {
		// The new metadata are merged with the existing metadata.
		s := c.servers[r.PathValue("id")]
		var in struct{ Metadata map[string]string }
		if err := json.NewDecoder(r.Body).Decode(&in); s == nil || err != nil {
			return notFound("Instance " + r.PathValue("id"))
		}

		s.Metadata = maps.Clone(s.Metadata)
		maps.Copy(s.Metadata, in.Metadata)
		return http.StatusOK, map[string]any{"metadata": s.Metadata}
	})

	c.handle("POST "+at+"servers/{id}/action", "", c.handleAction)
	c.handle("POST "+at+"servers/{id}/os-volume_attachments",
		novaPolicyPrefix+"os-volumes-attachments:create", c.attachVolume)

	c.handle("GET "+at+"os-keypairs/{name}", novaPolicyPrefix+"os-keypairs:show", func(r *http.Request) (int, any) {
		if r.PathValue("name") != KeyPair {
			return notFound("Keypair " + r.PathValue("name"))
		}
		return http.StatusOK, map[string]any{"keypair": map[string]any{"name": KeyPair}}
	})

	c.handle("GET "+at+"os-server-groups", novaPolicyPrefix+"os-server-groups:index", func(*http.Request) (int, any) {
		return http.StatusOK, map[string]any{
			"server_groups": []any{map[string]any{"id": groupID, "name": Group, "policy": "anti-affinity"}},
		}
	})

	c.handle("GET "+at+"limits", novaPolicyPrefix+"limits", func(*http.Request) (int, any) {
		n := len(c.servers)
		return http.StatusOK, map[string]any{"limits": map[string]any{"rate": []any{}, "absolute": map[string]any{
			"maxTotalInstances":  c.quota,
			"totalInstancesUsed": n,
			"maxTotalCores":      2 * c.quota,
			"totalCoresUsed":     2 * n,
			"maxTotalRAMSize":    -1,
			"totalRAMUsed":       4096 * n,
		}}}
	})
}

// listServers returns the servers in pages of three.
func (c *Cloud) listServers(r *http.Request) (int, any) {
	const limit = 3
	page := []any{}
	marker := r.URL.Query().Get("marker")
	var next []any
	for _, s := range sortedValues(c.servers) {
		if s.ID <= marker || s.Status == "SOFT_DELETED" {
			continue
		}

		if len(page) == limit {
			next = []any{map[string]any{"rel": "next", "href": c.server.URL + r.URL.Path + "?marker=" + marker}}
			break
		}

		page = append(page, c.renderServer(s))
		marker = s.ID
	}

	return http.StatusOK, map[string]any{"servers": page, "servers_links": next}
}

// renderServer returns a server as Nova shows it in JSON, after it has updated the power state of s. A hidden server
// has only a few fields, and the status UNKNOWN.
func (c *Cloud) renderServer(s *Server) map[string]any {
	created := s.Created.UTC().Format("2006-01-02T15:04:05Z")

	if s.Hidden {
		return map[string]any{"id": s.ID, "status": "UNKNOWN", "created": created, "tenant_id": ProjectID}
	}

	s.syncPowerState()

	addresses := []any{}
	groups := []any{}
	if s.Status != "BUILD" {
		for _, id := range s.Groups {
			if g := c.groups[id]; g != nil {
				groups = append(groups, map[string]any{"name": g.Name})
			}
		}
		addresses = append(addresses, map[string]any{"addr": s.IP, "version": 4, "OS-EXT-IPS:type": "fixed"})
	}

	for _, a := range sortedValues(c.floating) {
		if a.Port == s.Port && a.knownToNova {
			addresses = append(addresses, map[string]any{"addr": a.IP, "version": 4, "OS-EXT-IPS:type": "floating"})
		}
	}

	shown := map[string]any{
		"id":                    s.ID,
		"name":                  s.Name,
		"status":                s.Status,
		"created":               created,
		"metadata":              s.Metadata,
		"addresses":             map[string]any{"private": addresses},
		"accessIPv4":            "",
		"OS-EXT-STS:task_state": nil,
		"key_name":              KeyPair,
		"image":                 map[string]any{"id": s.Image},
		"flavor":                map[string]any{"original_name": s.Flavor, "vcpus": 2},
		"security_groups":       groups,
	}

	if s.Task != "" {
		shown["OS-EXT-STS:task_state"] = s.Task
	}
	if s.Fault != "" {
		shown["fault"] = map[string]any{"code": 500, "created": created, "message": s.Fault}
	}

	return shown
}

// createServer handles a request to create a server, which begins in the status BUILD. It refuses an invalid request
// and a request that exceeds the quota. After a call of Repeat, it creates the server twice.
func (c *Cloud) createServer(r *http.Request) (int, any) {
	var n newServer
	if !c.decodeBody(r, &n) {
		return badRequest("Invalid input")
	}

	if problem := n.validationError(); problem != "" {
		return badRequest("%s", problem)
	}

	image, gb := n.imageAndDisk()
	if gb == 0 {
		text := "Only volume-backed servers are allowed for flavors with zero disk."
		return 0, &Refusal{Status: http.StatusForbidden, Kind: "forbidden", Text: text}
	}

	if len(n.Server.Disks) > 0 {
		c.rights[novaPolicyPrefix+"servers:create:attach_volume"] = true
		c.rights["volume:create_from_image"] = true
	}

	if len(c.servers) >= c.quota {
		text := fmt.Sprintf("Quota exceeded for instances: Requested 1, but already used %d of %d instances",
			len(c.servers), c.quota)
		return 0, &Refusal{Status: http.StatusForbidden, Kind: "forbidden", Text: text}
	}

	data, _ := base64.StdEncoding.DecodeString(n.Server.UserData) // it was checked
	if c.Hypervisor == nil && cloudtest.IsDialed(data) {
		return badRequest("%s", cloudtest.NoHypervisor)
	}

	s := &Server{
		ID:       newID(),
		Name:     n.Server.Name,
		Status:   "BUILD",
		Task:     "spawning",
		Metadata: n.Server.Metadata,
		Created:  time.Now(),
		UserData: string(data),
		Port:     newID(),
		IP:       fmt.Sprintf("10.0.%d.%d", c.clock/250%250, c.clock%250+2),
		attached: map[string]bool{},
		Flavor:   flavorByID(n.Server.Flavor).Name,
		Image:    image,
	}

	if _, no := c.connectServer(s, n); no != nil {
		return 0, no
	}

	c.startBuild(s)

	if c.repeatCreation {
		other := *s
		other.ID = newID()
		other.Port = newID()
		other.attached = map[string]bool{}
		c.repeatCreation = false
		c.startBuild(&other)
	}

	return http.StatusAccepted, map[string]any{"server": map[string]any{"id": s.ID, "adminPass": "zPnp2GseTqG4"}}
}

// connectServer gives a server its network and its groups, or returns a refusal (nova/network/neutron.py,
// validate_networks).
func (c *Cloud) connectServer(s *Server, n newServer) (int, any) {
	c.rights[novaPolicyPrefix+"servers:create:attach_network"] = true

	usable := slices.DeleteFunc(sortedValues(c.networks), func(o *Net) bool {
		wanted := fmt.Sprint(n.Server.Networks)
		return (o.External && !o.Shared) || (wanted != "auto" && wanted != "[map[uuid:"+o.ID+"]]")
	})

	switch {
	case len(usable) == 0:
		return badRequest("Network %v could not be found.", n.Server.Networks)
	case len(usable) > 1:
		text := "Multiple possible networks found, use a Network ID to be more specific."
		return 0, &Refusal{Status: http.StatusConflict, Kind: "conflictingRequest", Text: text}
	case usable[0].subnet == "":
		return badRequest("Network %s requires a subnet in order to boot instances on.", usable[0].ID)
	}

	s.Network = usable[0].ID

	for _, wanted := range n.Server.Groups {
		g := c.groupNamed(wanted.Name)
		if g == nil {
			return badRequest("Security group %s not found.", wanted.Name)
		}
		s.Groups = append(s.Groups, g.ID)
	}

	return 0, nil
}

// startBuild registers a new server, and boots its guest or schedules its activation.
func (c *Cloud) startBuild(s *Server) {
	c.servers[s.ID] = s

	if c.Hypervisor != nil {
		c.bootGuest(s)
		return
	}

	c.afterRequests(3, func() {
		if s.Task == "spawning" {
			c.finishBuild(s)
		}
	})
}

// finishBuild completes the build of a server. That fails if its network or a group has been deleted meanwhile.
func (c *Cloud) finishBuild(s *Server) {
	s.Status = "ACTIVE"
	s.Task = ""
	if c.networks[s.Network] == nil ||
		slices.ContainsFunc(s.Groups, func(id string) bool { return c.groups[id] == nil }) {
		s.Status = "ERROR"
		s.Fault = "Failed to allocate the network(s), not rescheduling."
	}
}

// beginDelete deletes a server after a while, with what belongs to it. At the last moment the server is still listed,
// but has no task (nova/compute/manager.py, _delete_instance).
func (c *Cloud) beginDelete(s *Server) {
	s.Task = "deleting"
	c.afterRequests(2, func() {
		s.Status = "DELETED"
		s.Task = ""
	})

	c.afterRequests(3, func() {
		delete(c.servers, s.ID)
		c.removeGuest(s)

		for _, a := range c.floating {
			if a.Port == s.Port {
				a.Port = ""
				a.knownToNova = false
			}
		}

		for id, deleted := range s.attached {
			c.rights["volume:attachment_delete"] = true
			c.volumes[id].Status = "available"
			c.volumes[id].Server = ""
			if deleted {
				delete(c.volumes, id)
			}
		}
	})
}

// handleAction executes an action on a server. Each action requires the server to be in a certain state.
func (c *Cloud) handleAction(r *http.Request) (int, any) {
	s := c.servers[r.PathValue("id")]
	action := map[string]any{}
	if s == nil {
		return notFound("Instance " + r.PathValue("id"))
	}

	from := map[string][]string{
		"os-start":    {"SHUTOFF"},
		"unpause":     {"PAUSED"},
		"resume":      {"SUSPENDED"},
		"unshelve":    {"SHELVED", "SHELVED_OFFLOADED"},
		"forceDelete": {"SOFT_DELETED"},
	}

	if !c.decodeBody(r, &action) || len(action) != 1 {
		return badRequest("There is no such action")
	}

	policies := map[string]string{
		"os-start": "servers:start", "unpause": "os-pause-server:unpause", "resume": "os-suspend-server:resume",
		"unshelve": "os-shelve:unshelve", "forceDelete": "os-deferred-delete:force",
		"os-getConsoleOutput": "os-console-output",
	}

	for name := range action {
		c.rights[novaPolicyPrefix+policies[name]] = true

		if name == "os-getConsoleOutput" {
			return s.consoleOutput(action[name])
		}

		if !slices.Contains(from[name], s.Status) || s.Task != "" {
			text := fmt.Sprintf("Cannot '%s' instance %s while it is in vm_state %s", name, s.ID, s.Status)
			return 0, &Refusal{Status: http.StatusConflict, Kind: "conflictingRequest", Text: text}
		}

		if name == "forceDelete" {
			c.beginDelete(s)
			return http.StatusAccepted, nil
		}
	}

	s.Task = "powering-on"

	if s.guest != nil && !s.guest.Running() {
		c.reportGuestError(s.guest.Start(false))
	}

	c.afterRequests(2, func() {
		s.Status = "ACTIVE"
		s.Task = ""
	})

	return http.StatusAccepted, nil
}

// consoleOutput returns the last lines that a server has printed.
func (s *Server) consoleOutput(options any) (int, any) {
	if s.Status == "BUILD" {
		return 0, &Refusal{Status: http.StatusConflict, Kind: "conflictingRequest", Text: "Instance is not ready"}
	}

	text := s.Console
	if s.guest != nil {
		text = s.guest.Console()
	}

	lines := strings.Split(text, "\n")
	given, _ := options.(map[string]any)
	if length, limited := given["length"].(float64); limited {
		lines = lines[max(0, len(lines)-int(length)):]
	}

	return http.StatusOK, map[string]any{"output": strings.Join(lines, "\n")}
}

// attachVolume handles a request to attach an available volume to a server. The volume is in use two requests later.
func (c *Cloud) attachVolume(r *http.Request) (int, any) {
	var n struct {
		Attachment struct {
			Volume string `json:"volumeId"`
			Device string `json:"device"`
			Delete bool   `json:"delete_on_termination"`
		} `json:"volumeAttachment"`
	}

	s := c.servers[r.PathValue("id")]
	if !c.decodeBody(r, &n) || s == nil {
		return notFound("Instance " + r.PathValue("id"))
	}

	for _, right := range []string{"get", "attachment_create", "attachment_update", "attachment_complete"} {
		c.rights["volume:"+right] = true // Nova asks Cinder with the token of the user
	}

	v := c.volumes[n.Attachment.Volume]
	if v == nil {
		return notFound("Volume " + n.Attachment.Volume)
	}

	if v.Status != "available" {
		return badRequest("Invalid volume: volume %s status must be available, but the current status is %s",
			v.ID, v.Status)
	}

	v.Status = "attaching"
	c.afterRequests(2, func() {
		v.Status = "in-use"
		v.Server = s.ID
		s.attached[v.ID] = n.Attachment.Delete
	})

	return http.StatusOK, map[string]any{
		"volumeAttachment": map[string]any{
			"id":       v.ID,
			"volumeId": v.ID,
			"serverId": s.ID,
			"device":   n.Attachment.Device,
		},
	}
}

// Repeat makes the next creation happen twice, as when the request of another process arrives at the same time.
func (c *Cloud) Repeat() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.repeatCreation = true
}

// Change changes a server, as its user or the cloud would.
func (c *Cloud) Change(id string, do func(*Server)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do(c.servers[id])
}

// Detach detaches the volumes of a server, as its user would.
func (c *Cloud) Detach(id string) {
	c.Change(id, func(s *Server) {
		for volume := range s.attached {
			c.volumes[volume].Status = "available"
			c.volumes[volume].Server = ""
		}
		clear(s.attached)
	})
}

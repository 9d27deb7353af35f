package openstacktest

import (
	"encoding/json"
	"net/http"
	"strings"
	"time"
)

// volume is a volume of Cinder.
type volume struct {
	ID, Name, Status, Server string
	Metadata                 map[string]string
	Size                     int
	created                  time.Time
}

// render returns the volume as Cinder shows it in JSON.
func (v *volume) render() map[string]any {
	attachments := []any{}
	if v.Server != "" {
		attachments = append(attachments, map[string]any{
			"server_id": v.Server,
			"volume_id": v.ID,
			"device":    "/dev/vdb",
		})
	}

	return map[string]any{
		"id":          v.ID,
		"name":        v.Name,
		"status":      v.Status,
		"size":        v.Size,
		"metadata":    v.Metadata,
		"attachments": attachments,
		"created_at":  v.created.UTC().Format("2006-01-02T15:04:05.000000"),
	}
}

// serveStorage registers the handlers of Cinder for volumes, volume types and limits, and the handler that creates
// object storage containers.
func (c *Cloud) serveStorage() {
	const at = "/volume/v3/" + ProjectID + "/"
	c.handle("GET "+at+"volumes/detail", "volume:get_all", func(r *http.Request) (int, any) {
		all := []any{}
		with := map[string]string{}
		if text := r.URL.Query().Get("metadata"); text != "" { // it is written as in Python
			if err := json.Unmarshal([]byte(strings.ReplaceAll(text, "'", `"`)), &with); err != nil {
				return badRequest("Invalid filter: %v", err)
			}
		}

		for _, v := range sortedValues(c.volumes) {
			fits := !r.URL.Query().Has("name") || v.Name == r.URL.Query().Get("name")
			for key, value := range with {
				fits = fits && v.Metadata[key] == value
			}

			if fits || c.unfiltered {
				all = append(all, v.render())
			}
		}

		return http.StatusOK, map[string]any{"volumes": all}
	}, "name", "metadata")

	c.handle("POST "+at+"volumes", "volume:create", c.createVolume)

	c.handle("DELETE "+at+"volumes/{id}", "volume:get volume:delete", func(r *http.Request) (int, any) {
		v := c.volumes[r.PathValue("id")]
		if v == nil {
			return notFound("Volume " + r.PathValue("id"))
		}
		if v.Status != "available" && v.Status != "error" {
			return badRequest("Invalid volume: Volume status must be available or error")
		}

		v.Status = "deleting"
		c.afterRequests(8, func() { delete(c.volumes, v.ID) })
		return http.StatusAccepted, nil
	})

	c.handle("GET "+at+"limits", "limits_extension:used_limits", func(*http.Request) (int, any) {
		return http.StatusOK, map[string]any{"limits": map[string]any{"rate": []any{}, "absolute": map[string]any{
			"maxTotalVolumes":         c.quota,
			"totalVolumesUsed":        len(c.volumes),
			"maxTotalVolumeGigabytes": 1000,
			"totalGigabytesUsed":      5 * len(c.volumes),
		}}}
	})

	c.handle("GET "+at+"types", "volume_extension:type_get_all", func(*http.Request) (int, any) {
		return http.StatusOK, map[string]any{"volume_types": []any{map[string]any{"id": newID(), "name": "ssd"}}}
	}, "is_public")

	c.handle("PUT /object/v1/AUTH_"+ProjectID+"/{name}", "", func(r *http.Request) (int, any) {
		c.containers[r.PathValue("name")] = true
		return http.StatusCreated, nil
	})
}

// createVolume handles a request to create a volume, which is available two requests later. It refuses an invalid size,
// an unknown type, and a request that exceeds the quota.
func (c *Cloud) createVolume(r *http.Request) (int, any) {
	var n struct {
		Volume struct {
			Name     string            `json:"name"`
			Size     int               `json:"size"`
			Type     string            `json:"volume_type"`
			Metadata map[string]string `json:"metadata"`
		} `json:"volume"`
	}
	if !c.decodeBody(r, &n) || n.Volume.Size < 1 {
		return badRequest("Invalid input for field/attribute size.")
	}

	if n.Volume.Type != "" && n.Volume.Type != "ssd" {
		return notFound("Volume type with name " + n.Volume.Type)
	}

	if len(c.volumes) >= c.quota {
		text := "VolumeLimitExceeded: Maximum number of volumes allowed exceeded for quota 'volumes'."
		return 0, &Refusal{
			Status: http.StatusRequestEntityTooLarge,
			Kind:   "overLimit",
			Text:   text,
			Header: map[string]string{"Retry-After": "0"},
		}
	}

	v := &volume{
		ID:       newID(),
		Name:     n.Volume.Name,
		Status:   "creating",
		Metadata: n.Volume.Metadata,
		Size:     n.Volume.Size,
		created:  time.Now(),
	}

	c.volumes[v.ID] = v
	c.afterRequests(2, func() { v.Status = "available" })
	return http.StatusAccepted, map[string]any{"volume": v.render()}
}

package openstacktest

import (
	"maps"
	"net/http"
	"slices"
)

// Flavors and images that each cloud has besides Flavor and Image.
const (
	FlavorID       = "1"
	Diskless       = "diskless"
	UnlistedFlavor = "9" // an id
	ImageID        = "22222222-0000-4000-8000-000000000001"
	HiddenImage    = "22222222-0000-4000-8000-000000000002"
	CommunityImage = "22222222-0000-4000-8000-000000000003"
	ArmImage       = "22222222-0000-4000-8000-000000000004"
	LargeImage     = "22222222-0000-4000-8000-000000000005" // it needs 40 GB
)

type flavor struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Cores int    `json:"vcpus"`
	RAM   int    `json:"ram"`
	Disk  int    `json:"disk"`
}

var flavors = []flavor{
	{"2", "large", 8, 16384, 80},
	{FlavorID, Flavor, 2, 4096, 20},
	{"3", "tiny", 1, 512, 1},
	{"4", Diskless, 2, 4096, 0},
	{"5", "small.arm64", 4, 4096, 20},
	{UnlistedFlavor, "reserved", 2, 4096, 20},
}

func flavorByID(id string) *flavor {
	if at := slices.IndexFunc(flavors, func(f flavor) bool { return f.ID == id }); at >= 0 {
		return &flavors[at]
	}
	return nil
}

func newImage(id, name, day string, more map[string]any) map[string]any {
	all := map[string]any{
		"id": id, "name": name, "created_at": day + "T00:00:00Z", "status": "active", "visibility": "public",
		"os_hidden": false, "owner": operatorID, "min_disk": 2,
	}
	maps.Copy(all, more)
	return all
}

// images is sorted with the latest first, like the lists of Glance.
var images = []map[string]any{
	newImage(CommunityImage, "debian-12-fast", "2026-09-01", map[string]any{"visibility": "community"}),
	newImage("22222222-0000-4000-8000-000000000006", "Debian 12", "2026-08-01", map[string]any{"visibility": "shared"}),
	newImage("22222222-0000-4000-8000-000000000007", "Debian 14", "2026-07-01", nil),
	newImage(LargeImage, "Debian 12 with Docker", "2026-06-01", map[string]any{"min_disk": 40}),
	newImage(ArmImage, "Debian 12 generic", "2026-05-01", map[string]any{"architecture": "aarch64"}),
	newImage(ImageID, Image, "2026-04-01", nil),
	newImage("22222222-0000-4000-8000-000000000008", "debian-12-20250101", "2025-01-01", nil),
	newImage(HiddenImage, "Debian-12-old", "2024-01-01", map[string]any{"os_hidden": true}),
}

func imageByID(id string) map[string]any {
	if at := slices.IndexFunc(images, func(i map[string]any) bool { return i["id"] == id }); at >= 0 {
		return images[at]
	}
	return nil
}

// serveCatalog registers the handlers for flavors and images. The lists omit the last flavor, hidden images and
// community images, which can only be read by ID.
func (c *Cloud) serveCatalog() {
	c.handle("GET "+novaPath+"flavors/detail", "", func(*http.Request) (int, any) { // reading flavors has no policy
		return http.StatusOK, map[string]any{"flavors": flavors[:len(flavors)-1]}
	})

	c.handle("GET "+novaPath+"flavors/{id}", "", func(r *http.Request) (int, any) {
		if f := flavorByID(r.PathValue("id")); f != nil {
			return http.StatusOK, map[string]any{"flavor": f}
		}
		return notFound("Flavor " + r.PathValue("id"))
	})

	c.handle("GET /image/{$}", "", func(*http.Request) (int, any) {
		current := map[string]any{"id": "v2.9", "status": "CURRENT"}
		return http.StatusMultipleChoices, map[string]any{"versions": []any{current}}
	})

	c.handle("GET /image/v2/images", "get_images get_image", func(*http.Request) (int, any) {
		return http.StatusOK, map[string]any{
			"images": slices.DeleteFunc(slices.Clone(images), func(i map[string]any) bool {
				return i["os_hidden"] == true || i["visibility"] == "community"
			}),
		}
	}, "status", "limit")

	c.handle("GET /image/v2/images/{id}", "get_image", func(r *http.Request) (int, any) {
		if i := imageByID(r.PathValue("id")); i != nil {
			return http.StatusOK, i
		}
		return 0, &Refusal{Status: http.StatusNotFound, Text: "No image found with this ID"}
	})
}

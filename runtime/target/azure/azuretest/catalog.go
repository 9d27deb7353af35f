package azuretest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
)

func locations() []string { return []string{"eastus", "northeurope", "westeurope"} }

// size is a size of virtual machines.
type size struct {
	name, family, architecture, generations string
	cores, disks                            int
	gib, price                              float64
	premium, restricted                     bool
}

// familyWithoutQuota is a family of sizes whose quota is zero in a new subscription.
const familyWithoutQuota = "standardBasv2Family"

func sizes() []size {
	const b = "standardBSFamily"
	return []size{
		{"Standard_A2_v2", "standardAv2Family", "x64", "V1", 2, 4, 4, 0.087, false, false},
		{"Standard_B1ms", b, "x64", "V1,V2", 1, 2, 2, 0.024, true, true},
		{"Standard_B1s", b, "x64", "V1,V2", 1, 2, 1, 0.012, true, false},
		{"Standard_B2als_v2", familyWithoutQuota, "x64", "V1,V2", 2, 4, 4, 0.0432, true, false},
		{"Standard_B2pls_v2", "standardBpsv2Family", "Arm64", "V2", 2, 4, 4, 0.0384, true, false},
		{"Standard_B2s", b, "x64", "V1,V2", 2, 4, 4, 0.048, true, false},
		{"Standard_B4ms", b, "x64", "V1,V2", 4, 8, 16, 0.192, true, false},
		{"Standard_D2s_v6", "StandardDsv6Family", "x64", "V2", 2, 8, 8, 0.121, true, false},
	}
}

func findSize(name string) (size, bool) {
	for _, s := range sizes() {
		if strings.EqualFold(s.name, name) {
			return s, true
		}
	}
	return size{}, false
}

// image is an image of the marketplace or of the user.
type image struct {
	architecture, generation string
	gb                       int
	needsPurchase            bool // it has to be bought
}

// marketplaceImages returns the images of the marketplace, by publisher:offer:sku in lower case.
func marketplaceImages() map[string]image {
	return map[string]image{
		"debian:debian-12:12":       {"x64", "V1", 30, false},
		"debian:debian-13:13":       {"x64", "V1", 30, false},
		"debian:debian-12:12-gen2":  {"x64", "V2", 30, false},
		"debian:debian-13:13-gen2":  {"x64", "V2", 30, false},
		"debian:debian-12:12-arm64": {"Arm64", "V2", 30, false},
		"debian:debian-13:13-arm64": {"Arm64", "V2", 30, false},
		"redhat:rhel:9-lvm-gen2":    {"x64", "V2", 64, false},
		"vendor:appliance:paid":     {"x64", "V2", 30, true},
	}
}

// imageVersions returns the versions that each image has. The service sorts them as strings, so the latest is not the
// last.
func imageVersions() []string { return []string{"0.20251112.2294", "0.20260101.10", "0.20260101.9"} }

func (c *Cloud) imageOf(reference object, region string) (image, bool) {
	if id := field[string](reference, "id"); id != "" {
		r := c.get(id)
		if r == nil || locationOf(r.body) != region {
			return image{}, false
		}
		gb := field[float64](r.body, "properties.storageProfile.osDisk.diskSizeGB")
		return image{"x64", field[string](r.body, "properties.hyperVGeneration"), int(gb), false}, true
	}

	name := fmt.Sprint(reference["publisher"], ":", reference["offer"], ":", reference["sku"])
	i, known := marketplaceImages()[strings.ToLower(name)]
	return i, known && slices.Contains(append(imageVersions(), "latest"), field[string](reference, "version"))
}

// serveCatalog answers requests about the subscription itself: locations, groups, providers, sizes, quotas and images.
// path is the part after the subscription id.
func (c *Cloud) serveCatalog(r *http.Request, path []string) (any, *refusal) {
	list := []any{}
	switch n := len(path); {
	case n == 1 && path[0] == "locations":
		list = append(list,
			object{"name": "europe", "displayName": "Europe", "metadata": object{"regionType": "Logical"}})
		for _, name := range locations() {
			about := object{"regionType": "Physical", "regionCategory": "Recommended"}
			list = append(list, object{"name": name, "displayName": strings.ToUpper(name), "metadata": about})
		}
		return object{"value": list}, nil

	case n == 1:
		for _, group := range c.resourcesOfKind(Group) {
			list = append(list, c.render(group, false))
		}
		return list, nil

	case n == 2 && path[1] == c.Unregistered:
		return object{"namespace": path[1], "registrationState": "NotRegistered"}, nil

	case n == 2:
		return object{"namespace": path[1], "registrationState": "Registered"}, nil

	case n == 3:
		return listSKUs(r.URL.Query().Get("$filter")), nil

	case !slices.Contains(locations(), strings.ToLower(path[3])):
		return nil, refuse(http.StatusBadRequest, "NoRegisteredProviderFound", "There is no location %q.", path[3])

	case n == 5:
		return c.listUsages(path[1], strings.ToLower(path[3])), nil
	}

	return serveMarketplace(path[3], path[5]+":"+path[9]+":"+path[11], r.URL.Path, path[13:])
}

// listSKUs returns the sizes in the location that filter names.
func listSKUs(filter string) []any {
	list := []any{}

	if !slices.Contains(locations(), strings.ToLower(strings.Trim(strings.TrimPrefix(filter, "location eq "), "'"))) {
		return list
	}

	for _, s := range sizes() {
		var capabilities, restrictions []any
		for name, value := range (object{
			"vCPUs": s.cores, "MemoryGB": s.gib, "MaxDataDiskCount": s.disks, "CpuArchitectureType": s.architecture,
			"HyperVGenerations": s.generations, "PremiumIO": map[bool]string{true: "True", false: "False"}[s.premium],
		}) {
			capabilities = append(capabilities, object{"name": name, "value": fmt.Sprint(value)})
		}

		if s.restricted {
			restrictions = []any{object{"type": "Location", "reasonCode": "NotAvailableForSubscription"}}
		}

		list = append(list, object{
			"resourceType": "virtualMachines", "name": s.name, "family": s.family,
			"capabilities": capabilities, "restrictions": restrictions,
		})
	}

	return append(list, object{"resourceType": "disks", "name": "Premium_LRS"})
}

// listUsages returns the quotas of a service in a location, with their current use.
func (c *Cloud) listUsages(namespace, region string) []any {
	one := func(value, name string, limit, used int) any {
		return object{"name": object{"value": value, "localizedValue": name}, "limit": limit, "currentValue": used}
	}
	here := func(kind string) []*resource {
		return slices.DeleteFunc(c.resourcesOfKind(kind), func(r *resource) bool {
			return locationOf(r.body) != region
		})
	}

	if namespace == "Microsoft.Network" {
		return []any{one("IPv4StandardSkuPublicIpAddresses", "Public IPv4 Addresses - Standard", 20,
			len(here(Address)))}
	}

	cores := map[string]int{}
	for _, vm := range here(Machine) {
		s, _ := findSize(field[string](vm.body, "properties.hardwareProfile.vmSize"))
		cores[s.family] += s.cores
		cores[""] += s.cores
	}

	return []any{
		one("availabilitySets", "Availability Sets", 2500, 0),
		one("cores", "Total Regional vCPUs", c.Cores, cores[""]),
		one("virtualMachines", "Virtual Machines", 25000, len(here(Machine))),
		one("standardBSFamily", "Standard BS Family vCPUs", 10, cores["standardBSFamily"]),
		one(familyWithoutQuota, "Standard Basv2 Family vCPUs", 0, cores[familyWithoutQuota]),
	}
}

// serveMarketplace returns the versions of an image, or one of them.
func serveMarketplace(region, name, path string, version []string) (any, *refusal) {
	i, known := marketplaceImages()[strings.ToLower(name)]
	if !known || (len(version) > 0 && !slices.Contains(imageVersions(), version[0])) {
		return nil, refuse(http.StatusNotFound, "NotFound", "Artifact: VMImage was not found.")
	}

	if len(version) == 0 {
		var list []object // this list is not paginated
		for _, v := range imageVersions() {
			list = append(list, object{"name": v, "location": region, "id": path + "/" + v})
		}
		return list, nil
	}

	p := object{
		"architecture": i.architecture, "hyperVGeneration": i.generation,
		"osDiskImage": object{"operatingSystem": "Linux", "sizeInGb": i.gb},
	}

	if i.gb == 30 { // the service leaves the size out for some images
		delete(field[object](p, "osDiskImage"), "sizeInGb")
	}
	if i.needsPurchase {
		p["plan"] = object{"name": "paid"}
	}

	return object{"name": version[0], "location": region, "properties": p}, nil
}

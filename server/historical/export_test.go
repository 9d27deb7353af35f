package historical

import "github.com/roboconf/workbench/runtime/api"

// Roles returns the role of each route.
func Roles() map[string]api.Role {
	roles := map[string]api.Role{}
	for _, r := range allRoutes() {
		roles[r.request] = r.role
	}
	return roles
}

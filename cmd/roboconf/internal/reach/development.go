package reach

import "github.com/roboconf/workbench/runtime/build"

// InDevelopment returns the components that run in development mode in a lab of this computer.
func (d Deployed) InDevelopment() []string { return build.ReadDevelopment(buildLockPath(d.Source)) }

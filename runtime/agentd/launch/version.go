package launch

import "runtime/debug"

// Version returns the version of this program. That is linked if the linker has set it. Otherwise it is the version
// that the go command has recorded, such as the version of the module after "go install".
func Version(linked string) string {
	if linked != "" {
		return linked
	}
	info, ok := debug.ReadBuildInfo()
	return versionFromBuildInfo(info, ok)
}

func versionFromBuildInfo(info *debug.BuildInfo, ok bool) string {
	if ok && info.Main.Version != "" && info.Main.Version != "(devel)" {
		return info.Main.Version
	}
	return "unversioned"
}

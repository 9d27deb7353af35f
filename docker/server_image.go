package docker

import "github.com/roboconf/workbench/model/debian"

// ServerRelease is the release of Debian on which ServerImage is based.
const ServerRelease = debian.Trixie

// ServerPackages returns the packages that ServerImage adds to its release.
func ServerPackages() []string { return []string{"ca-certificates", "openssh-client", "restic"} }

// ServerImage returns the image with the programs that one server needs besides its machines: its proxy and its
// backups.
func ServerImage() Image {
	return BaseOf(ServerRelease).With(ServerPackages())
}

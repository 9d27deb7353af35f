package build

import (
	"fmt"
	"path"
	"regexp"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/runtime/build/mirrors"
)

// goTagPattern matches the version in a tag of the golang image. The groups are the minor release, and the patch or
// pre-release suffix if there is one.
var goTagPattern = regexp.MustCompile(`^1\.(\d+)(\.\d+|(?:rc|beta)\d+)?(?:-|$)`)

// firstToolchainMinor is the first minor release of Go whose complete toolchain is available as a module ("Go
// Toolchains").
const firstToolchainMinor = 21

// fallbackFor describes the image that replaces a base. Its script adds what a Dockerfile expects from the official
// image.
func fallbackFor(b dockerfile.Base) docker.Fallback {
	f := docker.Fallback{Debian: b.Debian, Packages: b.Fallback, Env: []string{"LANG=C.UTF-8"}}
	f.Script = "set -e\n. $FILES/" + mirrors.Script + "\nhas=\n"
	if len(b.Fallback) > 0 {
		f.Script += fmt.Sprintf(versionScript, b.Fallback[0])
	}

	f.Script += languagesScript
	name, _, _ := strings.Cut(b.Image, "@")
	if repository, tag, _ := strings.Cut(path.Base(name), ":"); repository == "golang" {
		release := `1\.[0-9]+\.[0-9]+`
		if found := goTagPattern.FindStringSubmatch(tag); found != nil {
			// A number that is too large matches no release.
			minor, _ := strconv.Atoi(found[1])
			release = `1\.` + found[1] + regexp.QuoteMeta(found[2])
			if minor < firstToolchainMinor || found[2] == "" {
				release = fmt.Sprintf(`1\.%d\.[0-9]+`, max(minor, firstToolchainMinor))
			}
		}

		f.Packages = append([]string{"golang-go"}, f.Packages...)
		f.Script += fmt.Sprintf(goScript, release)
		f.Env = append(f.Env, "GOPATH=/go",
			"PATH=/go/bin:/usr/local/go/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")
	}

	f.Script += finishScript
	return f
}

// versionScript finds the version of a package without the epoch and the suffixes of Debian (deb-version(7)).
const versionScript = `has=" with %[1]s $(dpkg-query -W -f '${Version}' %[1]s | sed -E 's/^[0-9]+://; s/[-+~].*//')"
`

// languagesScript lets pip install for the whole system (PEP 668), and adds Yarn, which the official node image has.
const languagesScript = `rm -f /usr/lib/python3*/EXTERNALLY-MANAGED
if command -v npm >/dev/null && ! command -v yarn >/dev/null; then npm install --global yarn@1 </dev/null; fi
`

// goScript replaces Debian's Go with the newest release that matches a pattern. The go command downloads the release
// and verifies it against the checksum database. A module has no file modes and no nested go.mod files, so the script
// restores them, as Exec in cmd/go/internal/toolchain does.
const goScript = `export GOPATH=/usr/local/download GOFLAGS=-modcacherw GONOSUMDB=none GONOPROXY=none
[ "${GOSUMDB-}" != off ] || unset GOSUMDB
cd "$HOME"
releases=$(go list -m -versions golang.org/toolchain)
release=$(printf '%%s\n' $releases | grep -xE "v0\.0\.1-go%s\.linux-$(go env GOARCH)" | sort -V | tail -n 1)
[ "$release" ] || { echo "the module proxy does not have this version of Go"; exit 1; }
echo "downloading golang.org/toolchain@$release"
go mod download "golang.org/toolchain@$release"
mv "$GOPATH/pkg/mod/golang.org/toolchain@$release" /usr/local/go
rm -rf "$GOPATH"
chmod -R a+rX /usr/local/go
chmod -R a+x /usr/local/go/bin /usr/local/go/pkg/tool
find /usr/local/go -name _go.mod -execdir cp _go.mod go.mod ';'
dpkg --purge --force-depends $(dpkg-query -W -f '${Package}\n' 'golang*') >/dev/null 2>&1
install -d -m 1777 /go /go/bin /go/src
has=" with Go $(/usr/local/go/bin/go env GOVERSION | cut -c 3-)"
`

// finishScript removes temporary files and prints the description of the image.
const finishScript = `rm -rf /var/lib/apt/lists/* /var/log/dpkg.log /tmp/*
. /etc/os-release
echo "${NAME%% *} $VERSION_ID$has"
`

#!/usr/bin/env bash
# dist.sh [OS/ARCH...] builds the files of a release into dist/ (or DIST): archives, packages, lists of contents (SBOM)
# and checksums.
#
# It builds the commit that is checked out, from a clone, so that a release never contains uncommitted changes. The
# same commit and the same version of Go give the same bytes in any directory: all times are those of the commit. The
# version is the one that the go command derives from the tags, as it does for "go install".
set -euo pipefail
umask 022
cd "$(dirname "$0")/.."
out=$(realpath -m "${DIST:-dist}")
[ $# -gt 0 ] || set -- linux/amd64 linux/arm64 linux/arm darwin/amd64 darwin/arm64 windows/amd64

die() { echo "dist.sh: $*" >&2; exit 1; }
# The directory is replaced: it must be that of an earlier build, or empty.
[ -e "$out/SHA256SUMS" ] || [ -z "$(ls -A "$out" 2>/dev/null)" ] || die "$out has other files; name another directory in DIST"
for platform; do
	case $platform in
	windows/*) command -v zip >/dev/null || die "the archive for Windows needs the program zip" ;;
	esac
done

SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
export SOURCE_DATE_EPOCH TZ=UTC LC_ALL=C
unset GOOS GOARCH
# BUILD_FLAGS is for trials: with the flags of make, this shares its build cache.
export GOFLAGS=${BUILD_FLAGS:--trimpath} CGO_ENABLED=0 GOAMD64=v1 GOARM64=v8.0 GOARM=6 # the oldest processors: a Raspberry Pi 1 is ARMv6

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
echo "tools"
# go tool ignores -trimpath, so it would compile the standard library a second time.
go build -modfile=tools/dist/go.mod -buildvcs=false -ldflags '-s -w' -o "$work/tools/" tool
nfpm=$work/tools/nfpm cyclonedx=$work/tools/cyclonedx-gomod

# The go command reads the version only from a separate repository, not from a linked worktree.
git clone -q --no-checkout "$(git rev-parse --path-format=absolute --git-common-dir)" "$work/source"
git -C "$work/source" checkout -q --detach "$(git rev-parse HEAD)"
cd "$work/source"

# programs DIR builds both programs for GOOS and GOARCH.
programs() { go build -buildvcs=true -ldflags '-s -w' -o "$1/" ./cmd/roboconf ./cmd/roboconf-agent; }

# linux_programs DIR adds the programs for containers and hosts that the platform lacks. LINUX_PROGRAMS selects fewer.
linux_programs() {
	local arch program file
	for arch in amd64 arm64; do
		[ "$GOOS/$GOARCH" != "linux/$arch" ] || continue
		for program in ${LINUX_PROGRAMS:-roboconf roboconf-agent}; do
			file=linux-$arch/$program
			GOOS=linux GOARCH=$arch go build -buildvcs=true -ldflags '-s -w' -o "$work/$file" "./cmd/$program"
			install -D "$work/$file" "$1/$file"
		done
	done
}

# agent_manual prints the manual page of the agent: its own help.
agent_manual() {
	printf '.TH ROBOCONF-AGENT 8 "%s" "Roboconf Workbench" "System Administration"\n' "$(date -d "@$SOURCE_DATE_EPOCH" '+%b %Y')"
	printf '.SH NAME\nroboconf-agent \\- Run the recipes of one machine\n.SH DESCRIPTION\n.nf\n'
	"$work/host/roboconf-agent" --help | sed 's/\\/\\e/g; s/-/\\-/g; s/^[.'"'"']/\\\&&/'
}

# licenses PROGRAM... prints the licences of Go and of all modules in the programs, because most of them ask for that.
licenses() {
	local modules module dir files
	modules=$(go version -m "$@" | awk '$1 == "dep" { print $2 }' | sort -u)
	printf '== Go\n\n'
	cat "$(go env GOROOT)/LICENSE"
	# shellcheck disable=SC2086 # one argument for each module
	go list -m -f '{{.Path}}@{{.Version}} {{.Dir}}' $modules | while read -r module dir; do
		files=$(find "$dir" -maxdepth 1 -type f -iregex '.*/\(licen[sc]e\|copying\|notice\)[^/]*' | sort)
		[ -n "$files" ] || die "$module has no licence"
		printf '\n== %s\n\n' "$module"
		xargs -d '\n' cat <<<"$files"
	done
}

echo "manual pages, completions"
programs "$work/host"
version=$(go version -m "$work/host/roboconf" | awk '$1 == "mod" { print $3 }')
[[ $version == v* ]] || die "the go command found no version: $version"
common=$work/common/share
mkdir -p "$common"/{man/man1,man/man8,bash-completion/completions,zsh/site-functions,fish/vendor_completions.d,doc/roboconf}
go test -vet=off -count=1 -run '^TestManualPages$' ./cmd/roboconf -manual "$common/man/man1" >"$work/log" || { cat "$work/log"; exit 1; }
agent_manual >"$common/man/man8/roboconf-agent.8"
gzip -9n "$common"/man/man?/*
"$work/host/roboconf" completion bash >"$common/bash-completion/completions/roboconf"
"$work/host/roboconf" completion zsh >"$common/zsh/site-functions/_roboconf"
"$work/host/roboconf" completion fish >"$common/fish/vendor_completions.d/roboconf.fish"
cp LICENSE "$common/doc/roboconf/"

# package FORMAT ARCH makes a package of the current directory.
package() {
	VERSION=${version#v} ARCH=$2 "$nfpm" package -f "$work/source/tools/dist/nfpm.yaml" -p "$1" -t "$work/out/" >"$work/log" || { cat "$work/log"; exit 1; }
}

mkdir "$work/out"
for platform; do
	export GOOS=${platform%/*} GOARCH=${platform#*/}
	echo "$platform"
	name=roboconf-${version#v}-$GOOS-$GOARCH
	[ "$GOARCH" != arm ] || name+=v6
	tree=$work/$name
	cp -r "$work/common" "$tree"
	programs "$tree/bin"
	linux_programs "$tree/lib/roboconf"
	licenses "$tree"/bin/* "$tree"/lib/roboconf/*/* >"$tree/share/doc/roboconf/third-party-licenses.txt"
	for program in "$tree"/bin/*; do
		base=$(basename "$program" .exe)
		"$cyclonedx" bin -json -std -noserial -notimestamp -version "$version" -output "$work/out/$base${name#roboconf}.cdx.json" "$program" 2>"$work/log" ||
			{ cat "$work/log"; exit 1; }
	done
	find "$tree" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +

	# Files without their directories: an archive can be unpacked into /usr/local and changes no directory there.
	cd "$work"
	if [ "$GOOS" = windows ]; then
		find "$name" -type f | sort | zip -q -X -9 -@ "out/$name.zip"
	else
		find "$name" -type f | sort | tar -c --owner=0 --group=0 --numeric-owner --format=gnu -T - | gzip -9n >"out/$name.tar.gz"
	fi
	cd "$tree"
	case $platform in
	linux/arm) package deb arm6 ;; # Fedora and related systems no longer support 32-bit ARM
	linux/*)
		package deb "$GOARCH"
		package rpm "$GOARCH"
		;;
	esac
	cd "$work/source"
	rm -rf "$tree"
done

(cd "$work/out" && sha256sum -- * >"$work/SHA256SUMS" && mv "$work/SHA256SUMS" .)
rm -rf "$out"
mkdir -p "$(dirname "$out")"
mv "$work/out" "$out"
echo "$version is in $out"

#!/usr/bin/env bash
# try-package.sh [PACKAGE.deb] installs the package on a new Debian machine, uses it there as a user does, removes it,
# and checks that nothing is left. Without PACKAGE it builds the package of the commit that is checked out, twice, and
# checks that both builds have the same bytes.
#
# The machine is a container without network, made from the Debian packages of this host. It needs a container engine.
set -euo pipefail
[ $# = 0 ] || set -- "$(realpath "$1")"
cd "$(dirname "$0")/.."

name=roboconf-try-package-$$
work=$(mktemp -d)
trap 'docker rm -f "$name" >/dev/null 2>&1 || true; rm -rf "$work"' EXIT

say() { printf '%4ds  %s\n' "$SECONDS" "$*"; }
die() { echo "try-package.sh: $*" >&2; exit 1; }
as_root() { docker exec -i "$name" "$@"; }
# files lists the files of the machine, without those in which the system records packages.
files() { as_root find / -xdev -path /proc -prune -o -path /sys -prune -o -print | grep -vE '^/var/(lib/(dpkg|apt)|cache/(apt|debconf)|log)/' | sort; }

if [ $# = 0 ]; then
	platform=linux/$(go env GOARCH)
	export LINUX_PROGRAMS=roboconf-agent # roboconf for the other processor would take minutes
	say "build"
	DIST=$work/here tools/dist.sh "$platform"
	say "build again, in another directory"
	git clone -q . "$work/clone"
	DIST=$work/there "$work/clone/tools/dist.sh" "$platform"
	diff "$work/here/SHA256SUMS" "$work/there/SHA256SUMS" || die "two builds of one commit differ"
	set -- "$work"/here/*.deb
fi
package=$1

say "a new machine"
dpkg-deb --fsys-tarfile "$package" | tar -x -C "$work" ./usr/bin/roboconf
[ "$(stat -c %s "$work/usr/bin/roboconf")" -lt 100000000 ] || die "the program has more than its limit of 100 MB"
image=$("$work/usr/bin/roboconf" image build samples/hello | tail -n 1)
# The shell is the first process, so it reaps orphaned processes.
docker run -d --network none --name "$name" --entrypoint bash "$image" -c 'sleep infinity & wait' >/dev/null
as_root useradd --create-home --shell /bin/bash ann
files >"$work/before"

say "install"
docker cp -q "$package" "$name:/root/roboconf.deb"
as_root apt-get install -qq /root/roboconf.deb >"$work/apt" 2>&1 || { cat "$work/apt"; exit 1; }
as_root rm /root/roboconf.deb
as_root dpkg --verify roboconf

say "use"
version=$(dpkg-deb -f "$package" Version)
docker exec -i -u ann -w /home/ann "$name" bash -euo pipefail -s "${version/\~/-}" <<'USER'
trap 'echo "try-package.sh: failed: $BASH_COMMAND" >&2' ERR
has() { grep -F -e "$1" >/dev/null; } # reads to the end, so that the writer is not interrupted
[ -z "$(command -v go)" ]
roboconf --version | has " v$1 "
roboconf-agent --version | has "v$1"
find /usr/lib/roboconf -type f -executable | has /roboconf-agent
zcat /usr/share/man/man1/roboconf-up.1.gz | has 'Start or update the application on this computer'
zcat /usr/share/man/man8/roboconf-agent.8.gz | has 'roboconf-agent'
has __complete </usr/share/bash-completion/completions/roboconf
has __complete </usr/share/zsh/vendor-completions/_roboconf
has __complete </usr/share/fish/vendor_completions.d/roboconf.fish
roboconf __complete che 2>/dev/null | has check

printf 'services:\n  web:\n    image: nginx\n' | roboconf new web --from-compose -
rm -r web

roboconf new shop
roboconf check shop
roboconf sim shop | tail -n 3
roboconf up --machines processes --until started shop
roboconf status
roboconf down shop
rm -r shop
rmdir -p .local/state/roboconf/sites # down leaves directories, but no file in them
USER
left=$(as_root ps -u ann -o pid=,args= || true)
[ -z "$left" ] || die "processes are left after down: $left"

say "remove"
as_root apt-get purge -qq roboconf >"$work/apt" 2>&1 || { cat "$work/apt"; exit 1; }
files >"$work/after"
diff "$work/before" "$work/after" || die "files are left after the package was removed"
say "nothing is left"

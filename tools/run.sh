#!/usr/bin/env bash
# run.sh FLAG... builds the programs with these flags of go build, and opens the workbench on a sample. Without a
# terminal, it simulates the sample. make run calls it.
#
# The SDKs of the clouds take a third of the first build. So the first run opens a preview that lacks them, and compiles
# them meanwhile. For a promotion, the preview writes the folder to open into a file, and quits.
set -euo pipefail
cd "$(dirname "$0")/.."

sample=samples/lamp
preview=bin/preview

# show PROGRAM DIR opens or simulates an application.
show() {
	if [ -t 0 ] && [ -t 1 ]; then
		"$1" "$2"
	else
		echo "This is not a terminal, so the sample is simulated:"
		echo "roboconf sim $2"
		"$1" sim "$2"
	fi
}

if [ -e bin/roboconf ]; then
	tools/build.sh bin "$@"
	show bin/roboconf $sample
	exit
fi

echo "The first build takes two to three minutes on two cores; later ones, seconds."
echo "A preview opens first, while the clients of the clouds are still compiling."
rm -f $preview/reopen
tools/build.sh $preview -tags preview "$@"

# The background build gets its own process group, so that all of it can be stopped when this script ends early.
set -m
nice tools/build.sh bin "$@" </dev/null >$preview/build.log 2>&1 &
build=$!
set +m
trap 'kill -- -$build 2>/dev/null || true' EXIT

show $preview/roboconf $sample

if kill -0 $build 2>/dev/null; then
	echo "Compiling the clients of the clouds for bin/roboconf."
	echo "Ctrl-C stops that, and make build continues it."
fi

if ! wait $build; then
	cat $preview/build.log >&2
	exit 1
fi

trap - EXIT
if [ -e $preview/reopen ]; then
	show bin/roboconf "$(<$preview/reopen)"
fi

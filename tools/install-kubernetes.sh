#!/usr/bin/env bash
# install-kubernetes.sh installs Kubernetes and Traefik for the test beds, from conda-forge. It needs root and
# micromamba, and does nothing if they are already installed.
set -euo pipefail

version=1.34.3
traefik=3.7.1
prefix=/usr/local/lib/roboconf-kubernetes # e2e/clusters.go looks there

if compgen -G "$prefix/conda-meta/kubernetes-server-$version-*.json" >/dev/null &&
	compgen -G "$prefix/conda-meta/traefik-$traefik-*.json" >/dev/null; then
	exit 0
fi

if ! command -v micromamba >/dev/null; then
	echo "install-kubernetes.sh: micromamba is not installed" >&2
	exit 1
fi

micromamba create -q -y -p "$prefix" -c conda-forge "kubernetes-server=$version" "kubernetes-node=$version" \
	"traefik=$traefik"

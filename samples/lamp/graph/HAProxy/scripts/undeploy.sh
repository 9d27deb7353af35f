#!/bin/bash
# Removes the files of deploy and start. The package stays, because another instance may use it.
set -eu
. ./settings.sh

./stop.sh
rm -rf "$base"

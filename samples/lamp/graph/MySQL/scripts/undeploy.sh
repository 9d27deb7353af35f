#!/bin/bash
# Removes the database with its data. The packages stay, because another instance may use them.
set -eu
. ./settings.sh

./stop.sh
rm -rf "$base"

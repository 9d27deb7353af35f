#!/bin/bash
# Removes the application's files.
set -eu
. ./settings.sh

rm -rf "$app"

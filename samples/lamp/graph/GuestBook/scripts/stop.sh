#!/bin/bash
# Unloads the application; waits until Tomcat has done it, so that the next start does not see the old page.
set -eu
. ./settings.sh

rm -f "$context"
until [[ $(status) =~ ^(404)?$ ]]; do sleep 0.1; done

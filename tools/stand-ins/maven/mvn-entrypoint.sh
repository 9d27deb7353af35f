#!/bin/sh
# The Maven wrapper would read this variable as options.
unset MAVEN_CONFIG
exec "$@"

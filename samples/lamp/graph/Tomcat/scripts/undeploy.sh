#!/bin/bash
# Removes the folder of this Tomcat.
set -eu

rm -rf "$base-$ROBOCONF_DOMAIN"

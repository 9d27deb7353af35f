#!/bin/bash
# Unloads the application from Tomcat; its files stay.
set -eu
. ./settings.sh

rm -f "$context"

#!/bin/bash
source "${0%/*}/lib/tomcat.sh"

unload

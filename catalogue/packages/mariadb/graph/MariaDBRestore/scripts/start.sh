#!/bin/bash
source "${0%/*}/lib/mariadb.sh"

restore

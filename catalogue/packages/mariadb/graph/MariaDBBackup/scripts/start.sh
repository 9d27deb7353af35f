#!/bin/bash
source "${0%/*}/lib/mariadb.sh"

back_up

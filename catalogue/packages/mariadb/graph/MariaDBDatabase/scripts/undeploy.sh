#!/bin/bash
# Removes the account. The database stays.
source "${0%/*}/lib/mariadb.sh"

release_account

#!/bin/bash
# Removes the account. The entries stay.
source "${0%/*}/lib/admin.sh"

release_account

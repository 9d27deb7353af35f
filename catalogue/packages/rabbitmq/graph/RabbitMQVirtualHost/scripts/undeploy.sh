#!/bin/bash
# Removes the account. The virtual host stays, with its queues.
source "${0%/*}/lib/rabbitmq.sh"

release_account

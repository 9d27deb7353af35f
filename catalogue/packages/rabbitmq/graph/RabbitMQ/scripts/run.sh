#!/bin/bash
source "${0%/*}/lib/rabbitmq.sh"

export RABBITMQ_CONFIG_FILE=$ROBOCONF_CONFIG_DIR/rabbitmq.conf RABBITMQ_ADVANCED_CONFIG_FILE=$ROBOCONF_CONFIG_DIR/advanced.config
export RABBITMQ_ENABLED_PLUGINS_FILE=$ROBOCONF_CONFIG_DIR/enabled_plugins
export RABBITMQ_MNESIA_BASE=$folder/data RABBITMQ_LOG_BASE=$folder/log RABBITMQ_PID_FILE=$folder/rabbitmq.pid
# Without this, the script rabbitmq-server stays as the parent, and hides the exit code.
export RUNNING_UNDER_SYSTEMD=true
# No busy waiting, and no dump of the memory with its passwords.
export RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='+sbwt none +sbwtdcpu none +sbwtdio none' ERL_CRASH_DUMP_BYTES=0

# This runs after the boot. Each binding that still exists starts after the broker, and creates its account again.
cd "$folder"
exec rabbitmq-server -eval '
	[ok = rabbit_auth_backend_internal:delete_user(User, <<"roboconf">>)
		|| [{user, User}, {tags, [binding]}] <- rabbit_auth_backend_internal:list_users()],
	ok = file:write_file(os:getenv("ROBOCONF_CONFIG_DIR") ++ "/booted", "")'

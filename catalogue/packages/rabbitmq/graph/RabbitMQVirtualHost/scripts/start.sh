#!/bin/bash
# Creates the virtual host if it is missing, and the account anew, so that it keeps no former right or password.
source "${0%/*}/lib/rabbitmq.sh"

require_name vhost ''
claim_account ''
# These are the functions that rabbitmqctl add_vhost, add_user, set_user_tags and set_permissions call.
evaluate <<-END
	{User, Host, By, Accounts} = {<<"$user">>, <<"$vhost">>, <<"roboconf">>, rabbit_auth_backend_internal},
	[ok = Accounts:delete_user(User, By) || [{user, U}, {tags, [binding]}] <- Accounts:list_users(), U =:= User],
	rabbit_vhost:exists(Host) orelse (ok = rabbit_vhost:add(Host, By)),
	ok = Accounts:add_user(User, <<"$password">>, By),
	ok = Accounts:set_tags(User, [binding], By),
	ok = Accounts:set_permissions(User, Host, <<".*">>, <<".*">>, <<".*">>, By).
END

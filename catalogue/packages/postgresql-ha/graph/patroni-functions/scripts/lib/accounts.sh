# shellcheck shell=bash
# The account of a binding, which all members share. It needs primary.sh.
#
# Consumers stay connected while members restart, so an account is changed in place. It is a member of the role
# roboconf:on:MEMBER for each member that has its binding, and is removed with the last of those. Its comment is a hash
# of the settings that it was prepared with.

claim=roboconf:on:$member

# settings_hash prints a hash of everything that a start applies.
settings_hash() {
	printf '%s\n' "$user" "$password" "$database" "$more_databases" "$extensions" "$locale" "${ROBOCONF_LAB-}" |
		sha256sum | cut -c 1-64
}

# is_prepared succeeds if the account and its database are as this binding wants them. It also works on a standby.
is_prepared() {
	local found
	found=$(sql -v user="$user" -v claim="$claim" -v database="$database" <<-'END'
		SELECT shobj_description(account.oid, 'pg_authid') FROM pg_roles account
			WHERE rolname = :'user' AND rolcanlogin AND EXISTS (SELECT FROM pg_database WHERE datname = :'database')
				AND EXISTS (SELECT FROM pg_auth_members WHERE member = account.oid AND pg_get_userbyid(roleid) = :'claim')
	END
	) && [[ $found == "$(settings_hash)" ]]
}

# disconnect_account prevents the logins of the account, and ends its sessions.
disconnect_account() {
	sql -v user="$user" >/dev/null <<-'END'
		SELECT format('ALTER ROLE %I NOLOGIN', rolname) FROM pg_roles WHERE rolname = :'user' \gexec
		SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE usename = :'user';
	END
}

# require_own_account fails if the user is a role that no binding has created.
require_own_account() {
	local found
	found=$(sql -v user="$user" <<<"SELECT rolname FROM pg_roles
		WHERE rolname = :'user' AND (rolsuper OR NOT pg_has_role(oid, 'roboconf:accounts', 'member'))")
	[[ ! $found ]] || fail "the role $user exists, but belongs to no binding: set another user in $ROBOCONF_INSTANCE_PATH"
}

# save_account creates or changes the account, which then has no right but those of the owner of its database.
save_account() {
	settings=$(settings_hash) sql -v user="$user" -v owner="$database:owner" -v claim="$claim" <<-'END'
		\getenv password password
		\getenv settings settings
		BEGIN;
		SELECT format('CREATE ROLE %I', name) FROM unnest(ARRAY[:'user', :'claim']) name
			WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = name) \gexec
		SELECT format('REVOKE %s FROM %I', roleid::regrole, :'user') FROM pg_auth_members
			WHERE pg_get_userbyid(member) = :'user' AND pg_get_userbyid(roleid) NOT LIKE 'roboconf:on:%' \gexec
		GRANT "roboconf:accounts", :"owner", :"claim" TO :"user";
		ALTER ROLE :"user" LOGIN PASSWORD :'password';
		ALTER ROLE :"user" SET role = :'owner';
		COMMENT ON ROLE :"user" IS :'settings';
		COMMIT;
	END
}

# release_claim USER removes an account, unless another deployed member has its binding.
release_claim() {
	local remaining
	remaining=$(sql -v user="$1" -v claim="$claim" -v others="$(other_hosts | sed 's/\..*//; s/^/roboconf:on:/' | paste -sd ,)" <<-'END'
		SELECT format('REVOKE %I FROM %I', :'claim', :'user') FROM pg_auth_members
			WHERE pg_get_userbyid(member) = :'user' AND pg_get_userbyid(roleid) = :'claim' \gexec
		SELECT count(*) FROM pg_auth_members
			WHERE pg_get_userbyid(member) = :'user' AND pg_get_userbyid(roleid) = ANY (string_to_array(:'others', ','));
	END
	)
	((remaining > 0)) || remove_account "$1"
}

# claimed_account prints the user that this binding had at its last start.
claimed_account() { [[ ! -s $account_file ]] || cut -d ' ' -f 1 "$account_file"; }

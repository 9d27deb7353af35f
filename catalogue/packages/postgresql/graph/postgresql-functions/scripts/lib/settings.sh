# shellcheck shell=bash
# Gives the databases of a binding its locale and its extensions. It needs the functions of postgresql.sh.

# require_locale checks the variable locale, and sets icu_locale to its name in ICU: fr_FR.UTF-8 becomes fr-FR. That is
# empty for the locale C.
require_locale() {
	local known
	require locale '([A-Za-z0-9_-]+(\.(UTF|utf)-?8)?)?' 'a locale such as en-US or fr_FR.UTF-8, or C'
	icu_locale=${locale%%.*}
	icu_locale=${icu_locale//_/-}
	if [[ $icu_locale =~ ^(C|POSIX)?$ ]]; then
		icu_locale=
		return
	fi

	known=$(sql -v name="$icu_locale-x-icu" <<<"SELECT collname FROM pg_collation WHERE lower(collname) = lower(:'name')")
	[[ $known ]] || fail "locale of $ROBOCONF_INSTANCE_PATH is $locale, which PostgreSQL does not know: write one such as en-US"
	icu_locale=${known%-x-icu}
}

# require_extensions checks the variable extensions, and sets the array wanted_extensions to its names.
require_extensions() {
	local name
	require extensions '[a-z0-9_, -]*' 'names of extensions, such as pg_trgm vector'
	read -ra wanted_extensions <<<"${extensions//,/ }"
	for name in "${wanted_extensions[@]}"; do
		[[ $(sql -v name="$name" <<<"SELECT name FROM pg_available_extensions WHERE name = :'name'") ]] ||
			fail "extensions of $ROBOCONF_INSTANCE_PATH has $name, which is not installed for PostgreSQL $version." \
				"Correct the name, or add its Debian package (postgresql-$version-NAME) to machine.packages in the target"
	done
}

# prepare_database NAME creates a database of the binding if it is missing, and applies both variables to it.
prepare_database() {
	local name
	create_database "$1" "$1:owner" "$icu_locale"
	if [[ $locale && $(locale_of "$1") != "$icu_locale" ]]; then change_locale "$1"; fi
	drop_database "$1:former"

	# The owner creates what it may, so that migrations can update or drop those extensions.
	for name in "${wanted_extensions[@]}"; do
		PGDATABASE=$1 sql -v name="$name" -v owner="$1:owner" <<-'END'
			SELECT format('SET ROLE %I', :'owner') FROM pg_available_extension_versions JOIN pg_available_extensions USING (name)
				WHERE name = :'name' AND version = default_version AND trusted AND requires IS NULL \gexec
			CREATE EXTENSION IF NOT EXISTS :"name" SCHEMA public CASCADE;
		END
	done
}

# change_locale NAME replaces a database by a copy with the wanted locale, because PostgreSQL cannot change a locale.
change_locale() {
	local others cause dump=$backups/$1.before-locale.dump
	local unchanged="the locale of $1 cannot be changed to $locale, and the database is unchanged"
	others=$(sql -v owner="$1:owner" -v user="$user" <<-'END'
		SELECT string_agg(rolname, ', ') FROM pg_roles WHERE rolcanlogin AND NOT rolsuper AND rolname <> :'user'
			AND pg_has_role(oid, 'roboconf:accounts', 'member') AND pg_has_role(oid, :'owner', 'member')
	END
	)
	[[ ! $others ]] || fail "$unchanged: $others can write to it too. Give all its bindings this locale, and restart the server"

	echo "copying $1 to change its locale to $locale"
	with_cause save_database "$1" before-locale || fail "$unchanged: $cause"
	if ! with_cause load_copy_in "$icu_locale" "$1" "$1:new" <"$dump"; then
		drop_database "$1:new"
		fail "$unchanged: $cause"
	fi

	drop_database "$1:former"
	sql -v name="$1" -v new="$1:new" -v former="$1:former" <<-'END'
		BEGIN;
		INSERT INTO pg_db_role_setting SELECT copy.oid, setrole, setconfig FROM pg_db_role_setting, pg_database copy
			WHERE copy.datname = :'new' AND setdatabase = (SELECT oid FROM pg_database WHERE datname = :'name');
		ALTER DATABASE :"name" RENAME TO :"former";
		ALTER DATABASE :"new" RENAME TO :"name";
		COMMIT;
	END
	PGDATABASE=$1 sql <<<ANALYZE
}

# grant_databases lets the owner of the binding's database use its other databases.
grant_databases() {
	local name right=NOCREATEDB
	for name in "${more[@]}"; do
		sql -v owner="$database:owner" -v other="$name:owner" <<<'GRANT :"other" TO :"owner"'
	done

	# Test runners and Prisma create databases of their own. Only a lab allows that.
	if [[ ${ROBOCONF_LAB-} == true ]]; then right=CREATEDB; fi
	sql -v owner="$database:owner" -v right="$right" <<-'END'
		SELECT format('ALTER ROLE %I %s', rolname, :'right') FROM pg_roles
			WHERE rolname = :'owner' AND rolcreatedb <> (:'right' = 'CREATEDB') \gexec
	END
}

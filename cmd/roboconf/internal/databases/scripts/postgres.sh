#!/bin/sh
# Runs one step of roboconf db for PostgreSQL, with the variables of a binding of the package, or with those of the
# official image. The first argument names the step. Results are lines NAME=VALUE on the standard output.
# shellcheck disable=SC2154 # the variables of the binding
set -eu

fail() {
	echo "$*" >&2
	exit 1
}

# from_image NAME prints a variable of the official image, which NAME_FILE may hold.
from_image() {
	eval "value=\${$1-} file=\${$1_FILE-}"
	# shellcheck disable=SC2154 # set by eval
	if [ -z "$value" ] && [ -n "$file" ]; then cat "$file"; else printf %s "$value"; fi
}

if [ -n "${ROBOCONF_FILES_DIR-}" ] && [ "${driver-}" = postgresql ]; then
	form=package data=$folder/data
	export PGUSER=postgres
	if [ -z "${primary_check-}" ]; then
		export PGHOST="$folder"
	else # PGHOST names the members of a cluster, whose primary admits the certificate of this one
		export PGSSLMODE=verify-full PGSSLROOTCERT="$folder/cluster/ca.pem"
		export PGSSLCERT="$folder/cluster/member.pem" PGSSLKEY="$folder/cluster/member.pem"
	fi
else
	form=image folder='' extensions='' data=${PGDATA:-/var/lib/postgresql/data}
	PGUSER=$(from_image POSTGRES_USER)
	PGPASSWORD=$(from_image POSTGRES_PASSWORD)
	database=$(from_image POSTGRES_DB)
	export PGUSER="${PGUSER:=postgres}" PGPASSWORD
	database=${database:-$PGUSER}
	if [ -f "$data/postmaster.pid" ]; then
		PGPORT=$(sed -n 4p "$data/postmaster.pid")
		PGHOST=$(sed -n 5p "$data/postmaster.pid")
		export PGPORT PGHOST
	fi
fi

# The session of the administrator must not be in the database that is renamed.
export PGDATABASE=postgres PGCLIENTENCODING=UTF8
[ "$database" != postgres ] || PGDATABASE=template1
export PGOPTIONS='-c search_path=pg_catalog -c role=none -c default_transaction_read_only=off -c statement_timeout=0'
PGOPTIONS="$PGOPTIONS -c client_min_messages=error"

# Names have at most 63 bytes, and that of a binding's database at most 50.
previous=$database:previous
kit=$data/roboconf-upgrade

# The image of version 18 has moved the data, so the kit may be where an earlier version had them.
if [ $form = image ]; then
	for found in /var/lib/postgresql /var/lib/postgresql/data /var/lib/postgresql/*/docker; do
		if [ ! -d "$kit" ] && [ -f "$found/roboconf-upgrade/state" ]; then kit=$found/roboconf-upgrade; fi
	done
fi

# sql OPTION... runs the statements on the standard input as the administrator.
sql() {
	psql --no-psqlrc --no-password --quiet --no-align --tuples-only -v ON_ERROR_STOP=1 \
		-v database="$database" -v previous="$previous" "$@"
}

# ask QUERY prints the result of a query.
ask() { echo "$1" | sql; }

# sql_in DATABASE OPTION... is sql for another database.
sql_in() (
	PGDATABASE=$1
	shift
	sql "$@"
)

# as_owner DATABASE PROGRAM... runs a client with the rights of the database's owner. In the package it logs in as that
# role, so that the functions of a dump cannot get the rights of the administrator back.
as_owner() (
	owner=$(ask "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = :'database'")
	PGDATABASE=$1 PGOPTIONS='-c client_min_messages=error'
	shift
	if [ $form = package ]; then
		PGUSER=$owner
	else
		PGOPTIONS="$PGOPTIONS -c role=$(printf %s "$owner" | sed 's/[\\ ]/\\&/g')"
	fi
	exec "$@"
)

describe() {
	echo "database=$database"
	sql <<-'END'
		SELECT 'version=' || current_setting('server_version_num')::int / 10000;
		SELECT 'available=' || string_agg(name, ' ') FROM pg_available_extensions;
		SELECT 'previous=' || pg_database_size(oid) FROM pg_database WHERE datname = :'previous';
	END
	count_tables "$database"
	if [ -d "$kit" ]; then echo "kit=$(($(du -sk "$kit" | cut -f 1) * 1024))"; fi
	if [ -f "$kit/old/PG_VERSION" ]; then echo "kept=$(cat "$kit/old/PG_VERSION")"; fi
	for found in "$kit"/undone-*; do
		if [ -d "$found" ]; then echo undone=true; fi
	done
}

count_tables() { echo "SELECT 'tables=' || count(*) FROM pg_stat_user_tables" | sql_in "$1"; }

# disconnect_while OID COMMAND... ends the sessions in a database until a command has finished. The command waits for
# them with a lock that keeps new sessions out.
disconnect_while() {
	oid=$1
	shift
	"$@" &
	while kill -0 $! 2>/dev/null; do
		ask "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datid IN ($oid)" >/dev/null
		sleep 0.1
	done
	wait $!
}

# oid_of NAME prints the number of a database, or nothing.
oid_of() { echo "SELECT oid FROM pg_database WHERE datname = :'name'" | sql -v name="$1"; }

run_drop() { echo 'DROP DATABASE IF EXISTS :"name"' | sql -v name="$1"; }

drop_database() {
	oid=$(oid_of "$1")
	[ -z "$oid" ] || disconnect_while "$oid" run_drop "$1"
}

# An import loads its dump into a database of its own, whose name has the ID of that import.
use_import() {
	scratch=$database:i$1
	archive=${folder:-$data}/roboconf-import-$1.dump
}

# remove_imports removes what imports have left, also those that were interrupted.
remove_imports() {
	rm -f "${folder:-$data}"/roboconf-import-*.dump
	ask "SELECT datname FROM pg_database WHERE left(datname, -8) IN (:'database' || ':i', :'database' || ':x')" |
		while IFS= read -r name; do drop_database "$name"; done
}

# import_begin creates the database of the import, with the owner, the encoding and the locale of the present one.
import_begin() {
	[ "$(printf %s "$scratch" | wc -c)" -le 63 ] || fail "the name $database is too long for an import"
	remove_imports
	sql -v scratch="$scratch" <<-'END'
		SELECT format('CREATE DATABASE %I OWNER %I TEMPLATE template0 ENCODING %L LC_COLLATE %L LC_CTYPE %L', :'scratch',
				pg_get_userbyid(datdba), pg_encoding_to_char(encoding), datcollate, datctype) ||
			CASE columns ->> 'datlocprovider'
				WHEN 'i' THEN format(' LOCALE_PROVIDER icu ICU_LOCALE %L', coalesce(columns ->> 'datlocale', columns ->> 'daticulocale'))
				WHEN 'b' THEN format(' LOCALE_PROVIDER builtin BUILTIN_LOCALE %L', columns ->> 'datlocale')
				ELSE '' END
			FROM pg_database d, to_jsonb(d) columns WHERE datname = :'database' \gexec
		REVOKE ALL ON DATABASE :"scratch" FROM PUBLIC;
	END

	# The client replaces each CREATE EXTENSION of the dump by a call of create_extension.
	sql_in "$scratch" <<-'SQL'
		CREATE SCHEMA "roboconf:import";
		GRANT USAGE ON SCHEMA "roboconf:import" TO PUBLIC;

		CREATE FUNCTION "roboconf:import".as_administrator(extension text, target text) RETURNS void
		LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
		DECLARE
			config regclass;
			owner name := (SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = current_database());
		BEGIN
			EXECUTE format('CREATE EXTENSION IF NOT EXISTS %I SCHEMA %I CASCADE', extension, target);

			-- A dump has the rows that users have added to these tables, such as the coordinate systems of PostGIS.
			FOR config IN SELECT unnest(extconfig) FROM pg_extension WHERE extname = extension LOOP
				EXECUTE format('GRANT ALL ON %s TO %I', config, owner);
			END LOOP;
		END $$;

		-- The owner creates what it may, so that migrations can update or drop those extensions.
		CREATE FUNCTION "roboconf:import".create_extension(extension text, target text) RETURNS void
		LANGUAGE plpgsql AS $$
		BEGIN
			EXECUTE format('CREATE EXTENSION IF NOT EXISTS %I SCHEMA %I CASCADE', extension, target);
		EXCEPTION WHEN insufficient_privilege THEN
			PERFORM "roboconf:import".as_administrator(extension, target);
		END $$;
	SQL
}

import_sql() {
	as_owner "$scratch" psql --no-psqlrc --no-password --quiet -v ON_ERROR_STOP=1 --output=/dev/null --file=-
}

import_archive() {
	(umask 077 && cat >"$archive")
	pg_restore --list "$archive" >/dev/null
}

# import_section NAME prints the statements of the archive that come before or after its rows.
import_section() { pg_restore --no-owner --no-acl --no-tablespaces --section="$1" --file=- "$archive"; }

import_rows() {
	as_owner "$scratch" pg_restore --no-password --no-owner --no-acl --exit-on-error --section=data --dbname= "$archive"
}

# rename_for_import gives the imported database the grants, the settings and the name of the present one, at once.
rename_for_import() {
	sql -v scratch="$scratch" -v expired="$expired" <<-'END'
		BEGIN;
		SELECT format('GRANT %s ON DATABASE %I TO %s', privilege_type, :'scratch',
				CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END)
			FROM pg_database, aclexplode(coalesce(datacl, acldefault('d', datdba))) WHERE datname = :'database' \gexec
		INSERT INTO pg_db_role_setting SELECT copy.oid, setrole, setconfig FROM pg_db_role_setting, pg_database copy
			WHERE copy.datname = :'scratch' AND setdatabase = (SELECT oid FROM pg_database WHERE datname = :'database');
		SELECT format('ALTER DATABASE %I RENAME TO %I', datname, :'expired') FROM pg_database WHERE datname = :'previous' \gexec
		ALTER DATABASE :"database" RENAME TO :"previous";
		ALTER DATABASE :"scratch" RENAME TO :"database";
		COMMIT;
	END
}

import_commit() {
	rm -f "$archive"
	echo "SELECT \"roboconf:import\".create_extension(name, 'public') FROM regexp_split_to_table(:'names', '[, ]+') name
		WHERE name <> ''" |
		as_owner "$scratch" psql --no-psqlrc --quiet -v ON_ERROR_STOP=1 -v names="${extensions-}" --output=/dev/null
	echo 'DROP SCHEMA "roboconf:import" CASCADE; ANALYZE' | sql_in "$scratch"
	count_tables "$scratch"

	expired=$database:x$1
	disconnect_while "$(oid_of "$database")" rename_for_import
	echo replaced=true
	drop_database "$expired"
}

exchange_databases() {
	sql -v spare="$database:spare" <<-'END'
		BEGIN;
		ALTER DATABASE :"database" RENAME TO :"spare";
		ALTER DATABASE :"previous" RENAME TO :"database";
		ALTER DATABASE :"spare" RENAME TO :"previous";
		COMMIT;
	END
}

# copy_program FILE copies a program or a library into the kit, under its own path.
copy_program() {
	mkdir -p "$kit/root${1%/*}"
	cp -L "$1" "$kit/root$1"
}

# upgrade_prepare writes the kit: the script on the standard input, and all that it needs to run this version of the
# server on a machine that has another one. It changes nothing for the running server.
upgrade_prepare() {
	[ ! -f "$kit/state" ] || fail "$kit has the data of an earlier upgrade"
	[ "$(ask 'SELECT pg_is_in_recovery()')" = f ] || fail 'a standby cannot be upgraded'
	[ "$(ask 'SELECT count(*) FROM pg_tablespace')" = 2 ] || fail 'a server with tablespaces cannot be upgraded'

	rm -f "$kit/from"
	rm -rf "${kit:?}/root" "${kit:?}/bin" "${kit:?}/lib" "${kit:?}/new"
	mkdir -p "$kit/bin" "$kit/lib"
	cat >"$kit/convert.new"

	bindir=$(ask "SELECT setting FROM pg_config WHERE name = 'BINDIR'")
	libdir=$(ask "SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'")
	sharedir=$(ask "SELECT setting FROM pg_config WHERE name = 'SHAREDIR'")
	for loader in /lib/ld-musl-*.so.1 /lib64/ld-linux*.so.* /lib/ld-linux*.so.*; do
		[ ! -x "$loader" ] || break
	done
	cp -L "$loader" "$kit/lib/loader"

	# pg_upgrade needs these programs of the old version. The server finds its other folders relative to its program.
	for program in postgres pg_ctl pg_controldata pg_resetwal; do
		copy_program "$bindir/$program"
		options=
		# shellcheck disable=SC2016 # for the script that is written
		[ $program != pg_ctl ] || options='-p "$kit/bin/postgres"'
		cat >"$kit/bin/$program" <<-END
			#!/bin/sh
			kit=\${0%/bin/*}
			case \$1 in -V | --version) ;; *) set -- $options "\$@" ;; esac
			exec "\$kit/lib/loader" --library-path "\$kit/lib" "\$kit/root$bindir/$program" "\$@"
		END
		chmod 755 "$kit/bin/$program"
	done
	for library in "$libdir"/*.so; do
		case $library in
		*/llvmjit.so | "$libdir"/lib*) ;; # no modules that pg_upgrade needs
		*) copy_program "$library" ;;
		esac
	done
	mkdir -p "$kit/root$sharedir"
	for entry in timezone timezonesets tsearch_data extension; do
		[ ! -d "$sharedir/$entry" ] || cp -RL "$sharedir/$entry" "$kit/root$sharedir/" 2>/dev/null || true # dangling links
	done

	# A module lacks the symbols of the server, which makes the loader of musl fail after it has printed the list.
	(cd "$kit/root" && find . -type f \( -name '*.so' -o -path ".$bindir/*" \)) | while IFS= read -r file; do
		"$loader" --list "${file#.}" 2>/dev/null || true
	done | sed -n 's,^[[:space:]]*\([^ /]*\) => \(/[^ ]*\) .*,\1 \2,p' | sort -u | while read -r name file; do
		cp -L "$file" "$kit/lib/$name"
	done
	"$kit/bin/postgres" -V >/dev/null

	sql >"$kit/settings" <<-'END'
		SELECT format('%s=''%s''', name, replace(value, '''', '''\''''')) FROM pg_database, LATERAL (VALUES
			('superuser', pg_get_userbyid(10)::text), ('encoding', pg_encoding_to_char(encoding)::text),
			('collate', datcollate::text), ('ctype', datctype::text), ('checksums', current_setting('data_checksums')),
			('preload', replace(current_setting('shared_preload_libraries'), ' ', '')),
			('segment', (pg_size_bytes(current_setting('wal_segment_size')) >> 20)::text)) settings (name, value)
			WHERE datname = 'template0'
	END

	needed=$(($(ask 'SELECT sum(pg_database_size(oid))::bigint FROM pg_database') * 5 / 4 / 1024 + 200 * 1024))
	free=$(df -Pk "$data" | sed -n '2s/^[^ ]*  *[0-9]*  *[0-9]*  *\([0-9]*\).*/\1/p')
	[ "$free" -ge $needed ] ||
		fail "an upgrade copies the data, which needs $((needed / 1024)) MB, but only $((free / 1024)) MB are free"

	mv "$kit/convert.new" "$kit/convert.sh"
	cat "$data/PG_VERSION" >"$kit/from.new"
	chown -R "$(stat -c %u:%g "$data/PG_VERSION")" "$kit"
	sync -f "$kit" 2>/dev/null || sync
	mv "$kit/from.new" "$kit/from"
}

upgrade_forget() {
	rm -f "$kit/convert.sh" "$kit/from" "$kit/state" # first, so that no start finds a part of the kit
	rm -rf "$kit"
}

step=$1
shift
case $step in
import-*) use_import "$1" ;;
esac

case $step in
describe) describe ;;
import-begin) import_begin ;;
import-sql) import_sql ;;
import-archive) import_archive ;;
import-section) import_section "$2" ;;
import-rows) import_rows ;;
import-commit) import_commit "$1" ;;
import-abort) rm -f "$archive" && drop_database "$scratch" ;;
previous-restore) disconnect_while "$(oid_of "$database"), $(oid_of "$previous")" exchange_databases ;;
previous-delete) remove_imports && drop_database "$previous" ;;
upgrade-prepare) upgrade_prepare ;;
upgrade-allow-undo) : >"$kit/undo" ;;
upgrade-deny-undo) rm -f "$kit/undo" ;;
upgrade-forget) upgrade_forget ;;
*) fail "unknown step $step" ;;
esac

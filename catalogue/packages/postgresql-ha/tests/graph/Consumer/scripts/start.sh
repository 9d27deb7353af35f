#!/bin/bash
# The URL stays in the environment, because others can read the arguments of a process.
exec /usr/bin/python3 - <<'END'
import os, sys, psycopg2

step, token, other, url = (os.environ.get(name) for name in ("step", "token", "other", "postgres_0_url"))

def run(statement, *values, **login):
    with psycopg2.connect(url, **login) as connection, connection.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchall() if cursor.description else None

def refused(statement, **login):
    try:
        run(statement, **login)
    except psycopg2.Error:
        return
    sys.exit(f"not refused: {statement} with {login}")

text = f"{token} \N{ELEPHANT}"
for mode in ("require", "disable"):
    run("SELECT 1", sslmode=mode)
if step == "write":
    run("CREATE TABLE IF NOT EXISTS public.tokens (token text); INSERT INTO tokens VALUES (%s)", text)
if step == "intrude":
    run("CREATE TABLE IF NOT EXISTS own (n int)")
    refused("SELECT * FROM tokens")
    refused("SELECT 1", dbname=other)
    refused("SELECT 1", dbname=other, user=other)
    refused("SELECT 1", dbname="postgres")
    refused("SELECT 1", user="postgres")
    refused("SELECT 1", password="wrong")
    refused(f'SET ROLE "{other}:owner"')
    if run("SELECT rolname FROM pg_roles WHERE rolcreatedb AND pg_has_role(oid, 'member')"):
        sys.exit("the account may create databases")
    refused("SELECT pg_read_file('PG_VERSION')")
elif (text,) not in run("SELECT token FROM tokens"):
    sys.exit("the table lacks the token")
END

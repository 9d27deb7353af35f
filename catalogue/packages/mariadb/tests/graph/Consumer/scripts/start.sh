#!/bin/bash
# The URL stays in the environment, because others can read the arguments of a process.
exec /usr/bin/python3 - <<'END'
import os, sys, urllib.parse, pymysql

step, token, other = (os.environ.get(name) for name in ("step", "token", "other"))
url = urllib.parse.urlsplit(os.environ["mysql_0_url"])
own = dict(host=url.hostname, port=url.port, user=url.username, password=url.password, database=url.path[1:])

def run(statement, *values, **login):
    with pymysql.connect(**own | login, autocommit=True) as connection, connection.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchall()

def refused(statement, **login):
    try:
        run(statement, **login)
    except pymysql.Error:
        return
    sys.exit(f"not refused: {statement} with {login}")

text = f"{token} \N{ELEPHANT}"
if step == "write":
    run("CREATE TABLE IF NOT EXISTS tokens (token text)")
    run("INSERT INTO tokens VALUES (%s)", text)
    if run("SELECT CONVERT_TZ(NOW(), 'UTC', 'Europe/Paris')") == ((None,),):
        sys.exit("the server knows no time zones")
if step == "intrude":
    run("CREATE TABLE IF NOT EXISTS own (n int)")
    refused("SELECT * FROM tokens")
    refused(f"SELECT * FROM `{other}`.tokens")
    refused("SELECT 1", database=other, user=other)
    refused("SELECT * FROM mysql.global_priv")
    refused("SELECT 1", user="root", password="")
    refused("SELECT 1", password="wrong")
elif (text,) not in run("SELECT token FROM tokens"):
    sys.exit("the table lacks the token")
END

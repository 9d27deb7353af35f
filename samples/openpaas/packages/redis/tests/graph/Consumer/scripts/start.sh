#!/bin/bash
# The URL stays in the environment, because others can read the arguments of a process.
exec /usr/bin/python3 - <<'END'
import os, sys, redis

step, token, other, url = (os.environ.get(name) for name in ("step", "token", "other", "redis_0_url"))
own = redis.from_url(url, decode_responses=True)
address = {"host": os.environ["redis_0_ip"], "port": int(os.environ["redis_0_port"])}

def refused(what, client, *command):
    try:
        client.execute_command(*command)
    except (redis.AuthenticationError, redis.ResponseError):
        return
    sys.exit(f"not refused: {what}")

if step == "write":
    own.set("token", token)
if step == "intrude":
    own.set("own", 1)
    for number in range(16):
        if own.eval("redis.call('SELECT', ARGV[1]); return redis.call('EXISTS', 'token')", 0, number):
            sys.exit(f"database {number} has the key of {other}")
    own.flushall()
    refused("no password", redis.Redis(**address), "GET", "own")
    refused(f"the account of {other}", own, "AUTH", other, os.environ["redis_0_password"])
    refused("another folder", own, "CONFIG", "SET", "dir", f"../{other}")
    refused("another account", own, "ACL", "SETUSER", "more")
elif own.get("token") != token:
    sys.exit("the key token is missing or has another value")
END

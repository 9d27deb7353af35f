#!/bin/bash
exec /usr/bin/python3 - <<'END'
import os, sys, urllib.parse, pymemcache

step, token = os.environ["step"], os.environ["token"].encode()
url = urllib.parse.urlsplit(os.environ["memcached_0_url"])
own = pymemcache.Client((url.hostname, url.port), default_noreply=False)

if step == "write":
    own.set("token", token)
if step == "intrude":
    if own.get("token"):
        sys.exit("both consumers have the same keys")
    print("memcached has no accounts")
    sys.exit(77)
if own.get("token") != token:
    sys.exit("the key token is missing or has another value")
END

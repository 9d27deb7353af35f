#!/bin/bash
# The URL stays in the environment, because others can read the arguments of a process.
exec /usr/bin/python3 - <<'END'
import os, sys, pika

step, token, other, url = (os.environ.get(name) for name in ("step", "token", "other", "amqp_0_url"))

def connect(**login):
    parameters = pika.URLParameters(url)
    for name, value in login.items():
        setattr(parameters, name, value)
    return pika.BlockingConnection(parameters)

def refused(what, **login):
    try:
        connect(**login)
    except pika.exceptions.AMQPConnectionError:
        return
    sys.exit(f"not refused: {what}")

with connect() as connection:
    channel = connection.channel()
    channel.queue_declare("tokens", durable=True)
    if step == "write":
        channel.confirm_delivery()
        channel.basic_publish("", "tokens", token, pika.BasicProperties(delivery_mode=2))
    # Messages without an acknowledgement return to the queue.
    found = [body.decode() for body in iter(lambda: channel.basic_get("tokens")[2], None)]

if step == "intrude":
    if found:
        sys.exit(f"the queue has the messages of {other}")
    refused(f"the virtual host of {other}", virtual_host=other)
    refused(f"the account of {other}", virtual_host=other,
            credentials=pika.PlainCredentials(other, os.environ["amqp_0_password"]))
    refused("guest", virtual_host="/", credentials=pika.PlainCredentials("guest", "guest"))
elif token not in found:
    sys.exit("the queue lacks the token")
END

"""Kills the agent of this container, and requests the page of orders until the next agent has adopted the program.

It runs inside the container, because the published port of a lab passes through the agent.
"""
import glob
import json
import os
import signal
from urllib.request import urlopen

FOLDER = "/var/lib/roboconf-agent"


def count_starts():
    with open(f"{FOLDER}/agent.log") as log:
        return log.read().count("connected to the broker")


with open(glob.glob(f"{FOLDER}/services/*/service.json")[0]) as record:
    program = json.load(record)["process"]["pid"]

with open(f"/proc/{program}/stat") as stat:
    agent = int(stat.read().rpartition(")")[2].split()[1])

before = count_starts()
os.kill(agent, signal.SIGKILL)

answers = set()
while count_starts() == before or len(answers) < 2:
    answers.add(urlopen("http://127.0.0.1:8000/").read())

print("no request failed")

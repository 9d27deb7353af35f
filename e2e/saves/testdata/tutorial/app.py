import os
from contextlib import closing

import psycopg2
from flask import Flask, request

app = Flask(__name__)


def sql(statement, *values):
    with closing(psycopg2.connect(os.environ["DATABASE_URL"])) as db, db, db.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchall() if cursor.description else []


@app.route("/", methods=["GET", "POST"])
def notes():
    if request.method == "POST":
        sql("INSERT INTO notes VALUES (%s)", request.form["note"])
    return "VERSION Notes: " + ", ".join(text for text, in sql("SELECT text FROM notes")) + "\n", {"Content-Type": "text/plain"}


if __name__ == "__main__":
    sql("CREATE TABLE IF NOT EXISTS notes (text text)")

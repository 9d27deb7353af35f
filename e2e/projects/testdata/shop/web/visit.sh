#!/bin/sh
# Counts the visit in the database, and leaves the count in the shared volume.
printf 'Content-Type: text/plain\r\n\r\n'
printf 'AUTH %s\r\nINCR visits\r\nQUIT\r\n' "$PASSWORD" | nc "$DATABASE" 6379 | tr -cd 0-9 | tee /assets/visits.txt

#!/bin/bash
# Applies the new SQL files of the folder migrations. sqlfiles.go replaces this head with these variables:
# client is the command that reads SQL, history the table of applied files, and list_tables the query for all tables.
# up_marker and down_marker match the lines that begin the sections of a file, and plain_down a comment that may do so.
# skipped matches the statements to leave out, and rewrite is a sed script.
# shellcheck disable=SC2154

set -o pipefail
cd migrations || exit

sql() { eval "$client"; }
fail() { echo "Error: $*" >&2; exit 1; }
quote() { printf "'%s'" "${1//\'/\'\'}"; }

up_section() {
  sed -E "1s/^\xEF\xBB\xBF//; s/\r$//" "$1" | awk -v up="$up_marker" -v down="$down_marker" -v plain="$plain_down" '
    tolower($0) ~ up { has_up = 1; is_down = 0 }
    tolower($0) ~ down || (has_up && tolower($0) ~ plain) { is_down = 1 }
    !is_down'
}

code() { up_section "$1" | sed -E "/^\s*--/d" | tr -d "[:space:]"; }
checksum() { code "$1" | sha256sum | cut -c1-64; }
rewritten() { up_section "$1" | sed -E "$rewrite"; }

# rolls_back succeeds if a file ends the transaction that records it. A procedure may roll back when it is called.
rolls_back() {
  grep -qiE "^\s*rollback( work| transaction)?\s*;" <(up_section "$1") &&
    ! grep -qiE "\b(procedure|function)\b" <(up_section "$1")
}

statements() {
  rewritten "$1" | sed -E "/^\s*($skipped)/I{:a; /;/!{\$d; N; s/\n(\s*create table)/;\1/I; ba}; s/[^;]*;//}" |
    if [[ $client = psql* ]]; then cat; else
      sed -E "s/^-- *\+\w+ StatementBegin.*/DELIMITER @@@/I; s/^-- *\+\w+ StatementEnd.*/@@@\nDELIMITER ;/I"
    fi
}

insert() { echo "INSERT INTO $history (name, checksum) VALUES ($(quote "$1"), '$2');"; }
read_history() { applied=$(sql <<<"SELECT concat(checksum, name) FROM $history") || exit; }
is_recorded() { grep -qxF "$2$1" <<<"$applied"; }

# A file is recorded with this checksum while it runs. The row keeps a second job from running it, and stays if a
# failure cannot be rolled back.
unfinished=$(printf "%064d" 0)

# A file such as 2_x_down.sql only undoes a migration if another file has its number.
mapfile -t files < <(find . -maxdepth 2 -name "*.sql" -printf "%P\n" |
  grep -E "^V?[0-9][^/]*(/up|/migration)?\.sql$" | grep -viE "\.(down|undo)\." |
  sed -E "s/^V?([0-9]+([._-][0-9]+)*).*/\1 &/" | sort -k1,1V -k2 |
  awk '{ key[NR] = $1 ""; count[$1]++; sub(/^[^ ]* /, ""); name[NR] = $0 }
    END { for (n = 1; n <= NR; n++)
      if (count[key[n]] == 1 || tolower(name[n]) !~ /[_.-](down|undo|rollback)\.sql$/) print name[n] }')

tables=$(sql <<<"$list_tables") || exit
grep -qx "${history#*.}" <<<"$tables" || sql <<<"CREATE TABLE $history (name varchar(255) PRIMARY KEY,
  checksum char(64) NOT NULL, applied_at timestamp DEFAULT CURRENT_TIMESTAMP)" || exit
read_history

existing=$(for file in "${files[@]}"; do up_section "$file"; done | tr -d '"\140' | tr -s "[:space:]" " " |
  grep -oiP "create table (if not exists )?(\w+\.)?\K\w+" | grep -ixF -f <(echo "$tables") | sed -n 1p)

if [[ $existing && ! $applied ]]; then
  [[ $MIGRATIONS_BASELINE ]] || fail "the table $existing exists, but no migration is recorded;" \
    "name the last file that the database has: roboconf config set MIGRATIONS_BASELINE=FILE"
  grep -qxF "$MIGRATIONS_BASELINE" < <(printf "%s\n" "${files[@]}") ||
    fail "MIGRATIONS_BASELINE is $MIGRATIONS_BASELINE, which is not the name of a migration"

  rows=$(for file in "${files[@]}"; do
    insert "$file" "$(checksum "$file")"
    [[ $file != "$MIGRATIONS_BASELINE" ]] || break
  done)
  sql <<<"BEGIN; $rows COMMIT;" || exit
  echo "recorded the files up to $MIGRATIONS_BASELINE without running them"
  read_history
fi

partial=$(sed -n "s/^$unfinished//p" <<<"$applied" | sed -n 1p)
[[ ! $partial ]] || fail "$partial was only partly applied; undo its changes, then run in the database:" \
  "DELETE FROM $history WHERE name = $(quote "$partial")"

pending=()
for file in "${files[@]}"; do
  sum=$(checksum "$file")
  if is_recorded "$file" "$sum"; then
    :
  elif grep -qxF "$file" < <(cut -c65- <<<"$applied"); then
    fail "$file was changed after it was applied; restore it, and put the change into a new file"
  elif [[ ! $(code "$file") ]]; then
    echo "skipped $file, because it has no statements yet"
  elif earlier=$(grep -m1 "^$sum" <<<"$applied") && [[ ! -e ${earlier:64} ]]; then
    fail "$file was applied as ${earlier:64}; restore that name"
  elif grep -qiE "^[^-]*\b(drop|delete|truncate)\b" < <(up_section "$file" | sed -nE "/$plain_down/I,\$p"); then
    fail "$file seems to undo its changes; begin it with the line \"-- Up\", or remove the comment of its last part"
  elif rolls_back "$file"; then
    fail "$file has a ROLLBACK, after which its changes could not be recorded; remove that statement"
  else
    pending+=("$file")
  fi
done

for file in "${pending[@]}"; do
  sum=$(checksum "$file")
  begin="BEGIN;"
  grep -qiE "^\s*--.*(no ?transaction\b|transaction:false)|^[^-]*\bconcurrently\b" <(up_section "$file") && begin=
  grep -iE "^\s*($skipped)" <(rewritten "$file") | awk -v file="$file" '{ print file ": left out", $1, $2 }'

  script=$(echo "$begin"; insert "$file" "$unfinished"; statements "$file") || exit
  finish="UPDATE $history SET checksum = '$sum' WHERE name = $(quote "$file"); ${begin:+COMMIT;}"
  if ! errors=$(printf "%s\n;\n%s\n" "$script" "$finish" | sql 2>&1 >/dev/null); then
    echo "$errors" >&2
    fail "$file failed: $(grep -m1 ERROR <<<"$errors")"
  fi

  read_history
  is_recorded "$file" "$sum" || fail "$file did not run to its end; look for ROLLBACK or an unclosed comment"
  echo "applied $file"
done

echo "the database is up to date"

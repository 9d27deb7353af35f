#!/bin/bash
# Applies the new SQL files of the folder migrations. sqlfiles.go replaces this head with these variables:
# client is the command that reads SQL, history the table of applied files, and list_tables the query for all tables.
# down_marker matches the line that ends the up section, skipped the statements to leave out, and rewrite is a sed script.
# shellcheck disable=SC2154

set -o pipefail
cd migrations || exit
sql() { eval "$client"; }
fail() { echo "Error: $*" >&2; exit 1; }
quote() { printf "'%s'" "${1//\'/\'\'}"; }
up_section() {
  sed -E "1s/^\xEF\xBB\xBF//; s/\r$//" "$1" | awk -v marker="$down_marker" 'tolower($0) ~ marker { down = 1 } !down'
}
checksum() { up_section "$1" | sed -E "/^\s*--/d" | tr -d "[:space:]" | sha256sum | cut -c1-64; }
statements() {
  up_section "$1" | sed -E -e "$rewrite" -e "/^\s*($skipped)/I{:a; /;/!{\$d; N; ba}; s/[^;]*;//}" |
    if [[ $client = psql* ]]; then cat; else
      sed -E "s/^-- *\+\w+ StatementBegin.*/DELIMITER @@@/I; s/^-- *\+\w+ StatementEnd.*/@@@\nDELIMITER ;/I"
    fi
}
record() {
  echo "DELETE FROM $history WHERE name = $(quote "$1");"
  echo "INSERT INTO $history (name, checksum) VALUES ($(quote "$1"), '$(checksum "$1")');"
}

# A file such as 2_x_down.sql only undoes a migration if another file has its number.
mapfile -t files < <(find . -maxdepth 2 -name "*.sql" -printf "%P\n" |
  grep -E "^V?[0-9][^/]*(/up|/migration)?\.sql$" | grep -viE "\.(down|undo)\." |
  sed -E "s/^V?([0-9]+([._-][0-9]+)*).*/\1 &/" | sort -k1,1V -k2 |
  awk '{ key[NR] = $1 ""; count[$1]++; sub(/^[^ ]* /, ""); name[NR] = $0 }
    END { for (n = 1; n <= NR; n++)
      if (count[key[n]] == 1 || tolower(name[n]) !~ /[_.-](down|undo|rollback)\.sql$/) print name[n] }')

tables=$(sql <<<"$list_tables") || exit
existing=$(for file in "${files[@]}"; do up_section "$file"; done | tr -d '"\140' | tr -s "[:space:]" " " |
  grep -oiP "create table (if not exists )?(\w+\.)?\K\w+" | grep -ixF -f <(echo "$tables") | sed -n 1p)

baseline=
if [[ $existing && $MIGRATIONS_BASELINE ]]; then
  baseline=${MIGRATIONS_BASELINE#./}
  printf "%s\n" "${files[@]}" | grep -xF "$baseline" >/dev/null ||
    fail "MIGRATIONS_BASELINE is $baseline, which is not a migration"
elif [[ $existing ]] && ! grep -qx "${history#*.}" <<<"$tables"; then
  fail "the table $existing exists, but no migration is recorded; name the last file that the database has:" \
    "roboconf config set MIGRATIONS_BASELINE=FILE"
fi

grep -qx "${history#*.}" <<<"$tables" || sql <<<"CREATE TABLE $history (name varchar(255) PRIMARY KEY,
  checksum char(64) NOT NULL, applied_at timestamp DEFAULT CURRENT_TIMESTAMP)" || exit
applied=$(sql <<<"SELECT concat(checksum, name) FROM $history") || exit

pending=()
for file in "${files[@]}"; do
  if grep -qxF "$(checksum "$file")$file" <<<"$applied"; then
    :
  elif [[ $baseline ]]; then
    record "$file" | sql || exit
    echo "recorded $file without running it"
  elif cut -c65- <<<"$applied" | grep -xF "$file" >/dev/null; then
    fail "$file was changed after it was applied; restore it, and put the change into a new file"
  elif earlier=$(grep -m1 "^$(checksum "$file")" <<<"$applied") && [[ ! -e ${earlier:64} ]]; then
    fail "$file was applied as ${earlier:64}; restore that name"
  else
    pending+=("$file")
  fi
  [[ $file != "$baseline" ]] || baseline=
done

for file in "${pending[@]}"; do
  begin="BEGIN;"
  grep -qiE "no ?transaction|transaction:false|^[^-]*\bconcurrently\b" <(up_section "$file") && begin=
  errors=$({ echo "$begin"; statements "$file"; echo ";"; record "$file"; echo "${begin:+COMMIT;}"; } |
    sql 2>&1 >/dev/null) || { echo "$errors" >&2; fail "$file failed: $(grep -m1 ERROR <<<"$errors")"; }
  echo "applied $file"
done

echo "the database has all ${#files[@]} migrations"

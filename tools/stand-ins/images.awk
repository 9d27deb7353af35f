# Prints the images that Dockerfiles and Compose files name. Variables have their default values.
function expand(text,    inner, name) {
	gsub(/["'\r]/, "", text)
	while (match(text, /\$\{[^}]*\}|\$[A-Za-z_0-9]+/)) {
		inner = substr(text, RSTART + 1, RLENGTH - 1)
		gsub(/[{}]/, "", inner)
		name = inner
		sub(/:?-.*/, "", name)
		sub(/^[^-]*-?/, "", inner)
		text = substr(text, 1, RSTART - 1) (name in args ? args[name] : inner) substr(text, RSTART + RLENGTH)
	}
	return text
}
function found(image) {
	image = expand(image)
	sub(/^[^\/]*\.[^\/]*\/library\//, "", image)
	if (image ~ /^[^\/]*\.[^\/]*\/docker\/dockerfile/) sub(/^[^\/]*\//, "", image)
	if (!(image in stages) && image !~ /:(-|$)/) print image
}
FNR == 1 { split("", args); split("", stages) }
/^# *syntax *=/ { sub(/^[^=]*= */, ""); found($1) }
$1 == "ARG" && split($2, pair, "=") == 2 { args[pair[1]] = expand(pair[2]) }
toupper($1) == "FROM" { found($2 ~ /^--/ ? $3 : $2); if (toupper($(NF - 1)) == "AS") stages[$NF] }
$1 == "image:" { found($2) }

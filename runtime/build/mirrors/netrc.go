package mirrors

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// login is an entry of .netrc, which pip, uv, Poetry, Pipenv and Go read from the file in NETRC.
type login struct{ machine, name, password string }

// readNetrc writes a .netrc for the step with the logins for the mirrors that were recorded so far. It drops the
// default entry of the user's file, because that entry applies to any host.
func (s *Settings) readNetrc() {
	var text strings.Builder
	for _, l := range append(s.logins, parseNetrc(s.readText(cmp.Or(s.env["NETRC"], s.homePath(".netrc"))))...) {
		// Go does not understand quotes in .netrc. A password that needs them remains in its URL.
		plain := l.name != "" && l.password != "" && !strings.ContainsAny(l.name+l.password, " \t\n")
		if plain && slices.Contains(s.mirrorHosts, l.machine) {
			fmt.Fprintf(&text, "machine %s login %s password %s\n", l.machine, l.name, s.recordCredential(l.password))
		}
	}

	if text.Len() > 0 {
		s.exportVariable("NETRC", s.addFile("netrc", text.String()))
	}
}

// netrcIgnoredPattern matches comments and macros. A macro ends at an empty line ("The .netrc file" of GNU Inetutils).
var netrcIgnoredPattern = regexp.MustCompile(`(?m)^[ \t]*#.*|(^|\s)macdef[ \t].*(\n.+)*`)

// parseNetrc returns the machine, user name and password of each entry in the text of a .netrc file. It stops at the
// default entry, which it leaves out.
func parseNetrc(text string) (list []login) {
	words := strings.Fields(netrcIgnoredPattern.ReplaceAllString(text, " "))
	for n := 0; n+1 < len(words) && words[n] != "default"; n++ {
		key := words[n]
		value := words[n+1]
		switch {
		case key == "machine":
			list = append(list, login{machine: value})
			n++
		case (key == "login" || key == "user") && list != nil:
			list[len(list)-1].name = value
			n++
		case key == "password" && list != nil:
			list[len(list)-1].password = value
			n++
		}
	}

	return list
}

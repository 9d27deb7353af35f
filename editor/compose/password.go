package compose

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// passwordBefore matches the text before a password in commands of databases and of curl: -pWORD, -a WORD,
	// -u USER:WORD, IDENTIFIED BY 'WORD', PASSWORD 'WORD'.
	passwordBefore = regexp.MustCompile(`(?:(?:^|\s)(?:-p|-[aP]\s+|(?:-u|--user)[\s=]*["']?[\w.-]+:)|` +
		`(?i:identified by|password)\s+)["']?$`)
	// loginStart matches USER: and USER/ at the start of a value.
	loginStart = regexp.MustCompile(`^[\w.-]+[:/]$`)
	// databaseBefore matches the text before the database of a URL.
	databaseBefore = regexp.MustCompile(`(?i)(?:sql\w*|mongo\w*|postgres|mariadb|amqps?)(?:\+\w+)?://[^/\s]*/$`)
	nameStart      = regexp.MustCompile(`[\w.-]$`)
	nameEnd        = regexp.MustCompile(`^[\w.-]`)
)

// occurrence is a place in a text with the same characters as a secret.
type occurrence struct{ key, before, after string }

// occurrences returns the places of a secret in a text. key names the text.
func occurrences(key, text, secret string) (found []occurrence) {
	for at := 0; secret != ""; {
		i := strings.Index(text[at:], secret)
		if i < 0 {
			break
		}
		found = append(found, occurrence{key, text[:at+i], text[at+i+len(secret):]})
		at += i + len(secret)
	}
	return found
}

// isWord reports whether the occurrence is not a part of a longer name.
func (o occurrence) isWord() bool {
	return !nameStart.MatchString(o.before) && !nameEnd.MatchString(o.after)
}

// isPassword reports whether only a password can be at this place.
func (o occurrence) isPassword() bool {
	before := o.before
	if flag.MatchString(o.key) {
		before = o.key + " " + before
	}
	login := strings.HasSuffix(before, ":") && strings.HasPrefix(o.after, "@") ||
		strings.HasSuffix(variableOf(o.key), "AUTH") && o.after == "" && (before == "" || loginStart.MatchString(before))
	return login || passwordBefore.MatchString(before) && itemEnd.MatchString(o.after)
}

// isName reports whether the occurrence is a user, a database, a host or the like.
func (o occurrence) isName() bool {
	if !o.isWord() || o.isPassword() {
		return false
	}
	key, _ := keyAt(o.key, o.before)
	return strings.HasSuffix(o.before, "://") || databaseBefore.MatchString(o.before) ||
		kindOf(key) != unknownKey && !secretName(key, "?")
}

// findNames records the secrets that are names too, such as a password that equals its user. A generated value is
// never a name, because some services take a token as user.
func (c *conversion) findNames() {
	c.vault.names = map[string]bool{}
	var values []value
	for _, s := range c.services {
		values = append(values, s.values()...)
	}
	for _, e := range c.vault.entries {
		isName := func(v value) bool { return slices.ContainsFunc(occurrences(v.key, v.text, e.value), occurrence.isName) }
		_, isService := c.project.Services[e.value]
		if !random(e.value) && (isService || slices.ContainsFunc(values, isName)) {
			c.vault.names[e.value] = true
		}
	}
}

// known replaces the known secrets in a text. key names the text.
func (v *vault) known(service, key, text string) string {
	for _, e := range v.entries {
		if !e.secret && !doubtful("", e.value) {
			continue
		}
		for _, o := range slices.Backward(occurrences(key, text, e.value)) {
			if v.isSecretAt(e.value, o) {
				text = o.before + v.likeliest(service, text, e.value) + text[len(o.before)+len(e.value):]
			}
		}
	}
	return text
}

// holder is a variable of a service whose whole value is a secret.
type holder struct{ service, variable, sign string }

// likeliest returns the character for a secret inside a text of a service; "" if no secret has the value. Of several
// with that value it prefers the one of the service that the text names as a host, then its own one, because they
// differ once users choose new passwords.
func (v *vault) likeliest(service, text, value string) (sign string) {
	if i := slices.IndexFunc(v.entries, func(e entry) bool { return e.value == value }); i >= 0 {
		sign = string(rune(firstSign + i))
	}
	best := -1
	for _, h := range v.holders {
		if e, _ := v.find(first(h.sign)); e.value != value {
			continue
		}
		score := 0
		if slices.ContainsFunc(occurrences("", text, h.service), occurrence.isHost) {
			score += 4
		}
		if h.service == service {
			score += 2
		}
		if strings.Contains(h.variable, "ROOT") == strings.Contains(text, "root") {
			score++
		}
		if score > best {
			best, sign = score, h.sign
		}
	}
	return sign
}

// isHost reports whether the occurrence is at the place of a host.
func (o occurrence) isHost() bool {
	certain, _ := mention{}.isHost(o.key, o.before, o.after)
	return certain && o.isWord()
}

// isSecretAt reports whether an occurrence is the secret. Names, short values and plain words also occur by chance, so
// they count only at the place of a password.
func (v *vault) isSecretAt(secret string, o occurrence) bool {
	switch {
	case o.isPassword():
		return true
	case v.names[secret], len(secret) < 6, plainWord.MatchString(secret):
		return false
	case doubtful("", secret):
		return true
	}
	return o.isWord() && !strings.HasSuffix(o.before, "/") && !strings.HasPrefix(o.after, "/")
}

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
		slices.Contains(keyWords(o.key), "AUTH") && o.after == "" && (before == "" || loginStart.MatchString(before))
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
func (v *vault) known(key, text string) string {
	for i, e := range v.entries {
		if !e.secret && !doubtful("", e.value) {
			continue
		}
		for _, o := range slices.Backward(occurrences(key, text, e.value)) {
			if v.isSecretAt(e.value, o) {
				text = o.before + string(rune(firstSign+i)) + text[len(o.before)+len(e.value):]
			}
		}
	}
	return text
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

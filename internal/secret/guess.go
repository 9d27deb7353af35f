package secret

import (
	"net/url"
	"regexp"
	"strings"
)

// falsePositivePattern matches harmless words that would otherwise match secretNamePattern.
var falsePositivePattern = regexp.MustCompile(`(?i)bypass|compass|oldpwd|proxy_pass|key_(prefix|path|size|length|name|header)`)

var secretNamePattern = regexp.MustCompile(
	`(?i)pass(word|wd|phrase)|secret|token|credential|(^|_)(pw|salt)($|_)|(pass|pwd)\d*($|_)|key(\d*$|_base)|` +
		`(api|access|private|signing|encryption|license|master)_?key`)

var (
	privateNamePattern = regexp.MustCompile(`(?i)private|webhook|(^|_)(dsn|auth|keys)$|_key_`)
	longWordPattern    = regexp.MustCompile(`[A-Za-z0-9+]{20,}`)
	inlineKeyPattern   = regexp.MustCompile(`(?i)private.key|(password|pwd|secret|token|api.?key)"?\s*[=:]|` +
		`[?&;]([\w-]*(key|signature)|sig|auth|pass)=`)
)

// IsLikely reports whether a variable seems to contain a secret. That is the case if its name suggests one, or if its
// value is a URL with a user, contains a setting such as password=, or has a word of at least 20 characters with a
// digit. The values "", "true" and "false" are never secrets.
func IsLikely(name, value string) bool {
	if value == "" || strings.EqualFold(value, "true") || strings.EqualFold(value, "false") {
		return false
	}

	if address, err := url.Parse(value); err == nil && address.User != nil && address.Host != "" {
		return true
	}

	isPrivate := privateNamePattern.MatchString(falsePositivePattern.ReplaceAllString(name, "")) &&
		!strings.HasSuffix(name, "_FILE")
	return IsName(name) || isPrivate || inlineKeyPattern.MatchString(value) ||
		strings.ContainsAny(strings.Join(longWordPattern.FindAllString(value, -1), ""), "0123456789")
}

// IsName reports whether the name of a variable suggests that it contains a secret.
func IsName(name string) bool {
	upper := strings.ToUpper(name)
	return secretNamePattern.MatchString(falsePositivePattern.ReplaceAllString(name, "")) &&
		upper != "PWD" && !strings.HasSuffix(upper, "_FILE")
}

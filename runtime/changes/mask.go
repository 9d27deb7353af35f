package changes

import (
	"path"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/internal/secret"
)

const mask = "***"

var (
	privateFilePattern = regexp.MustCompile(`(?i)(^|/)(\.env(rc|\..*)?|[^/]*\.(env|pem|key|p12|pfx|jks|keystore|tfvars|secret)|` +
		`id_(rsa|dsa|ecdsa|ed25519)|\.(netrc|npmrc|pypirc|pgpass|htpasswd)|kubeconfig)$|(^|/)\.?secrets?/`)
	codeFilePattern = regexp.MustCompile(`\.(py|rb|go|rs|java|kt|scala|cs|php|[cm]?[jt]sx?|vue|exs?|c|cc|cpp|h|swift)$`)

	identifierPattern    = regexp.MustCompile(`[A-Za-z_][\w.-]*`)
	separatorPattern     = regexp.MustCompile(`^["'\])]*[\s=:,>]*`)
	stringLiteralPattern = regexp.MustCompile(`"(\\.|[^"\\])*("|$)|'(\\.|[^'\\])*('|$)|` + "`[^`]*(`|$)")
	harmlessValuePattern = regexp.MustCompile(`^["']?(\$\{(secret:|env:)?[\w.-]+\}|\{\{[\w .]+\}\}|true|false|)["']?[;,]?$`)
	inlineSecretPattern  = regexp.MustCompile(`(://)[^/\s]+(@)|(\$\{sealed:)[^}]*(\})|(?i:([?&]sig(?:nature)?=|bearer ))[^&\s"']+`)
	dsnPasswordPattern   = regexp.MustCompile(`:[^\s"']+(@(tcp|unix)\()`) // a DSN of go-sql-driver/mysql
	longWordPattern      = regexp.MustCompile(`[A-Za-z0-9+]{20,}`)
)

// IsPrivate reports whether the name of a file suggests that it contains keys or passwords.
func IsPrivate(name string) bool {
	base := path.Base(name)
	return !codeFilePattern.MatchString(name) &&
		(privateFilePattern.MatchString(name) || secret.IsName(strings.TrimSuffix(base, path.Ext(base))))
}

// HasPrivateKey reports whether a text contains a private key in PEM or PGP format.
func HasPrivateKey(text string) bool {
	return strings.Contains(text, "PRIVATE KEY-----") || strings.Contains(text, "PRIVATE KEY BLOCK-----")
}

// maskedLines returns the lines of a file, with everything masked that looks like a secret. After a name such as
// PASSWORD, it masks the string literals in source code, and the whole value in any other file. A value continues in
// lines that are indented further, after a backslash, within triple quotes, and in a following line "value:".
func maskedLines(name, content string) (lines []string) {
	isCode := codeFilePattern.MatchString(name)

	// depth is the indentation of the line that has the name of a secret, or -1 outside of its value.
	depth := -1
	joined := false
	quoted := false
	for line := range strings.Lines(content) {
		line = strings.TrimRight(line, "\r\n")
		body := strings.TrimLeft(line, " \t")
		indent := len(line) - len(body)
		masked := line
		switch {
		case body == "":
		case quoted:
			masked = line[:indent] + mask
		case depth >= 0 && (indent > depth || joined || strings.HasPrefix(strings.TrimLeft(body, `"<`), "value")):
			masked = line[:indent] + maskValue(body, isCode)
		default:
			depth = -1
			if at := secretValueIndex(line); at >= 0 {
				masked = line[:at] + maskValue(line[at:], isCode && !endsInStringOrComment(line[:at]))
				depth = indent
			}
		}

		joined = strings.HasSuffix(line, `\`)

		if depth >= 0 && (strings.Count(line, `"""`)+strings.Count(line, "'''"))%2 == 1 {
			quoted = !quoted
		}

		lines = append(lines, maskByShape(masked))
	}

	return lines
}

// secretValueIndex returns the index of the value that follows the first name of a secret in a line, or -1 if the line
// has no such name.
func secretValueIndex(line string) int {
	for _, at := range identifierPattern.FindAllStringIndex(line, -1) {
		name := line[at[0]:at[1]]
		ofLanguage := name == "secret" &&
			(strings.HasSuffix(line[:at[0]], "${") || strings.HasSuffix(line[:at[0]], "random["))
		if !ofLanguage && secret.IsLikely(underscoreReplacer.Replace(name), "value") {
			return at[1] + len(separatorPattern.FindString(line[at[1]:]))
		}
	}

	return -1
}

var underscoreReplacer = strings.NewReplacer(".", "_", "-", "_")

// endsInStringOrComment reports whether the start of a line of source code ends inside a string literal or a comment.
func endsInStringOrComment(start string) bool {
	open := func(quote string) bool { return strings.Count(start, quote)%2 == 1 }
	return open(`"`) || open("'") || open("`") || strings.Contains(start, "#") || strings.Contains(start, "//")
}

// maskValue masks the value of a secret. It keeps references to variables, booleans and empty values. In source code,
// it masks only string literals.
func maskValue(value string, isCode bool) string {
	switch {
	case harmlessValuePattern.MatchString(value):
		return value
	case isCode:
		return stringLiteralPattern.ReplaceAllString(value, `"`+mask+`"`)
	}
	return mask
}

// maskByShape masks text whose form suggests a secret: credentials in URLs, sealed values and long random words.
func maskByShape(line string) string {
	line = inlineSecretPattern.ReplaceAllString(line, "${1}${3}${5}"+mask+"${2}${4}")
	line = dsnPasswordPattern.ReplaceAllString(line, ":"+mask+"${1}")
	return longWordPattern.ReplaceAllStringFunc(line, func(w string) string {
		if strings.ContainsAny(w, "0123456789") {
			return mask
		}
		return w
	})
}

package compose

import (
	"regexp"
	"strings"
)

// set returns a set of words.
func set(words string) map[string]bool {
	all := map[string]bool{}
	for _, w := range strings.Fields(words) {
		all[w] = true
	}
	return all
}

// The words in the name of a variable show whether its value is a secret: MASTER_KEY is one, KEY_PREFIX and
// PASSWORD_MIN_LENGTH are not.
var (
	secretWords = set(`PASS PW KEY KEYS CRED CREDS SALT PEPPER COOKIE PIN APIKEY APPKEY ACCESSKEY SECRETKEY PRIVATEKEY
		MASTERKEY LICENSEKEY ENCRYPTIONKEY SIGNINGKEY AUTHKEY`)
	// secretEnds matches the end of words such as DBPASSWORD.
	secretEnds = regexp.MustCompile(`(?:PASSWORDS?|PASSWD|PASSPHRASE|PWD|SECRETS?|TOKENS?|CREDENTIALS?|[^YM]PASS)$`)
	// aboutSecrets are words after which the value only describes a secret.
	aboutSecrets = set(`MIN MAX LEN LENGTH SIZE COUNT LIMIT TTL EXPIRY EXPIRE EXPIRES EXPIRATION LIFETIME LIFESPAN AGE
		TIMEOUT DURATION DAYS HOURS MINUTES SECONDS SECS MS INTERVAL ROTATION POLICY ROUNDS COST ITERATIONS ALG ALGO
		ALGORITHM TYPE FORMAT METHOD MODE ENABLE ENABLED DISABLE DISABLED REQUIRE REQUIRED ALLOWED FILE PATH DIR FOLDER
		URL URLS URI ENDPOINT HEADER NAME PREFIX SUFFIX ISSUER AUDIENCE STRENGTH HASHER SERVER HOST PORT REALM RESET
		LOGIN SERVICE PROVIDER CLASS CONVERTER SERIALIZER DESERIALIZER SERDE ENCODER FACTORY HANDLER STRATEGY
		LOCATION FILENAME`)
	// openWords are words before KEY or TOKEN that mean that it is not a secret.
	openWords = set(`PUBLIC PRIMARY FOREIGN SORT PARTITION ROUTING CACHE MIN MAX NUM HOT`)
	hump      = regexp.MustCompile(`([a-z0-9])([A-Z])`)
	truth     = regexp.MustCompile(`(?i)^(?:|0|1|true|false|yes|no|on|off|none|null)$`)
	// webhook matches names of addresses that are secret, because knowing them is enough to get access.
	webhook = regexp.MustCompile(`(?i)webhook(?:_?url)?$`)
	// passwordWord matches the words for secrets that people choose, and that can therefore look like anything.
	passwordWord = regexp.MustCompile(`PASS|PW`)
	// className matches the name of a class with its packages, as Java, Python and PHP write it.
	className = regexp.MustCompile(`^(?:(?:[a-z][a-z0-9_]{0,24}\.){2,}|(?:[A-Z][A-Za-z0-9]*\\){2,})` +
		`(?:[A-Z]+[a-z][a-z0-9]*\$?)+[A-Z]*$`)
	dottedName = regexp.MustCompile(`^[A-Za-z][A-Za-z_-]{0,24}[0-9]{0,2}(?:\.[A-Za-z][A-Za-z_-]{0,24}[0-9]{0,2})+$`)
	// keyFile matches the path of a file that contains a secret.
	keyFile = regexp.MustCompile(`^(?:/run/secrets/[\w./-]+|[\w./-]+\.(?:pem|crt|p12|pfx|jks)|` +
		`[\w.-]*/[\w./-]+\.(?:key|json|txt))$`)
)

// secretName reports whether the name of a variable or flag means that its value is a secret. Empty values, boolean
// ones, and the names of classes and of key files are not secrets.
func secretName(name, value string) bool {
	if truth.MatchString(value) || keyFile.MatchString(value) || name == "PWD" || name == "OLDPWD" {
		return false
	}
	if webhook.MatchString(name) {
		return true
	}
	words := keyWords(name)
	for i := len(words) - 1; i >= 0; i-- {
		word := words[i]
		if aboutSecrets[word] {
			return false
		}
		if !secretWords[word] && !secretEnds.MatchString(word) {
			continue
		}
		last, password := i == len(words)-1, passwordWord.MatchString(word)
		switch {
		case i > 0 && openWords[words[i-1]]:
			return false
		case last && password:
			return true
		}
		return !className.MatchString(value) && (last || password || !dottedName.MatchString(value))
	}
	return false
}

var (
	// plainNames are the last words of variables whose values are not secrets, unless they look generated.
	plainNames = set(`VERSION TAG IMAGE PORT PORTS HOST HOSTS HOSTNAME DOMAIN DOMAINS URL URLS URI PATH DIR FOLDER FILE
		OPTS OPTIONS ARGS FLAGS LEVEL MODE TZ TIMEZONE LANG LOCALE USER USERNAME NAME DB DATABASE EMAIL MAIL REGION ZONE
		ENV ENVIRONMENT ID UID GID TITLE DESCRIPTION REGISTRY NETWORK SUBNET SIZE LIMIT TIMEOUT`)
	plainWord = regexp.MustCompile(`^[A-Za-z]{1,8}$`)
	parts     = regexp.MustCompile(`[A-Za-z0-9]+`)
	// measure matches a duration or a size, such as 1m30s or 512MiB.
	measure = regexp.MustCompile(`^(?:[0-9.]+(?:[num]?s|m|h|d|w|[kKmMgGtT]i?[bB]?|[bB]))+$`)
	// usual matches the characters of names, addresses, lists and sentences.
	usual = regexp.MustCompile(`^[A-Za-z0-9 .,:/_@+='"()*-]*$`)
)

// plainName reports whether the name of a variable means that its value is not a secret.
func plainName(name string) bool {
	return plainNames[strings.ToUpper(name[strings.LastIndexAny(name, "_.-")+1:])]
}

// doubtful reports whether a value from a file of variables may be a secret although its name does not show it.
// Numbers, words and combinations of them are not.
func doubtful(name, value string) bool {
	switch {
	case className.MatchString(value):
		return false
	case plainName(name):
		return random(value)
	case measure.MatchString(value):
		return false
	case !usual.MatchString(value):
		return true
	}
	mixed := 0
	for _, part := range parts.FindAllString(value, -1) {
		letters := strings.Trim(part, "0123456789") != ""
		if letters && len(part) > 16 {
			return true
		}
		if letters && strings.ContainsAny(part, "0123456789") {
			if mixed++; len(part) > 4 || mixed > 2 {
				return true
			}
		}
	}
	return false
}

// random reports whether a value looks generated: it has a long part in which letters and digits alternate often.
func random(value string) bool {
	for _, part := range parts.FindAllString(value, -1) {
		changes := 0
		for i := 1; i < len(part); i++ {
			if (part[i] <= '9') != (part[i-1] <= '9') {
				changes++
			}
		}
		if len(part) >= 12 && changes >= 3 {
			return true
		}
	}
	return false
}

// place describes where secrets occur inside longer texts.
type place struct {
	// what matches the name of the secret in its first group, and the secret in the last one; they may be the same
	// group.
	what *regexp.Regexp
	// named means that the name must be that of a secret.
	named bool
	// suffix is appended to the name of the text if the secret has no name of its own.
	suffix string
}

// loginUser matches USER: at the start of an address, which needs no scheme.
const loginUser = `(?:^|[\s="']|://)[\w.` + signs + `-]+:`

var places = []place{
	// user:password@tcp(host)/db and user:password@/db of go-sql-driver/mysql, whose passwords are not escaped.
	{
		what:   regexp.MustCompile(loginUser + `(/?[^\s$/@]\S*?)@(?:\w+\(|\([^\s=()]*\)/|/(?:$|[^/]))`),
		suffix: "_PASSWORD",
	},
	// user:password@host:port
	{what: regexp.MustCompile(loginUser + `([^\s$/@:]+)@[\w.-]+:[0-9]{2,5}\b`), suffix: "_PASSWORD"},
	// jdbc:oracle:thin:user/password@host
	{what: regexp.MustCompile(`:oracle:\w+:\w+/([^\s$@]+)@`), suffix: "_PASSWORD"},
	{what: regexp.MustCompile(`//[^/@:\s]*:([^/@\s$][^/@\s]*)@`), suffix: "_PASSWORD"}, // //user:password@host
	{what: regexp.MustCompile(`//([A-Za-z0-9_-]{16,})@`), suffix: "_KEY"},              // //key@host
	{what: regexp.MustCompile(`(?i)\b(?:bearer|basic)\s+([A-Za-z0-9._~+/=-]{8,})`), suffix: "_TOKEN"},
	// Tokens of known services have a fixed prefix.
	{what: regexp.MustCompile(`\b((?:gh[pousr]_|github_pat_|glpat-|xox[abprs]-|sk_live_|sk-|AKIA|eyJ)` +
		`[A-Za-z0-9_./+=-]{12,})`), suffix: "_TOKEN"},
	// password=..., "password": "..."
	{named: true, what: regexp.MustCompile(`([A-Za-z0-9_.-]*(?i:pass|pwd|secret|token|key|credential)[A-Za-z0-9_.-]*)` +
		`["']?\s*[=:]\s*["']?([^\s;&"',}$=:/][^\s;&"',}]*)`)},
	// --password ...
	{named: true, what: regexp.MustCompile(`(?:^|\s)--?([A-Za-z0-9-]*(?i:pass|pwd|secret|token|key)[A-Za-z0-9-]*)` +
		`\s+["']?([^\s"'$-][^\s"']*)`)},
}

const privateKey = "PRIVATE KEY-----"

// isSecret reports whether a whole value is a secret.
func isSecret(name, value string) bool {
	return secretName(name, value) || strings.Contains(value, privateKey) ||
		random(value) && !plainName(name) && !className.MatchString(value) && !strings.ContainsAny(value, "/ ")
}

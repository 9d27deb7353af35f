package detect

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/image"
)

var (
	secretWord = regexp.MustCompile(
		`PASS(WORD|WD|PHRASE)|SECRET|TOKEN|CREDENTIAL|PRIVATE|WEBHOOK|(^|_)(PASS|PWD|SALT|PEPPER|DSN)($|_)|KEYS?($|_)`)
	// aboutSecret matches the settings that describe a secret without holding it, such as ACCESS_TOKEN_EXPIRE_MINUTES.
	aboutSecret = regexp.MustCompile(`EXPIR|_(EXP|TTL|LIFE|LIFETIME|DURATION|TIME|TIMEOUT|AGE|MAXAGE|VALIDITY|SECONDS|` +
		`MINUTES|HOURS?|DAYS|MS|ROUNDS?|FACTOR|LENGTH|SIZE|ALGORITHM|ALGO?|NAME|TYPE|HEADER|PREFIX|ISSUER|AUDIENCE)($|_)`)
)

// isSecretName reports whether the name of a variable suggests that it holds a secret.
func isSecretName(name string) bool {
	name = strings.ToUpper(name)
	return secretWord.MatchString(name) && !aboutSecret.MatchString(name) && !image.IsPublic(name)
}

var (
	// ownWords matches a name that has only words for what a program signs itself, so it names no other company.
	ownWords = regexp.MustCompile(`^((JWT|ACCESS|REFRESH|TOKENS?|SESSIONS?|SESS|COOKIES?|AUTH|APP|APPLICATION|SECRET|KEY|` +
		`CSRF|SIGNING|SIGN|SIGNATURE|NEXTAUTH|BETTER|DJANGO|FLASK|EXPRESS|PAYLOAD|PASSPORT|SECURITY|RESET|FORGOT|` +
		`PASSWORD|EMAIL|VERIFY|VERIFICATION|ACTIVATION|CONFIRM|USER|HASH|HMAC|PARSER|PRIVATE|BASE|AT|RT|MY|SALT)_?)+$`)
	// signingKey matches the names among those that stand for a key, and not for a token or a password.
	signingKey = regexp.MustCompile(`SECRET|^(JWT|SESSION|COOKIE|TOKEN|(ACCESS|REFRESH)_TOKEN)\w*KEY$|SIGNING_KEY$`)
	// prefixedKey matches a key of the program after a prefix such as the name of the project.
	prefixedKey = regexp.MustCompile(`_(JWT|SESSION|COOKIE)_SECRET(_KEY)?$`)
	// issuedKey matches the keys that another service issues, and the private keys of key pairs.
	issuedKey = regexp.MustCompile(
		`SECRET_?ACCESS_?KEY|ACCESS_?(KEY_?SECRET)|_PRIVATE_KEY|^(SUPABASE|HASURA|CLERK|AUTH0|GOTRUE|ZOOM|JITSI)_`)
)

// issuedWith maps an ambiguous name to a variable that shows that another service has issued the secret.
var issuedWith = map[string]string{
	"APP_SECRET":          "APP_ID",
	"ACCESS_TOKEN_SECRET": "CONSUMER_KEY",
	"SIGNING_SECRET":      "BOT_TOKEN",
}

// longSecret has 104 characters. Libraries demand up to 64 bytes, and some first decode the text as Base64.
const longSecret = Secret + Secret + Secret + Secret

// exactSecrets holds the secrets that must have exactly 32 characters, because they are keys of a cipher.
var exactSecrets = []string{"TOKEN_SYMMETRIC_KEY", "PASETO_SYMMETRIC_KEY", "PASETO_KEY"}

// librarySecrets maps a package of Node to the secret that it reads itself.
var librarySecrets = map[string][]string{
	"next-auth":       {"AUTH_SECRET", "NEXTAUTH_SECRET"},
	"@auth/sveltekit": {"AUTH_SECRET"},
	"@auth/express":   {"AUTH_SECRET"},
	"@auth/qwik":      {"AUTH_SECRET"},
	"auth-astro":      {"AUTH_SECRET"},
	"better-auth":     {"BETTER_AUTH_SECRET"},
	"nuxt-auth-utils": {"NUXT_SESSION_PASSWORD"},
}

// isRandomSecret reports whether any random text will do as the value of a variable.
func isRandomSecret(name string, isRead func(string) bool) bool {
	name = strings.ToUpper(name)
	if !isSecretName(name) || issuedKey.MatchString(name) || isForTests(name) || isRead(issuedWith[name]) {
		return false
	}
	return (ownWords.MatchString(name) && signingKey.MatchString(name)) || prefixedKey.MatchString(name)
}

// generateSecrets gives a random value to the secrets that the program only uses itself.
func (p *Project) generateSecrets(d *Description, reads []Variable) {
	isRead := func(name string) bool {
		return slices.ContainsFunc(reads, func(v Variable) bool { return v.Name == name })
	}

	for _, v := range reads {
		// The libraries of Python take a secret of any length, unless the settings say otherwise.
		takesAnyLength := (path.Ext(v.At.File) == ".py" || v.At.File == "") &&
			!strings.Contains(p.LineAt(v.At), "min_length")
		_, hasValue := d.Env[v.Name]
		hasOtherValue := hasValue && d.Env[v.Name] != Secret

		switch {
		case hasOtherValue:
		case slices.Contains(exactSecrets, v.Name):
			d.setEnv(v.Name, Secret+"000000")
		case !isRandomSecret(v.Name, isRead):
		case takesAnyLength:
			d.setEnv(v.Name, Secret)
		default:
			d.setEnv(v.Name, longSecret)
		}
	}

	manifest := p.Code(path.Join(d.Folder(), "package.json"))
	for library, names := range librarySecrets { // any order: the value is the same
		for _, name := range names {
			if strings.Contains(manifest, `"`+library+`"`) {
				d.setEnv(name, longSecret)
			}
		}
	}
}

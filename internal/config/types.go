package config

import (
	"math"
	"net"
	"net/mail"
	"net/netip"
	"net/url"
	"strings"
	"time"
	"unicode"

	"github.com/roboconf/workbench/internal/config/sshurl"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/scalar"
)

// schemaKeys converts tables of keys into the keys of a properties.Schema.
func schemaKeys(tables ...[]targetkeys.Key) (keys []properties.Key) {
	for _, table := range tables {
		for _, k := range table {
			prose := k.Type == targetkeys.Prose || k.Secret
			keys = append(keys, properties.Key{Name: k.Name, Legacy: k.Legacy, Type: validatorFor(k), Prose: prose})
		}
	}
	return keys
}

// validatorFor returns the function that validates the values of a key, or nil if any text is valid.
func validatorFor(k targetkeys.Key) properties.Type {
	switch {
	case k.TypeName() == "boolean":
		return properties.Bool
	case k.Type == targetkeys.Text && len(k.Values) > 0:
		return properties.Choice(k.Values...)
	}

	switch k.Type {
	case targetkeys.List:
		return properties.List(nil)
	case targetkeys.Words:
		return properties.List(properties.Word)
	case targetkeys.Seconds:
		return properties.Duration(scalar.Seconds, 0, math.MaxInt64)
	case targetkeys.Lifetime:
		return validateLifetime
	case targetkeys.Integer:
		return properties.Integer(math.MinInt, math.MaxInt)
	case targetkeys.Count:
		return properties.Integer(0, math.MaxInt)
	case targetkeys.Size:
		return properties.Integer(1, math.MaxInt)
	case targetkeys.Amount:
		return properties.Amount
	case targetkeys.Port:
		return validatePort
	case targetkeys.Host:
		return validateHost
	case targetkeys.HostPort:
		return validateHostPort
	case targetkeys.Manager:
		return validateManager
	case targetkeys.URL:
		return validateHTTPURL
	case targetkeys.Email:
		return validateEmail
	case targetkeys.Emails:
		return properties.List(validateEmail)
	}

	return nil
}

func rejectValue(reason diag.Phrase) (string, *properties.Invalid) {
	return "", &properties.Invalid{Reason: reason}
}

// validateLifetime validates a duration of at least a minute. It rejects a number up to 12 with a capital M, because
// the user may mean months, and the machines would expire after minutes instead.
func validateLifetime(value string) (string, *properties.Invalid) {
	if n, err := scalar.Number(strings.TrimSuffix(value, "M")); err == nil && n <= 12 && strings.HasSuffix(value, "M") {
		return rejectValue(diag.Say("M can mean minutes or months: write min, or a number of days"))
	}
	return properties.Duration(scalar.Duration, time.Minute, math.MaxInt64)(value)
}

func validatePort(value string) (string, *properties.Invalid) {
	return properties.Integer(1, math.MaxUint16)(value)
}

func validateHost(value string) (string, *properties.Invalid) {
	other := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-", r)
	}
	if _, err := netip.ParseAddr(value); err != nil && (value == "" || strings.ContainsFunc(value, other)) {
		return rejectValue(diag.Say("write only the name or the address of the host"))
	}
	return value, nil
}

func validateHostPort(value string) (string, *properties.Invalid) {
	name, number, err := net.SplitHostPort(value)
	if _, problem := validateHost(name); err != nil || problem != nil || strings.Contains(value, "/") {
		return rejectValue(diag.Say("write HOST:PORT, without a protocol"))
	}

	if _, problem := validatePort(number); problem != nil {
		return rejectValue(diag.Say("a port is a number from 1 to 65535"))
	}

	return value, nil
}

// LocalManager is the value of the key manager that runs the manager on the user's host.
const LocalManager = "local"

func validateManager(value string) (string, *properties.Invalid) {
	if strings.EqualFold(value, LocalManager) {
		return LocalManager, nil
	}

	_, _, number, err := sshurl.Parse(value)
	if err != nil {
		return rejectValue(diag.Say("write ssh://USER@HOST or ssh://USER@HOST:PORT without a password, or local for this host"))
	}

	if _, problem := validatePort(number); problem != nil && number != "" {
		return rejectValue(diag.Say("a port is a number from 1 to 65535"))
	}

	return value, nil
}

func validateEmail(value string) (string, *properties.Invalid) {
	if _, err := mail.ParseAddress(value); err != nil {
		return rejectValue(diag.Say("%s is not an e-mail address such as ops@example.org", value))
	}
	return value, nil
}

// validateHTTPURL validates a URL, unless it contains a reference, whose value only the manager knows.
func validateHTTPURL(value string) (string, *properties.Invalid) {
	u, err := url.Parse(value)
	if !strings.Contains(value, "${") && (err != nil || (u.Scheme != "https" && u.Scheme != "http") || u.Host == "") {
		return rejectValue(diag.Say("write a URL that begins with https:// or http://"))
	}
	return value, nil
}

package secret

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/daemon"
)

var referencePattern = regexp.MustCompile(`\$\{(secret|env|file|exec|sealed):([^}]*)\}`)

// Resolve replaces the references in a text with their values (TG-160). The references are ${secret:NAME}, whose value
// comes from getSecret, ${env:NAME}, ${file:PATH}, ${exec:COMMAND}, and the results of Store.Seal. Call it as late as
// possible, and never print or store the result (TG-161). found contains the secret values, so that the caller can mask
// them in other output. getSecret may be nil if there is no store of secrets.
func Resolve(text string, getSecret func(name string) (string, error)) (out string, found []string, err error) {
	var problem error
	out = referencePattern.ReplaceAllStringFunc(text, func(tag string) string {
		parts := referencePattern.FindStringSubmatch(tag)
		known, err := resolveReference(parts[1], parts[2], getSecret)
		problem = errors.Join(problem, err)
		if known != "" {
			found = append(found, known)
		}

		return known
	})

	if problem != nil {
		return "", nil, problem
	}

	return out, found, nil
}

// These are the kinds of references.
const (
	Kept     = "secret"
	Variable = "env"
	File     = "file"
	Command  = "exec"
	// A Sealed reference contains its encrypted value, so it reads nothing on a host that the user would have to allow.
	Sealed = "sealed"
)

// Reference is a reference that Resolve would replace.
type Reference struct {
	Kind string // Kept, Variable, File, Command or Sealed
	// Name is the name of the secret, the variable or the sealing key. For File it is the path, and for Command the
	// command.
	Name string
}

// Stored reports whether Name is the name of a secret in the store.
func (r Reference) Stored() bool { return r.Kind == Kept || (r.Kind == Sealed && IsSealingKey(r.Name)) }

// HostReferences returns the References that read or run something on a host, which its user must allow.
func HostReferences(text string) []Reference {
	return slices.DeleteFunc(References(text), func(r Reference) bool { return r.Kind == Sealed })
}

// References returns the references in a text, in order. It does not resolve them.
func References(text string) []Reference {
	var list []Reference
	for _, parts := range referencePattern.FindAllStringSubmatch(text, -1) {
		if parts[1] == Sealed {
			parts[2], _, _ = strings.Cut(parts[2], ":")
		}
		list = append(list, Reference{parts[1], parts[2]})
	}

	return list
}

// resolveReference returns the value that a reference stands for. Depending on kind, it reads an environment variable
// or a file, runs name as a shell command, decrypts name, or calls getSecret. getSecret is nil if no stored secrets are
// available.
func resolveReference(kind, name string, getSecret func(string) (string, error)) (string, error) {
	switch kind {
	case Variable:
		if known, set := os.LookupEnv(name); set {
			return known, nil
		}
		return "", i18n.Errorf("the variable %s is not set; set it before the manager starts", name)
	case File:
		return readSecretFile(daemon.Path(name))
	case Command:
		return runSecretCommand(name)
	case Sealed:
		return unseal(name, getSecret)
	}

	if getSecret == nil {
		return "", i18n.Errorf("secrets such as %q are not available here; use ${env:NAME} or ${file:PATH}", name)
	}

	return getSecret(name)
}

// readSecretFile returns the content of a file without trailing line breaks. It refuses a file that other users can
// access.
func readSecretFile(name string) (string, error) {
	info, err := os.Stat(name)
	if err != nil {
		return "", i18n.Errorf("read the secret: %w", err)
	}
	if info.Mode().Perm()&0o077 != 0 {
		return "", i18n.Errorf("other users can read %s; run chmod 600 on it", name)
	}

	text, err := os.ReadFile(name)
	if err != nil {
		return "", i18n.Errorf("read the secret: %w", err)
	}

	return strings.TrimRight(string(text), "\r\n"), nil
}

// commandTimeout is the time limit of a command that returns a secret. It is enough for a service, but not for user
// input.
const commandTimeout = 30 * time.Second

// runSecretCommand returns the output of a shell command, such as a password manager. Its errors leave out the standard
// error of the command, because that could contain the secret.
func runSecretCommand(command string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()

	c := exec.CommandContext(ctx, "sh", "-c", command)
	c.Dir = daemon.Dir()
	c.WaitDelay = time.Second
	var out bytes.Buffer
	c.Stdout = &out

	if err := c.Run(); err != nil {
		return "", i18n.Errorf("get a secret from %q: %w; run it manually to see why",
			command, errors.Join(err, ctx.Err()))
	}

	return strings.TrimRight(out.String(), "\r\n"), nil
}

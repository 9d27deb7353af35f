package preferences

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/notify/mail"
	"github.com/roboconf/workbench/runtime/manager"
)

// with returns the preferences of a folder whose file has a text.
func with(t *testing.T, text string) Preferences {
	t.Helper()

	dir := t.TempDir()
	if err := errors.Join(os.Mkdir(filepath.Join(dir, ".roboconf"), 0o755),
		os.WriteFile(filePath(dir), []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}

	p, err := Read(dir)
	if err != nil || !Exist(dir) {
		t.Fatal(err)
	}

	return p
}

func TestMail(t *testing.T) {
	for _, test := range []struct {
		name, text string
		want       mail.Transport
		problem    string
	}{
		{"defaults", "mail.smtp.host = h\nunknown = kept\n", mail.SMTP{Host: "h", Port: "587"}, ""},
		{
			"a password",
			"mail.smtp.host = h\nmail.user = u\nmail.password = ${secret:p}",
			mail.SMTP{Host: "h", Port: "587", User: "u", Password: "the value of ${secret:p}"},
			"",
		},
		{
			"no password wanted",
			"mail.smtp.host = h\nmail.user = u\nmail.smtp.auth = false",
			mail.SMTP{Host: "h", Port: "587"},
			"",
		},
		{
			"an unknown password",
			"mail.smtp.host = h\nmail.user = u\nmail.password = none",
			nil,
			"mail.password: there is none",
		},
		{
			"encrypted from the start",
			"mail.smtp.host = h\nmail.smtp.port = 465",
			mail.SMTP{Host: "h", Port: "465", Encryption: mail.TLS},
			"",
		},
		{
			"not encrypted",
			"mail.smtp.host = h\nmail.smtp.starttls.enable = false",
			mail.SMTP{Host: "h", Port: "587", Encryption: mail.Plain},
			"",
		},
		{
			"a trusted server",
			"mail.smtp.host = h\nmail.smtp.ssl.trust = g, h",
			mail.SMTP{Host: "h", Port: "587", AnyCertificate: true},
			"",
		},
		{
			"another trusted server",
			"mail.smtp.host = h\nmail.smtp.ssl.trust = g",
			mail.SMTP{Host: "h", Port: "587"},
			"",
		},
		{"files", "mail.transport = files", mail.Folder{Dir: "d"}, ""},
		{"any letter case", "mail.transport = Files", mail.Folder{Dir: "d"}, ""},
		{"no server", "mail.from = a@b.org", nil, "write mail.smtp.host into .roboconf/preferences.properties"},
		{
			"no flag",
			"mail.smtp.host = h\nmail.smtp.auth = maybe",
			nil,
			"properties:2: The value of mail.smtp.auth is not valid",
		},
		{"no transport", "mail.transport = pigeon", nil, "one of smtp, files"},
	} {
		by, err := with(t, test.text).Mail(mail.Folder{Dir: "d"}, func(text string) (string, error) {
			if text == "none" {
				return "", errors.New("there is none")
			}
			return "the value of " + text, nil
		})

		if (test.problem != "" && (err == nil || !strings.Contains(err.Error(), test.problem))) ||
			(test.problem == "" && (err != nil || by.Transport != test.want)) {
			t.Errorf("%s: got %+v, %v", test.name, by.Transport, err)
		}
	}

	by, err := with(t, "mail.transport = files\nemail.default.recipients = a@b.org, , c@d.org,a@b.org").
		Mail(mail.Folder{}, nil)
	if err != nil || by.From != "rbc@localhost" || !slices.Equal(by.To, []string{"a@b.org", "c@d.org"}) {
		t.Errorf("got %+v, %v", by, err)
	}
}

// AU-55.
func TestOnFailure(t *testing.T) {
	for value, want := range map[string]bool{"": false, "fail": false, "continue": true, "retry": false} {
		by, err := with(t, "mail.transport = files\nemail.on-failure = "+value).Mail(mail.Folder{}, nil)
		if by.Optional != want || (err != nil) != (value == "retry") {
			t.Errorf("%q: got %+v, %v", value, by, err)
		}
	}
}

// AU-30.
func TestLimits(t *testing.T) {
	for text, want := range map[string]manager.SetLimits{
		"autonomic.maximum.vm.number = 3":                                             {Limited: true, Machines: 3},
		"autonomic.maximum.vm.number = 0\nautonomic.strict.maximum.vm.number = false": {Limited: true, Lenient: true},
		"autonomic.maximum.vm.number = -1":                                            {},
	} {
		if got, set, err := with(t, text).Limits(); got != want || !set || err != nil {
			t.Errorf("%s: got %+v, %t, %v", text, got, set, err)
		}
	}

	if _, set, err := with(t, "").Limits(); set || err != nil {
		t.Errorf("without the key: %t, %v", set, err)
	}

	if _, set, err := with(t, "autonomic.maximum.vm.number = many").Limits(); set || err == nil {
		t.Error("many is a number")
	}
}

func TestNoPreferences(t *testing.T) {
	dir := t.TempDir()
	if p, err := Read(dir); err != nil || len(p.All()) > 0 || Exist(dir) {
		t.Errorf("got %v, %v", p, err)
	}
}

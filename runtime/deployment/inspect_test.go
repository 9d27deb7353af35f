package deployment

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/platform/ssh"
)

// A plan warns of a host that does not answer, and refuses one that cannot be asked.
func TestPlanInspectsHosts(t *testing.T) {
	t.Parallel()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			_ = c.Close()
		}
	}()

	host := l.Addr().String()

	key := filepath.Join(t.TempDir(), "key")
	encoded, err := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err == nil {
		err = os.WriteFile(key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded}), 0o600)
	}

	if err != nil {
		t.Fatal(err)
	}

	o := ground(t, "hello")
	o.Machines = ssh.Kind
	o.Environment = "staging"

	for _, tt := range []struct {
		key        string
		unadmitted bool
		want       string
	}{
		{key, false, "warning: " + host + ": "},
		{key + ".missing", false, "refused: " + host + ": "},
		{key + ".missing", true, host + " is not checked"},
	} {
		o.Unadmitted = tt.unadmitted

		o.Target = map[string]string{
			"handler":                     "embedded",
			"embedded.ip":                 host,
			"scp.keyfile":                 tt.key,
			"scp.disable.host.validation": "true",
		}

		c, err := Preview(soon(t), o, release.Wanted{})
		said := strings.Join(planline.Strings(slices.Concat(c.refusalLines(), c.Notes)), "\n")
		if err != nil || !strings.HasPrefix(said, tt.want) ||
			(c.blockedError() != nil) != strings.HasPrefix(tt.want, "refused") {
			t.Errorf("%+v: %q, %v", tt, said, err)
		}
	}
}

// TG-165, TG-166: a plan refuses user data that a machine cannot get. A machine gets the file of the user.
func TestUserDataOfATarget(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	close(c.answer)

	long := "#!/bin/sh\n"
	for len(long) < 40_000 {
		long += rand.Text()
	}

	for name, text := range map[string]string{
		"own.sh":    "#!/bin/sh\necho mine\n",
		"long.sh":   long,
		"notes.txt": "hello",
	} {
		if err := os.WriteFile(filepath.Join(o.Source, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for keys, want := range map[string]string{
		"userdata.extra=long.sh":                           "the limit of this cloud is 16384",
		"userdata.extra=notes.txt":                         "its first line",
		"userdata.extra=../own.sh":                         "name a file in the folder of the application",
		"userdata.extra=own.sh userdata.format=properties": "a machine runs nothing",
		"userdata.format=multipart":                        "needs a file",
		"userdata.format=yaml":                             "must be cloud-config",
		"agent.install=ssh":                                "must be download or image",
	} {
		wrong := o
		wrong.Target = maps.Clone(o.Target)
		for _, one := range strings.Fields(keys) {
			key, value, _ := strings.Cut(one, "=")
			wrong.Target["/vm "+key] = value
		}

		if changes, err := Preview(soon(t), wrong, release.Wanted{}); err != nil ||
			!strings.Contains(strings.Join(i18n.Strings(changes.Blockers), ""), want) {
			t.Errorf("%s: %q, %v", keys, changes.Blockers, err)
		}
	}

	o.Target["/vm userdata.extra"] = "own.sh"
	o.Target["/vm agent.install"] = "image"

	s, spec := c.begin(t, o)
	if !strings.Contains(spec.UserData, "echo mine") || !strings.Contains(spec.UserData, "digests=image") {
		t.Error(spec.UserData)
	}

	s.hasMachine(t)
	if err := s.Down(soon(t), time.Second, func(api.Report) {}); err != nil {
		t.Error(err)
	}
}

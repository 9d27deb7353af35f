//go:build e2e

package ec2_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/javaprops"
	"github.com/roboconf/workbench/internal/testenv"
	"github.com/roboconf/workbench/runtime/target/ec2"
)

// The target of docs/clouds/ec2.md gives a machine.
func TestTargetOfThePage(t *testing.T) {
	page, err := os.ReadFile(testenv.Path(t, "docs", "clouds", "ec2.md"))
	if err != nil {
		t.Fatal(err)
	}
	text := string(page)
	_, target, _ := strings.Cut(text, "<<END\n")
	target, _, _ = strings.Cut(target, "END\n")
	_, volumes, _ := strings.Cut(text, "```\nec2.use")
	volumes, _, _ = strings.Cut(volumes, "```")
	entries, err := javaprops.Decode(target + "ec2.use" + volumes)
	if err != nil {
		t.Fatal(err)
	}
	properties := map[string]string{}
	for _, e := range entries {
		properties[e.Key] = e.Value
	}
	if found := ec2.New(nil).Check(properties); len(found) > 0 || len(properties) < 9 {
		t.Errorf("%v: %+v", properties, found)
	}
	a := newAccount(t, nil)
	file := filepath.Join(t.TempDir(), "credentials")
	keys := "[roboconf]\naws_access_key_id = " + a.name + "\naws_secret_access_key = secret-of-" + a.name + "\n"
	if err := os.WriteFile(file, []byte(keys), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", file)
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(t.TempDir(), "none"))
	properties["ec2.endpoint"], properties["ec2.region"], properties["ec2.ami"] = a.address, "eu-west-1", "ami-00000000000000001"
	s := spec("/vm", properties)
	if err := newHandler(t).Probe(t.Context(), properties); err != nil {
		t.Error(err)
	}
	up(t, s)
	down(t, s)
}

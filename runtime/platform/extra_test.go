package platform_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/platform"
)

func TestReadExtra(t *testing.T) {
	dir := t.TempDir()
	for text, refusal := range map[string]string{
		"#cloud-config\npackages: [git]\nruncmd:\n#  - echo later\n": "",
		"#Cloud-Config\r\npackages: [git]\r\npackages: [vim]\r\n":    "",
		"#cloud-config\n# nothing yet\n":                             "",
		"#cloud-config\n---\n":                                       "",
		"#cloud-config-archive\n- content: '#!/bin/sh'\n":            "",
		"#!/bin/sh\necho [\n":                                        "",
		"## template: jinja\n#cloud-config\nhostname: {{ a }}b\n":    "",
		"#cloud-config\ncloud_final_modules: [[scripts-user, once]]": "",

		"":                                     "its first line",
		"packages: [git]\n":                    "its first line",
		"# our packages\n#cloud-config\na: b":  "its first line",
		"# cloud-config\npackages: [git]\n":    "its first line",
		"\ufeff#cloud-config\n":                "its first line",
		"## template: jinja\npackages: [git]":  "its first line",
		"#cloud-config\npackages: [git\n":      "not valid YAML",
		"#cloud-config\nruncmd:\n\t- date\n":   "not valid YAML",
		"#cloud-config\napt-get install git\n": "not a YAML mapping",
		"#cloud-config\n- git\n":               "not a YAML mapping",
		"#cloud-config\na: b\n---\nc: d\n":     "a second YAML document begins at line 3",

		"#cloud-config\ncloud_final_modules: [phone-home]\n": "in line 2 lacks scripts-user",
	} {
		if err := os.WriteFile(filepath.Join(dir, "extra"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		got, err := platform.ReadExtra(dir, "extra")
		if refusal == "" && (err != nil || got != text) {
			t.Errorf("%q is read as %q, %v", text, got, err)
		}
		if refusal != "" && (err == nil || !strings.Contains(err.Error(), refusal)) {
			t.Errorf("%q: the error is %v, want %q", text, err, refusal)
		}
	}
}

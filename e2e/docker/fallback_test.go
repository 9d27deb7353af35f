//go:build e2e && soak

package docker_test

import (
	"strings"
	"testing"
)

// Nothing listens on port 1, so no registry answers.
func TestTheFallbackOfEachLanguageInstallsAPackage(t *testing.T) {
	for image, c := range map[string]struct{ packages, has, command string }{
		"python:3.13-slim": {"python3 python3-venv python3-pip python-is-python3", "python3 3.", "pip install six"},
		"node:22-slim":     {"nodejs npm libnode-dev", "nodejs ", "npm install is-number && yarn --version"},
		"golang:1.24": {
			"golang-go ca-certificates gcc git libc6-dev", "Go 1.24.", "go install golang.org/x/example/hello@latest",
		},
		"maven:3": {
			"openjdk-17-jdk-headless maven", "openjdk-17-jdk-headless 17.",
			"mvn -B -q dependency:get -Dartifact=junit:junit:4.13.2",
		},
	} {
		t.Run(image, func(t *testing.T) {
			_, notes, err := newDockerfileProject(t, "fallback").
				generated("# fallback: " + c.packages + "\nFROM 127.0.0.1:1/" + image +
					"\nRUN useradd -m app\nUSER app\nWORKDIR /home/app\nRUN " + c.command + "\n")
			if err != nil || len(notes) != 1 || !strings.Contains(notes[0].String(), "Debian 12 with "+c.has) {
				t.Errorf("the notes are %q; %v", notes, err)
			}
		})
	}
}

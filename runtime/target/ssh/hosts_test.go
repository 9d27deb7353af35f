package ssh

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/internal/testing/elftest"
)

// A target may come with somebody else's application: it must not make users send their files to other hosts.
func TestOnlyProgramsAreAgents(t *testing.T) {
	file := filepath.Join(t.TempDir(), "agent")
	for text, good := range map[string]bool{
		"\x7fELF\x02":                           true,
		"#!/bin/sh\n":                           true,
		"-----BEGIN OPENSSH PRIVATE KEY-----\n": false,
		"":                                      false,
	} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		if _, err := ReadAgent(file); (err == nil) != good {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// A host with another processor needs an agent that the user may not have yet. The error says how to get it.
func TestMissingAgent(t *testing.T) {
	other := "arm64"
	if ownProcessor == other {
		other = "amd64"
	}

	name := map[string]string{"arm64": "aarch64", "amd64": "x86_64"}[other]
	file := filepath.Join(t.TempDir(), "agents", "roboconf-agent-linux-"+other)
	h := NewWith(Options{FindAgent: linuxbin.Finder{Store: filepath.Dir(file)}.Agent})
	_, err := h.loadAgent(t.Context(), settings{}, name)
	if !errors.Is(err, errNoProgram) || !strings.Contains(err.Error(), file) {
		t.Errorf("without the file: %v", err)
	}

	elftest.Write(t, file, other)
	if p, err := h.loadAgent(t.Context(), settings{}, name); err != nil || len(p.text) == 0 {
		t.Errorf("with the file: %v", err)
	}
}

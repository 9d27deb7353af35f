package detect

import (
	"testing"

	"github.com/roboconf/workbench/model/debian"
)

func TestOldLanguagesFallBackOnDebian12(t *testing.T) {
	for want, images := range map[debian.Release][]string{
		debian.Bookworm: {
			"python:3.9-slim", "python:3.11-slim", "node:18", "golang:1.21-bookworm", "eclipse-temurin:8-jre",
		},
		debian.Trixie: {
			"python:3.13-slim", "node:22-slim", "ruby:3.4-slim", "php:8.4-apache", "eclipse-temurin:21-jre",
		},
	} {
		for _, from := range images {
			text, err := renderDockerfile("", debian.Trixie, []Stage{{From: from, Fallback: []string{}}})
			if err != nil || DebianOf(text) != want {
				t.Errorf("want %s: %v\n%s", want, err, text)
			}
		}
	}
}

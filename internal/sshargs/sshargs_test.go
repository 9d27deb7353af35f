package sshargs

import (
	"slices"
	"testing"
)

func TestArguments(t *testing.T) {
	got := slices.Concat(
		Options("LogLevel=ERROR", `IdentityFile="my key"`, "BatchMode=yes"),
		Options(),
		Flag("-l", ""),
		Flag("-p", "2222"),
	)

	want := []string{"-o", "LogLevel=ERROR", "-o", `IdentityFile="my key"`, "-o", "BatchMode=yes", "-p", "2222"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

package docker

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestWhichContainersReachThisHost(t *testing.T) {
	const here = "unix:///var/run/docker.sock"
	for _, c := range []struct {
		name string
		route
		why string // a part of the reason; "" if they do
	}{
		{"an engine of this host", route{host: here}, ""},
		{"another host", route{host: "tcp://far:2376"}, "tcp://far:2376 is not on this host"},
		{"a rootless one", route{host: here, rootless: true}, "rootless"},
		{"Podman, whose bridge is there", route{host: here, podman: true}, "separates"},
		{"one in a machine of its own", route{host: here, away: true}, "separates"},
	} {
		if got := c.apart().String(); (got == "") != (c.why == "") || !strings.Contains(got, c.why) {
			t.Errorf("%s: %q, want %q", c.name, got, c.why)
		}
	}
}

func TestTheLastAddressOfASubnet(t *testing.T) {
	for subnet, want := range map[string]string{
		"172.18.0.0/16": "172.18.255.254", "10.89.0.0/24": "10.89.0.254", "10.89.4.7/24": "10.89.4.254", "192.168.1.16/30": "192.168.1.18", "172.16.0.0/12": "172.31.255.254",
	} {
		if got := last(netip.MustParsePrefix(subnet)); got.String() != want {
			t.Errorf("%s: %s, want %s", subnet, got, want)
		}
	}
}

func TestWhatRunsWhereNothingElseIs(t *testing.T) {
	text := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(text, []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	if _, err := standalone(text); err == nil || !strings.Contains(err.Error(), "not a Linux program") {
		t.Errorf("a script: %v", err)
	}
	var dynamic bytes.Buffer // the smallest program that names a loader
	header := elf.Header64{Version: 1, Phoff: 64, Ehsize: 64, Phentsize: 56, Phnum: 1}
	copy(header.Ident[:], elf.ELFMAG+"\x02\x01\x01") // 64 bits, little-endian, version 1
	err := errors.Join(
		binary.Write(&dynamic, binary.LittleEndian, header),
		binary.Write(&dynamic, binary.LittleEndian, elf.Prog64{Type: uint32(elf.PT_INTERP)}),
	)
	if err := errors.Join(err, os.WriteFile(text, dynamic.Bytes(), 0o755)); err != nil {
		t.Fatal(err)
	}
	if _, err := standalone(text); err == nil || !strings.Contains(err.Error(), "CGO_ENABLED=0") {
		t.Errorf("a program with libraries: %v", err)
	}
}

func TestProgramsOfAnotherProcessor(t *testing.T) {
	for _, c := range []struct {
		of     elf.Machine
		engine string
		fits   bool
	}{
		{elf.EM_X86_64, "amd64", true},
		{elf.EM_X86_64, "arm64", false},
		{elf.EM_AARCH64, "arm64", true},
		{elf.EM_AARCH64, "amd64", false},
		{elf.EM_RISCV, "riscv64", true}, // an unknown architecture is tried
	} {
		if err := (static{of: c.of}).suits(c.engine); (err == nil) != c.fits {
			t.Errorf("%s on %s: %v", c.of, c.engine, err)
		}
	}
}

func TestAnEngineWithoutInit(t *testing.T) {
	if lacksInit(nil) || lacksInit(errors.New("no such image")) {
		t.Error("it is seen everywhere")
	}
	if !lacksInit(errors.New("container create: container-init binary not found on the host: stat /usr/libexec/podman/catatonit: no such file or directory")) {
		t.Error("Podman's words are not known")
	}
}

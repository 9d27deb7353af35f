package join

import (
	"crypto/rand"
	_ "embed"
	"encoding/base64"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/target/cloud"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// bootScript starts the agent on a new machine.
//
//go:embed boot.sh
var bootScript string

// Processors returns the CPU architectures that machines can have, as GOARCH values.
func Processors() []string { return slices.Sorted(maps.Keys(unameByArch)) }

// Uname returns what uname -m prints for one of the Processors.
func Uname(processor string) string { return unameByArch[processor] }

// unameByArch maps GOARCH values to the output of uname -m.
var unameByArch = map[string]string{"amd64": "x86_64", "arm64": "aarch64"}

// Boot says what a machine does when it starts for the first time.
type Boot struct {
	InImage bool   // the image contains the agent, so it is not downloaded
	Extra   string // the user's cloud-config or script for cloud-init; "" for none
}

// UserData returns user data with which cloud-init starts the agent.
func (s *Server) UserData(j userdata.Join, b Boot) string {
	return b.userData(j, s.publishAgents())
}

// Sample returns user data that are at least as long as the user data of a real machine, even after compression. It
// needs no server.
func (b Boot) Sample(address string) string {
	random := func(n int) string {
		data := make([]byte, n/4*3)
		_, _ = rand.Read(data) // it never fails
		return base64.StdEncoding.EncodeToString(data)
	}

	agents := map[string]string{}
	for name := range unameByArch {
		agents[name] = random(64)
	}

	return b.userData(userdata.Join{URL: "https://" + address, CA: random(800), Token: random(200)}, agents)
}

// userData returns the user data of a machine. agents holds the digests of the agents that the machine can download, by
// CPU architecture. The script contains all of its files, because cloud-init merges lists such as write_files with the
// user's lists, and an empty list of the user would drop ours. The name of the script makes it run last.
func (b Boot) userData(j userdata.Join, agents map[string]string) string {
	var digests []string
	for _, name := range slices.Sorted(maps.Keys(agents)) {
		digests = append(digests, unameByArch[name]+"="+agents[name])
	}

	if b.InImage {
		digests = []string{"image"}
	}

	lines := []string{"#!/bin/sh"}
	for _, v := range []struct{ name, value string }{
		{"url", j.URL},
		{"digests", strings.Join(digests, " ")},
		{"invitation", j.Format()},
		{"trusted", j.CA},
		{"unit", cloud.AgentUnit("@command@")},
		{"unit_file", cloud.AgentUnitPath},
	} {
		lines = append(lines, v.name+"="+shellword.Join(v.value))
	}

	script := strings.Join(append(lines, cloud.AptLockTimeoutCommand, bootScript), "\n")
	return cloud.Multipart(b.Extra, cloud.Script{Name: "zz-roboconf-agent", Text: script})
}

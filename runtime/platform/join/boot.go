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

// boot starts the agent on a new machine.
//
//go:embed boot.sh
var boot string

// Processors returns the processors that machines can have, as Go calls them.
func Processors() []string { return slices.Sorted(maps.Keys(processors)) }

// Uname returns what uname -m prints for one of the Processors.
func Uname(processor string) string { return processors[processor] }

// processors are the names of uname -m, by the names of Go.
var processors = map[string]string{"amd64": "x86_64", "arm64": "aarch64"}

// Boot says what a machine does when it starts for the first time.
type Boot struct {
	InImage bool   // the agent is a program of its image, so it is not downloaded
	Extra   string // a file of the user for cloud-init: cloud-config, a script; "" for none
}

// UserData returns user data with which cloud-init starts the agent.
func (s *Server) UserData(j userdata.Join, b Boot) string {
	return b.userData(j, s.offer())
}

// Sample returns user data that are no shorter than those of a machine, also when they are compressed. It needs no
// server.
func (b Boot) Sample(address string) string {
	random := func(n int) string {
		data := make([]byte, n/4*3)
		_, _ = rand.Read(data) // it never fails
		return base64.StdEncoding.EncodeToString(data)
	}

	agents := map[string]string{}
	for name := range processors {
		agents[name] = random(64)
	}

	return b.userData(userdata.Join{URL: "https://" + address, CA: random(800), Token: random(200)}, agents)
}

// userData returns the user data of a machine. agents are the digests of those that it can download, by processor.
// The script brings all its files, because cloud-init merges lists such as write_files with those of the user, where an
// empty one drops ours. Its name makes it the last script.
func (b Boot) userData(j userdata.Join, agents map[string]string) string {
	var digests []string
	for _, name := range slices.Sorted(maps.Keys(agents)) {
		digests = append(digests, processors[name]+"="+agents[name])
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

	script := strings.Join(append(lines, cloud.AptWaits, boot), "\n")
	return cloud.Multipart(b.Extra, cloud.Script{Name: "zz-roboconf-agent", Text: script})
}

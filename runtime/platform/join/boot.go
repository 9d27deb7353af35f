package join

import (
	"crypto/rand"
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/runtime/target/userdata"
)

// boot starts the agent on a new machine.
//
//go:embed boot.sh
var boot string

// folder is where a new machine has its agent.
const folder = "/var/lib/roboconf-agent"

// Processors returns the processors that machines can have, as Go calls them.
func Processors() []string { return slices.Sorted(maps.Keys(processors)) }

// processors are the names of uname -m, by the names of Go.
var processors = map[string]string{"amd64": "x86_64", "arm64": "aarch64"}

// cloudConfig is the part of cloud-config that we use (cloud-init, "Module reference", Write Files and Runcmd). JSON is valid
// YAML.
type cloudConfig struct {
	Files []file     `json:"write_files"`
	Run   [][]string `json:"runcmd"`
}

type file struct {
	Path        string `json:"path"`
	Permissions string `json:"permissions"`
	Content     string `json:"content"`
}

// Boot says what a machine does when it starts for the first time.
type Boot struct {
	InImage bool   // the agent is a program of its image, so it is not downloaded
	Extra   string // a file of the user for cloud-init: cloud-config, a script; "" for none
}

// CloudConfig returns user data with which cloud-init starts the agent.
func (s *Server) CloudConfig(j userdata.Join, b Boot) (string, error) {
	return b.userData(j, s.offer())
}

// Sample returns user data that are no shorter than those of a machine, also when they are compressed. It needs no server.
func (b Boot) Sample(address string) (string, error) {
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
func (b Boot) userData(j userdata.Join, agents map[string]string) (string, error) {
	run := []string{"sh", folder + "/boot.sh", j.URL}
	for _, name := range slices.Sorted(maps.Keys(agents)) {
		run = append(run, processors[name]+"="+agents[name])
	}
	if b.InImage {
		run = append(run[:2], "image")
	}
	text, err := json.MarshalIndent(cloudConfig{
		Files: []file{{folder + "/user-data", "0600", j.Format()}, {folder + "/ca.pem", "0600", j.CA}, {folder + "/boot.sh", "0700", boot}},
		Run:   [][]string{run},
	}, "", " ")
	if err != nil {
		return "", fmt.Errorf("write the user data of a machine: %w", err)
	}
	own := "#cloud-config\n" + strings.TrimSpace(string(text)) + "\n"
	if b.Extra == "" {
		return own, nil
	}
	return multipart(b.Extra, own), nil
}

// multipart joins the file of a user with our cloud-config (cloud-init, "User-data formats", MIME multi-part archive). Of a plain text, cloud-init finds the
// kind by its first line. Ours comes last, and adds to the lists of the other one, which it would replace otherwise ("Merging user data sections").
func multipart(extra, own string) string {
	boundary := "roboconf-" + digest([]byte(extra))[:16]
	head := "Content-Type: text/plain\n"
	if utf8.RuneCountInString(extra) != len(extra) || !utf8.ValidString(extra) { // only ASCII arrives as it is
		head, extra = "Content-Type: text/plain; charset=utf-8\nContent-Transfer-Encoding: base64\n", base64.StdEncoding.EncodeToString([]byte(extra))
	}
	return fmt.Sprintf("Content-Type: multipart/mixed; boundary=%[1]s\nMIME-Version: 1.0\n\n--%[1]s\n%[2]s\n%[3]s\n--%[1]s\n"+
		"Content-Type: text/cloud-config\nMerge-Type: list(append)+dict(no_replace,recurse_list)+str()\n\n%[4]s\n--%[1]s--\n", boundary, head, extra, own)
}

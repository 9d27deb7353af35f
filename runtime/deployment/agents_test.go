package deployment

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// Machines with a processor for which there is no agent are not created. The plan says how to get it.
func TestAgentForAnotherProcessor(t *testing.T) {
	t.Parallel()
	c, o := inCloud(t)
	c.processor = "arm64"
	if runtime.GOARCH == c.processor {
		c.processor = "amd64"
	}
	changes, err := Preview(soon(t), o, Wanted{})
	if err != nil {
		t.Fatal(err)
	}
	f := Record{Dir: filepath.Join(o.Root, "any")}
	file := f.ForPlatform().AgentFile(c.processor)
	if err := changes.refuse(); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("machines without an agent: %v", err)
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte("other"), 0o600); err != nil {
		t.Fatal(err)
	}
	if changes, err = Preview(soon(t), o, Wanted{}); err != nil || changes.refuse() != nil {
		t.Errorf("with the agent: %v, %v", err, changes.refuse())
	}
}

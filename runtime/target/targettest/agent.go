package targettest

import (
	"os"
	"path/filepath"
	"testing"
)

// AgentScript returns an agent that only copies its user data to the file "seen" in its data folder. It starts faster
// than a real agent.
func AgentScript(t *testing.T) string {
	t.Helper()

	path := filepath.Join(t.TempDir(), "agent")

	text := `#!/bin/sh
trap 'kill $!; exit 0' TERM
cp "${ROBOCONF_AGENT_PARAMETERS#file://}" "$ROBOCONF_AGENT_DATA/seen.new"
mv "$ROBOCONF_AGENT_DATA/seen.new" "$ROBOCONF_AGENT_DATA/seen"
sleep 1000 &
wait
`

	if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}

	return path
}

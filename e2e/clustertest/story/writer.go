//go:build linux

package story

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/api"
)

// writerScript keeps appending its ID and a counter to a file on the volume. If /tmp/slow exists, it continues for a
// while after SIGTERM, like a database that flushes its data, so that a second writer that starts too early would
// overlap with it.
const writerScript = `#!/bin/bash
read -r id </proc/sys/kernel/random/uuid
end=0
trap 'test -e /tmp/slow || exit 0; ((end)) || end=$((SECONDS + 15))' TERM
for ((n = 1; end == 0 || SECONDS < end; n++)); do
	echo "$id $n" >>/data/log
	((n != 5)) || touch /tmp/has-written
	sleep 0.1
done
`

const writerInstance = `instance of VM {
	name: store;
	data.machine.volumes: data:/data;
	data.machine.volume-size.data: 1;

	instance of Writer {
		name: writer;
	}
}
`

// addWriter adds a machine with a volume and a service that runs writerScript to the files of the application.
func (s *story) addWriter(t *testing.T) {
	clitest.Write(t, filepath.Join(s.Dir, "graph/Writer/scripts/run.sh"), writerScript)
	clitest.Write(t, filepath.Join(s.Dir, "graph/Writer/recipe.properties"), "timeout.stop = 30s\n")
	s.Edit(t, "graph/tiers/database.graph", "", "Writer {\n\tinstaller: script;\n\tfacets: server;\n}\n")
	s.Edit(t, instancesFile, "", writerInstance)
}

// checkWriter waits until the current writer has appended to its file, and stores the content in s.writerLog. The file
// must still have its previous content, and the lines of two writers must not be interleaved. It returns the number of
// writers that have run so far.
func (s *story) checkWriter(t *testing.T) int {
	t.Helper()

	testenv.NoRetry(t)
	var text string
	s.Await(t, "the writer to write", func(api.Status) bool {
		output, err := s.Try("shell", "/store", "--", "sh", "-c", "test -e /tmp/has-written && cat /data/log")
		text = output[:strings.LastIndexByte(output, '\n')+1]
		return err == nil && text != s.writerLog
	})

	if !strings.HasPrefix(text, s.writerLog) {
		t.Fatalf("data are lost: the volume had %.90q and has %.90q", s.writerLog, text)
	}

	s.writerLog = text

	counts := map[string]int{}
	last := ""
	for line := range strings.Lines(text) {
		id, _, _ := strings.Cut(line, " ")
		if id != last && counts[id] > 0 {
			t.Fatalf("two writers at once: %q follows a line of %s", line, last)
		}

		counts[id]++
		if line != fmt.Sprintln(id, counts[id]) {
			t.Fatalf("data are lost: %q is line %d of its writer", line, counts[id])
		}

		last = id
	}

	t.Logf("%d lines of %d writers, one after another", strings.Count(text, "\n"), len(counts))
	return len(counts)
}

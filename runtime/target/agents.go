package target

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
)

// ArchReporter is implemented by handlers whose machines can have different CPU architectures.
type ArchReporter interface {
	// Processor returns the CPU architecture of the machines as a GOARCH value, or "" if it is unknown. It changes
	// nothing.
	Processor(ctx context.Context, properties map[string]string) (string, error)
}

// MissingAgent returns an error that tells the user how to get the agent for a CPU architecture (a GOARCH value) into a
// file.
//
// Deprecated: Roboconf finds or builds agents itself, and has its own error when it cannot.
func MissingAgent(processor, file string) error {
	return i18n.Errorf("there is no agent for machines with the processor %s: take it from the release, with "+
		"tar -xzOf roboconf-VERSION-linux-%s.tar.gz --wildcards '*/bin/roboconf-agent' | install -D /dev/stdin %s",
		processor, processor, file)
}

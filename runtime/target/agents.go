package target

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
)

// ArchReporter is implemented by handlers whose machines can have different processors.
type ArchReporter interface {
	// Processor returns the processor of machines, as Go calls it; "" if it is not known. It only reads.
	Processor(ctx context.Context, properties map[string]string) (string, error)
}

// MissingAgent returns an error that says how to get the agent for a processor, as Go calls it, into a file.
//
// Deprecated: Roboconf finds or builds agents itself, and has its own error when it cannot.
func MissingAgent(processor, file string) error {
	return i18n.Errorf("there is no agent for machines with the processor %s: take it from the release, with "+
		"tar -xzOf roboconf-VERSION-linux-%s.tar.gz --wildcards '*/bin/roboconf-agent' | install -D /dev/stdin %s",
		processor, processor, file)
}

package target

import (
	"context"
)

// ArchReporter is implemented by handlers whose machines can have different processors.
type ArchReporter interface {
	// Processor returns the processor of machines, as Go calls it; "" if it is not known. It only reads.
	Processor(ctx context.Context, properties map[string]string) (string, error)
}

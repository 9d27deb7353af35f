package target

// Several is an earlier name of Mux.
//
// Deprecated: use Mux.
//
//go:fix inline
type Several = Mux

// Processed is an earlier name of ArchReporter.
//
// Deprecated: use ArchReporter.
//
//go:fix inline
type Processed = ArchReporter

// Limited is an earlier name of QuotaReporter.
//
// Deprecated: use QuotaReporter.
//
//go:fix inline
type Limited = QuotaReporter

package execwire

import "github.com/roboconf/workbench/internal/i18n"

// NeedsFlush reports whether the named process keeps data in memory that the mode Flush writes to disk.
func NeedsFlush(process string) bool {
	return process == "redis-server" || process == "valkey-server" || process == "keydb-server"
}

// FlushReport is the output of the mode Flush. It is encoded with i18n.Marshal.
type FlushReport struct {
	Servers []Flushed `json:"servers"`
	// HasDataFolder is set if an instance has a file in its $ROBOCONF_DATA_DIR.
	HasDataFolder bool `json:"hasDataFolder,omitempty"`
}

// Flushed is the result of flushing one server.
type Flushed struct {
	Program string `json:"program"`
	// Dir is the folder with the server's files.
	Dir string `json:"dir,omitempty"`
	// Dedicated is set if Dir contains nothing else.
	Dedicated bool `json:"dedicated,omitempty"`
	// Volatile is set if the server's settings say that it writes no data.
	Volatile bool `json:"volatile,omitempty"`
	// Failure says why the server's files may lack data.
	Failure i18n.Text `json:"failure,omitempty"`
}

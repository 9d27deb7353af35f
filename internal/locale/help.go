package locale

import (
	"maps"
	"sync"
)

// FrenchHelp returns the French help texts of the commands, keyed by their English texts. The caller must not change
// the map.
//
// The help has a separate catalogue, in french/help. Only a request for help has to read it, and its texts are not
// constants: a test in cmd/roboconf compares it with the tree of commands.
var FrenchHelp = sync.OnceValue(func() map[string]string { return maps.Collect(readCatalogue(helpFiles)) })

const helpFiles = "french/help/*.txt"

package locale

import (
	"maps"
	"sync"
)

// FrenchHelp returns the French of the help of commands, by its English. The caller must not change the map.
//
// The help has a catalogue of its own, in french/help, because only a request for help has to read it, and because
// its texts are no constants: a test of cmd/roboconf compares it with the tree of commands.
var FrenchHelp = sync.OnceValue(func() map[string]string { return maps.Collect(entriesOf(helpFiles)) })

const helpFiles = "french/help/*.txt"

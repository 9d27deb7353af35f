package command

import "testing"

func TestEffectOf(t *testing.T) {
	texts := map[string]string{
		"grow":       "define n = h $(SMART_INDEX)\nreplicate /h 1 as $(n)\ndeploy and start all /$(n)",
		"more":       "create Server as x under /h 1",
		"shrink":     "delete /$(n)",
		"fewer":      "delete /h 1/srv",
		"none":       "delete instances of Server",
		"spare":      "delete $(EVENT_SCOPE)",
		"quiet":      "stop all /h 1\nundeploy all /h 1\nwait 3s\nnonsense",
		"by another": "repeat 3 times execute grow",
		"swap":       "if exists /b delete /b/db\nexecute more",
		"circle":     "execute circle\nexecute grow",
		"nothing":    "execute missing",
	}

	commands := map[string]*File{}
	for name, text := range texts {
		commands[name] = Parse(name, name, text)
	}

	for name, want := range map[string]Effect{
		"grow":       {Adds: true, Machines: true},
		"more":       {Adds: true},
		"shrink":     {Removes: true, Machines: true},
		"fewer":      {Removes: true},
		"none":       {Removes: true},
		"spare":      {Removes: true, Machines: true},
		"quiet":      {},
		"by another": {Adds: true, Machines: true},
		"swap":       {Adds: true, Removes: true},
		"circle":     {Adds: true, Machines: true},
		"nothing":    {},
	} {
		if got := EffectOf(commands[name], commands); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

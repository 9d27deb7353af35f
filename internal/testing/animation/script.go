//go:build unix

package main

import "time"

// step is a key press of the animation.
type step struct {
	// keys is what the terminal sends.
	keys string
	// label names the keys in the caption, and caption says what they do.
	label, caption string
	// until has the texts that are on the screen when the step is done.
	until []string
	// motion is the longest time for the screens that lead to the result, and hold is the time for the result.
	motion, hold time.Duration
}

const (
	keyEnter   = "\r"
	keyEscape  = "\x1b[27u" // a plain Esc could combine with the next key
	keyF5      = "\x1b[15~"
	keyShiftF5 = "\x1b[15;2~"
	keyLeft    = "\x1b[D"
	keyRight   = "\x1b[C"
	keyQuit    = "\x11"
)

// The times for which a result is shown.
const (
	glance = 500 * time.Millisecond
	look   = 1400 * time.Millisecond
	read   = 3 * time.Second
)

// script simulates the sample lamp, stops and starts its database, and adds a cache.
var script = []step{
	{
		caption: "An application is a diagram of its services",
		until:   []string{"haproxy  needs tomcat", "△ weak point"}, hold: read,
	},
	{keys: keyF5, label: "F5", caption: "Run it", until: []string{"Simulate it"}, hold: look},
	{
		keys: "s", label: "s", caption: "Simulate it: each service starts once the services that it needs are running",
		until: []string{"●10/10"}, motion: 2400 * time.Millisecond, hold: look,
	},
	{keys: keyRight, label: "→", caption: "Select the database", until: []string{"tomcat  ● started"}, hold: glance},
	{keys: keyRight, label: "→", caption: "Select the database", until: []string{"mysql  ● started"}, hold: glance},
	{
		keys: "t", label: "t", caption: "Stop it: the services that need it stop too, and wait",
		until: []string{"mysql  ■ stopped", "◇3"}, motion: time.Second, hold: look,
	},
	{keys: keyLeft, label: "←", caption: "Select tomcat", until: []string{"tomcat  ◇"}, hold: glance},
	{keys: "w", label: "w", caption: "Ask why it is waiting", until: []string{"In a simulation"}, hold: read},
	{
		keys: keyEscape + keyRight, label: "Esc →", caption: "Select the database",
		until: []string{"mysql  ■ stopped"}, hold: glance,
	},
	{
		keys: "s", label: "s", caption: "Start it again: the other services follow automatically",
		until: []string{"●10/10"}, motion: time.Second, hold: look,
	},
	{
		keys: keyShiftF5, label: "Shift+F5", caption: "Return to the design",
		until: []string{"[1 Design]"}, hold: 2 * glance,
	},
	{keys: keyLeft, label: "←", caption: "Select tomcat", until: []string{"tomcat  needs mysql"}, hold: glance},
	{keys: "a", label: "a", caption: "Add a service", until: []string{"type to search"}, hold: look},
	{keys: "redis" + keyEnter, label: "redis", caption: "Choose a cache", until: []string{"finds redis"}, hold: look},
	{
		keys: keyEnter, label: "Enter", caption: "The cache is connected. Next, F5 runs it all in containers, and 3 deploys it",
		until: []string{"added redis", "redis  needed by tomcat", "If its machine"}, hold: read + time.Second,
	},
}

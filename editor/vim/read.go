package vim

import (
	"slices"
	"strings"
)

// command is a parsed sequence of keys.
type command struct {
	count int    // 0 if none was typed
	op    byte   // the operator: d, c, y, <, >; 0 for none
	act   string // a motion, a text object, a command, actWholeLines or actSelection
	arg   string // the character after f, t, r
}

// The values of command.action for an operator that has no motion.
const (
	whole  = "whole lines"
	chosen = "the selection"
)

// times returns how often a command is repeated.
func (c command) times() int { return max(c.count, 1) }

// maxCount is the largest count that a command can have.
const maxCount = 9999

// parseStatus is the result of parsing a sequence of keys.
type state uint8

const (
	unfinished state = iota
	unknown
	complete
)

const (
	operators = "dcy<>"
	steps     = "hjklwbeWBE0^$G{}%;,"  // motions with one key
	searches  = "fFtT"                 // motions that need a character
	alone     = "pPiaIAoOJ~u.vVnN*:/?" // commands without a motion
	onChosen  = "dcyxXsSDCYpP<>~uUJovVnN:/?"
	objects   = `wW"'` + "`" + `()b{}B[]<>`
)

// shorthands maps keys to the equivalent operator with a motion.
var short = map[byte]command{
	'x': {op: 'd', act: "l"}, 'X': {op: 'd', act: "h"}, 'D': {op: 'd', act: "$"}, 'C': {op: 'c', act: "$"},
	's': {op: 'c', act: "l"}, 'S': {op: 'c', act: whole}, 'Y': {op: 'y', act: whole},
}

// read parses a sequence of keys in normal mode, or in visual mode if selecting is set.
func read(keys string, selecting bool) (c command, s state) {
	c.count, keys = number(keys)
	if keys == "" {
		return c, unfinished
	}

	key := keys[0]
	rest := keys[1:]
	switch {
	case key == 'r':
		return c.with("r", rest)
	case selecting:
		return c.about(key, keys)
	case strings.IndexByte(operators, key) >= 0:
		return c.operator(key, rest)
	case key == 'Z' && rest == "":
		return c, unfinished
	case keys == "ZZ" || strings.IndexByte(alone, key) >= 0:
		c.act = keys
		return c, complete
	}

	if long, ok := short[key]; ok {
		long.count = c.count
		return long, complete
	}

	return c.motion(keys)
}

// parseVisual parses a command for the selection, or a motion that extends the selection.
func (c command) about(key byte, keys string) (command, state) {
	if key == 'i' || key == 'a' {
		return c.object(keys)
	}
	if strings.IndexByte(onChosen, key) < 0 {
		return c.motion(keys)
	}

	c.act = keys
	if long, ok := short[key]; ok {
		c.op = long.op
		c.act = chosen
	} else if strings.IndexByte(operators, key) >= 0 {
		c.op = key
		c.act = chosen
	}

	return c, complete
}

// operator parses the motion or the object of an operator.
func (c command) operator(op byte, keys string) (command, state) {
	c.op = op
	count, keys := number(keys)
	if count > 0 {
		c.count = min(count*c.times(), maxCount)
	}

	switch {
	case keys == "":
		return c, unfinished
	case keys[0] == op:
		c.act = whole
		return c, complete
	case keys[0] == 'i' || keys[0] == 'a':
		return c.object(keys)
	}

	return c.motion(keys)
}

func (c command) motion(keys string) (command, state) {
	key := keys[:1]
	rest := keys[1:]
	switch {
	case strings.Contains(steps, key):
		c.act = key
		return c, complete
	case strings.Contains(searches, key):
		return c.with(key, rest)
	case keys == "g":
		return c, unfinished
	case keys == "gg":
		c.act = keys
		return c, complete
	}

	return c, unknown
}

func (c command) object(keys string) (command, state) {
	switch {
	case len(keys) == 1:
		return c, unfinished
	case strings.Contains(objects, keys[1:]):
		c.act = keys
		return c, complete
	}

	return c, unknown
}

// withArgument returns the command with the character that it needs, or unfinished if the character was not typed yet.
func (c command) with(act, arg string) (command, state) {
	c.act = act
	c.arg = arg

	if arg == "" {
		return c, unfinished
	}

	return c, complete
}

// cutCount removes a count from the start of the keys. A 0 on its own is a motion, not a count.
func number(keys string) (count int, rest string) {
	for keys != "" && ((keys[0] >= '1' && keys[0] <= '9') || (count > 0 && keys[0] == '0')) {
		count = min(count*10+int(keys[0]-'0'), maxCount)
		keys = keys[1:]
	}
	return count, keys
}

// changes reports whether a command changes the text.
func (c command) changes() bool {
	return (c.op != 0 && c.op != 'y') ||
		(c.op == 0 && slices.Contains(strings.Split("p P i a I A o O J ~ u U . r", " "), c.act))
}

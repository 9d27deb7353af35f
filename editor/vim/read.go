package vim

import (
	"slices"
	"strings"
)

// command is a parsed sequence of keys.
type command struct {
	count  int    // 0 if none was typed
	op     byte   // the operator: d, c, y, <, >; 0 for none
	action string // a motion, a text object, a command, actWholeLines or actSelection
	arg    string // the character after f, t, r
}

// The values of command.action for an operator that has no motion.
const (
	actWholeLines = "whole lines"
	actSelection  = "the selection"
)

// repeatCount returns how often a command is repeated.
func (c command) repeatCount() int { return max(c.count, 1) }

// maxCount is the largest count that a command can have.
const maxCount = 9999

// parseStatus is the result of parsing a sequence of keys.
type parseStatus uint8

const (
	unfinished parseStatus = iota
	unknown
	complete
)

const (
	operatorKeys   = "dcy<>"
	motionKeys     = "hjklwbeWBE0^$G{}%;,"  // motions with one key
	charSearchKeys = "fFtT"                 // motions that need a character
	standaloneKeys = "pPiaIAoOJ~u.vVnN*:/?" // commands without a motion
	visualKeys     = "dcyxXsSDCYpP<>~uUJovVnN:/?"
	objectKeys     = `wW"'` + "`" + `()b{}B[]<>`
)

// shorthands maps keys to the equivalent operator with a motion.
var shorthands = map[byte]command{
	'x': {op: 'd', action: "l"}, 'X': {op: 'd', action: "h"}, 'D': {op: 'd', action: "$"}, 'C': {op: 'c', action: "$"},
	's': {op: 'c', action: "l"}, 'S': {op: 'c', action: actWholeLines}, 'Y': {op: 'y', action: actWholeLines},
}

// parseKeys parses a sequence of keys in normal mode, or in visual mode if selecting is set.
func parseKeys(keys string, selecting bool) (c command, s parseStatus) {
	c.count, keys = cutCount(keys)
	if keys == "" {
		return c, unfinished
	}

	key := keys[0]
	rest := keys[1:]
	switch {
	case key == 'r':
		return c.withArgument("r", rest)
	case selecting:
		return c.parseVisual(key, keys)
	case strings.IndexByte(operatorKeys, key) >= 0:
		return c.parseOperator(key, rest)
	case key == 'Z' && rest == "":
		return c, unfinished
	case keys == "ZZ" || strings.IndexByte(standaloneKeys, key) >= 0:
		c.action = keys
		return c, complete
	}

	if long, ok := shorthands[key]; ok {
		long.count = c.count
		return long, complete
	}

	return c.parseMotion(keys)
}

// parseVisual parses a command for the selection, or a motion that extends the selection.
func (c command) parseVisual(key byte, keys string) (command, parseStatus) {
	if key == 'i' || key == 'a' {
		return c.parseObject(keys)
	}
	if strings.IndexByte(visualKeys, key) < 0 {
		return c.parseMotion(keys)
	}

	c.action = keys
	if long, ok := shorthands[key]; ok {
		c.op = long.op
		c.action = actSelection
	} else if strings.IndexByte(operatorKeys, key) >= 0 {
		c.op = key
		c.action = actSelection
	}

	return c, complete
}

// parseOperator parses the motion or the object of an operator.
func (c command) parseOperator(op byte, keys string) (command, parseStatus) {
	c.op = op
	count, keys := cutCount(keys)
	if count > 0 {
		c.count = min(count*c.repeatCount(), maxCount)
	}

	switch {
	case keys == "":
		return c, unfinished
	case keys[0] == op:
		c.action = actWholeLines
		return c, complete
	case keys[0] == 'i' || keys[0] == 'a':
		return c.parseObject(keys)
	}

	return c.parseMotion(keys)
}

// parseMotion returns c with the motion that keys begin with, and whether that motion is complete, needs more keys, or
// is unknown. keys must not be empty.
func (c command) parseMotion(keys string) (command, parseStatus) {
	key := keys[:1]
	rest := keys[1:]
	switch {
	case strings.Contains(motionKeys, key):
		c.action = key
		return c, complete
	case strings.Contains(charSearchKeys, key):
		return c.withArgument(key, rest)
	case keys == "g":
		return c, unfinished
	case keys == "gg":
		c.action = keys
		return c, complete
	}

	return c, unknown
}

func (c command) parseObject(keys string) (command, parseStatus) {
	switch {
	case len(keys) == 1:
		return c, unfinished
	case strings.Contains(objectKeys, keys[1:]):
		c.action = keys
		return c, complete
	}

	return c, unknown
}

// withArgument returns the command with the character that it needs, or unfinished if the character was not typed yet.
func (c command) withArgument(act, arg string) (command, parseStatus) {
	c.action = act
	c.arg = arg

	if arg == "" {
		return c, unfinished
	}

	return c, complete
}

// cutCount removes a count from the start of the keys. A 0 on its own is a motion, not a count.
func cutCount(keys string) (count int, rest string) {
	for keys != "" && ((keys[0] >= '1' && keys[0] <= '9') || (count > 0 && keys[0] == '0')) {
		count = min(count*10+int(keys[0]-'0'), maxCount)
		keys = keys[1:]
	}
	return count, keys
}

// changesText reports whether a command changes the text.
func (c command) changesText() bool {
	return (c.op != 0 && c.op != 'y') ||
		(c.op == 0 && slices.Contains(strings.Split("p P i a I A o O J ~ u U . r", " "), c.action))
}

package route

import (
	"slices"
	"strings"
)

// trie finds the patterns that match a routing key. Words are separated by dots, * matches one word, # any number of
// words.
//
// The search processes all patterns at the same time, word by word. So its cost is at most the number of words times
// the number of nodes.
type trie struct {
	root          node
	step          uint64
	current, next []*node // reused between searches
}

type node struct {
	word     string
	parent   *node
	children map[string]*node
	star     *node
	hash     *node // the node after a #; a search stays there for any number of words
	loops    bool  // the node follows a #
	bindings []*Binding
	step     uint64 // last search step that reached the node
}

func (t *trie) add(pattern string, b *Binding) {
	at := t.findOrCreate(pattern)
	at.bindings = append(at.bindings, b)
}

// findOrCreate returns the node of a pattern, and creates it if necessary. An empty pattern has no words, like an empty
// key.
func (t *trie) findOrCreate(pattern string) *node {
	at := &t.root

	if pattern == "" {
		return at
	}

	for word := range strings.SplitSeq(pattern, ".") {
		at = at.child(word)
	}

	return at
}

// child returns the child of a node for a word of a pattern, and creates it if necessary.
func (n *node) child(word string) *node {
	var to *node
	switch word {
	case "*":
		to = n.star
	case "#":
		if n.loops { // "#.#" is equivalent to "#"
			return n
		}
		to = n.hash
	default:
		to = n.children[word]
	}

	if to != nil {
		return to
	}

	to = &node{word: word, parent: n}
	switch word {
	case "*":
		n.star = to
	case "#":
		to.loops = true
		n.hash = to
	default:
		if n.children == nil {
			n.children = map[string]*node{}
		}
		n.children[word] = to
	}

	return to
}

func (t *trie) remove(pattern string, b *Binding) {
	at := t.findOrCreate(pattern)
	at.bindings = slices.DeleteFunc(at.bindings, func(other *Binding) bool { return other == b })
	for at.parent != nil && len(at.bindings) == 0 && len(at.children) == 0 && at.star == nil && at.hash == nil {
		up := at.parent
		switch at.word {
		case "*":
			up.star = nil
		case "#":
			up.hash = nil
		default:
			delete(up.children, at.word)
		}

		at = up
	}
}

// forEachMatch calls do for the bindings whose pattern matches the key.
func (t *trie) forEachMatch(key string, do func(*Binding)) {
	t.beginStep()
	t.addToStep(&t.root)

	for rest, more := key, key != ""; more; {
		var word string
		word, rest, more = strings.Cut(rest, ".")
		t.beginStep()
		for _, n := range t.current {
			t.advance(n, word)
		}
	}

	for _, n := range t.next {
		for _, b := range n.bindings {
			do(b)
		}
	}
}

// beginStep starts the next step of a search from the nodes that the previous step has found.
func (t *trie) beginStep() {
	t.step++
	t.current, t.next = t.next, t.current[:0]
}

// advance adds the nodes that a word leads to from n to the result of the current step.
func (t *trie) advance(n *node, word string) {
	if n.loops {
		t.addToStep(n)
	}

	if to := n.children[word]; to != nil {
		t.addToStep(to)
	}

	if n.star != nil {
		t.addToStep(n.star)
	}
}

// addToStep adds a node to the result of the current step, with the nodes that it reaches without another word.
func (t *trie) addToStep(n *node) {
	for ; n != nil && n.step != t.step; n = n.hash {
		n.step = t.step
		t.next = append(t.next, n)
	}
}

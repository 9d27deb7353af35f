package jsoncodec

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

type sample struct {
	text  string
	at    time.Time
	sizes map[string]int
	list  []sample
}

func (s *sample) walk(c *Coder) {
	c.String("text", &s.text, Optional)
	c.Time("at", &s.at, OmitEmpty)
	Map(c, "sizes", &s.sizes, OmitEmpty, func(key string, n *int) { Int(c, key, n, Required) })
	List(c, "list", &s.list, OmitEmpty, func(one *sample) { one.walk(c) })
}

func (s *sample) read(r Rules, text string) error {
	c, err := NewReader(r, []byte(text))
	if err != nil {
		return err
	}

	s.walk(&c)
	return c.Err()
}

func TestRoundTrip(t *testing.T) {
	one := sample{text: "a\x00\xff", sizes: map[string]int{"b": -1, "a": 2}, list: []sample{{}, {text: `"`}}}
	c := NewWriter(strict)
	one.walk(&c)
	if c.Err() == nil {
		t.Error("NUL and bytes that are not UTF-8 are written")
	}

	lenient := Rules{MaxDepth: 32, Lenient: true}
	c = NewWriter(lenient)
	one.walk(&c)

	const want = `{"text":"a\u0000` + "\uFFFD" + `","sizes":{"a":2,"b":-1},"list":[{"text":""},{"text":"\""}]}`
	if got := string(c.JSON()); got != want || c.Err() != nil {
		t.Fatalf("%s, %v\nwant %s", got, c.Err(), want)
	}

	var two sample
	one.text = "a\x00\uFFFD"
	if two.read(lenient, want) != nil || !reflect.DeepEqual(one, two) {
		t.Errorf("%+v comes back as %+v", one, two)
	}
}

func TestPositionOfErrors(t *testing.T) {
	for text, want := range map[string]string{
		`{"list":[{},{"list":[{"text":7}]}]}`: "list[1].list[0].text: is a number, not a text",
		`{"list":[{},7]}`:                     "list[1]: is a number, not an object",
		`{"sizes":{"x":1.5}}`:                 "sizes.x: 1.5 is not an integer",
		`{"at":"2026-01-01T00:00:00+01:00"}`:  "at: ",
		`7`:                                   "must be an object",
	} {
		if err := new(sample).read(strict, text); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}

	var s sample
	if err := s.read(Rules{MaxDepth: 1, Lenient: true}, `{"at":"2026-01-01T00:00:00+01:00"}`); err != nil ||
		s.at.IsZero() {
		t.Errorf("a time with a zone is not read: %v", err)
	}
}

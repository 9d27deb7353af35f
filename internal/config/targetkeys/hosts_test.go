package targetkeys

import (
	"reflect"
	"strings"
	"testing"
)

func TestHosts(t *testing.T) {
	for text, want := range map[string][]SSHHost{
		"":                   nil,
		" , ":                nil,
		"10.0.0.1":           {{Name: "10.0.0.1", Port: "22"}},
		"one,two":            {{Name: "one", Port: "22"}, {Name: "two", Port: "22"}},
		"me@db.example:2222": {{User: "me", Name: "db.example", Port: "2222", HasPort: true}},
		"me@[::1]:2222[ssd], [::2]": {
			{User: "me", Name: "::1", Port: "2222", HasPort: true, Labels: []string{"ssd"}}, {Name: "::2", Port: "22"},
		},
		"fe80::1, one:022": {{Name: "fe80::1", Port: "22"}, {Name: "one", Port: "22", HasPort: true}},
		"one[ssd, large] , two[]": {
			{Name: "one", Port: "22", Labels: []string{"ssd", "large"}}, {Name: "two", Port: "22"},
		},
	} {
		if got, err := ParseHosts(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}

	for text, want := range map[string]string{
		"one one": "no host", "@one": "empty account", "one:port": "no number", "one:70000": "no number",
		"one[a": "without ]", "one[a]two": "comma is expected",
		"one, one:22": "twice", "-oProxyCommand=x": "no host",
		"[::1]22": "no host", "[ssd]": "comma is expected", "a/b": "no host",
	} {
		if got, err := ParseHosts(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
}

// Every accepted list can be written again, and means the same.
func FuzzHosts(f *testing.F) {
	for _, seed := range []string{"one", "me@one:22[a,b], two", "fe80::1", "[", "a@b@c", "x[,]"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		list, err := ParseHosts(text)
		if err != nil {
			return
		}

		var words []string
		for _, h := range list {
			word := h.Name
			if h.HasPort {
				word = h.Address()
			}

			if h.User != "" {
				word = h.User + "@" + word
			}
			if h.Labels != nil {
				word += "[" + strings.Join(h.Labels, ",") + "]"
			}

			words = append(words, word)
		}

		again, err := ParseHosts(strings.Join(words, ","))
		if err != nil || !reflect.DeepEqual(again, list) {
			t.Errorf("%q is %+v, then %+v, %v", text, list, again, err)
		}
	})
}

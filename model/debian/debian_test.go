package debian

import (
	"regexp"
	"slices"
	"testing"
)

var systems = map[string]string{
	"NAME=\"Debian GNU/Linux\"\nVERSION_ID=\"13\"\nID=debian\n": "Debian 13",
	"ID='ubuntu'\r\nID_LIKE=debian\r\nVERSION_ID=24.04":         "Ubuntu 24.04",
	"ID=debian\nVERSION_CODENAME=sid\n":                         "Debian",
	"# ID=debian\nID=a b\nVERSION_ID=1\n":                       "",
}

func TestParseSystem(t *testing.T) {
	for text, want := range systems {
		s := ParseSystem(text)
		if r, known := s.Release(); s.String() != want || known != (want == "Debian 13") || (known && r != Trixie) {
			t.Errorf("%q gives %s, %s, %t", text, s, r, known)
		}
	}
}

// A system becomes a part of the tag of an image.
func FuzzParseSystem(f *testing.F) {
	for text := range systems {
		f.Add(text)
	}

	tag := regexp.MustCompile(`^[\w.-]{0,60}$`)
	f.Fuzz(func(t *testing.T, text string) {
		if s := ParseSystem(text); !tag.MatchString(s.ID + s.Version) {
			t.Errorf("%q", s)
		}
	})
}

func TestLacks(t *testing.T) {
	all := []string{"postgresql", "postgresql-15", "postgresql-16", "openjdk-21-jre", "python3"}
	for r, want := range map[Release]string{Numbered("13"): "postgresql-15", Numbered(""): "openjdk-21-jre"} {
		if got := r.Lacks(all); !slices.Equal(got, []string{want}) {
			t.Errorf("%s lacks %q", r, got)
		}
	}
}

package manager

import (
	"maps"
	"testing"
)

func FuzzRevisions(f *testing.F) {
	f.Add("api=2 db=1 x= =3 y=0")
	f.Fuzz(func(t *testing.T, text string) {
		r := RevisionsIn(map[string]string{RevisionsKey: text})
		if again := RevisionsIn(map[string]string{RevisionsKey: r.String()}); !maps.Equal(r, again) {
			t.Errorf("%v became %v", r, again)
		}
	})
}

package image

import "testing"

func TestEntrypointLength(t *testing.T) {
	for value, want := range map[string]int{
		``:                          0,
		`[]`:                        0,
		`[""]`:                      0,
		`["sh", "-c", "a b"]`:       3,
		`cat`:                       1,
		` sh  -c 'a "b" \' x `:      4,
		`run "a \" b"c d\ e "" 'f'`: 5,
	} {
		s := Spec{Values: map[string]string{KeyEntrypoint: value}}
		if got, isSet := s.EntrypointLength(); got != want || !isSet {
			t.Errorf("%s has %d words, want %d; it is set: %t", value, got, want, isSet)
		}
	}

	if _, isSet := new(Spec).EntrypointLength(); isSet {
		t.Error("a recipe without the key replaces the entry point of the image")
	}

	own := Spec{Values: map[string]string{"run": "./serve", KeyEntrypoint: "tini --"}}
	if got, isSet := own.EntrypointLength(); got != 0 || !isSet {
		t.Errorf("a recipe with its own program has an entry point of %d words; it is set: %t", got, isSet)
	}
}

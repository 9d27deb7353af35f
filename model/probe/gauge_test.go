package probe

import "testing"

// PRB-16: a section with VALUE measures a quantity, and raises nothing.
func TestGauges(t *testing.T) {
	for text, want := range map[string]string{
		"[VALUE rest n]\nCheck http://h THAT a.b":             "http://h: a.b",
		"[value REST n every 5s] check https://h insecure":    "https://h: n",
		"[VALUE prometheus n]\nCheck http://h":                "http://h: n",
		"[VALUE exec n]\nCheck wc -l < jobs":                  "wc -l < jobs: output",
		"[VALUE system n]\nCheck disk /var":                   "disk /var: value",
		"[VALUE process n]\nCheck java THAT cpu":              "java: cpu",
		"[VALUE log n]\nCheck a.log THAT \"GET /\" within 1m": "a.log: GET /",
	} {
		for _, text := range []string{text, Format(text)} {
			f := Parse("p", text, nil)
			s := f.Sections[0]
			c := s.Check()
			if !s.Valid || c.Quantity() != "n" || c.Source+": "+c.Name != want ||
				s.Events() != nil || len(f.Problems) != 0 {
				t.Errorf("%q: %+v, %+v", text, c, f.Problems)
			}
		}
	}
}

package probe

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

// A finding stands at the wrong word, and gives the reason.
func TestMistakesAreNamed(t *testing.T) {
	const rest, metric = "[EVENT rest e] Check http://h THAT ", "[EVENT prometheus e] Check http://h THAT "
	for text, reason := range map[string]string{
		rest + "«load => 5»":                               "with blanks around it",
		rest + "«Active connections» > 5":                  "double quotes",
		rest + "load «>»":                                  "a value must follow",
		rest + "load > «80%» clear < 70":                   `"80%" is not a number`,
		rest + "load > 5 clear «< 6»":                      "other side",
		rest + "latency_ms > «20000»":                      "after 10s",
		metric + "req{«code=500»} > 1":                     "code=500 does not fit",
		metric + `req{code=~«"5("»} > 1`:                   "does not fit",
		metric + "rate(req«[soon]») > 1":                   "does not fit",
		metric + "«req[1m]» > 1":                           "does not fit",
		metric + "«a / b» > 1":                             "does not fit",
		metric + "«up>1»":                                  "with blanks around it",
		"[EVENT tcp e] «Chek» h:1 THAT refuses":            "instead of Check",
		"[EVENT tcp e] Check h:1 THAT «answers»":           "connects, refuses",
		"[EVENT tcp e] Check «db» THAT refuses":            "localhost:5432",
		"[EVENT log e] Check x THAT «a(»":                  "regular expression",
		"«[EVENT docker e evry 5s]»":                       `"evry 5s" is not an attribute`,
		"«[VALUE rest]»":                                   "name is missing",
		"[VALUE «file» n] /x":                              "no number",
		"[VALUE rest n] Check http://h THAT n «> 5»":       "only measures",
		"[VALUE exec n «on change»] Check x":               "only measures",
		"[VALUE exec n] Check x «every» 5s":                "header",
		"[VALUE system n] Check «cpu > 80»":                "cpu, load",
		"[VALUE process n] «Check java»":                   "THAT is missing",
		"[VALUE exec n] Check x\n[VALUE exec «n»] Check y": "already measures n",
	} {
		plain := strings.NewReplacer("«", "", "»", "").Replace(text)
		var marked, said string
		for _, p := range Parse("p", plain, nil).Problems {
			if s := p.Place.Span; p.Code != diag.XProbeExtension {
				marked += plain[:s.Start] + "«" + s.Of(plain) + "»" + plain[s.End:]
				said = p.Message(diag.English)
			}
		}

		if marked != text || !strings.Contains(said, reason) {
			t.Errorf("%s\ngot %s: %s", text, marked, said)
		}
	}
}

// PRB-21: any name is valid in quotes, and the formatter keeps it.
func TestNamesOfRest(t *testing.T) {
	for _, name := range []string{"queue-depth", "[0].n", ".status", "durée", `"Active  connections"`, `"a > b"`} {
		list := Parse("p", Format("[EVENT rest e]\ncheck http://h that "+name+" > 1"), nil).Checks()
		if len(list) != 1 || list[0].Name != unquote(name) || list[0].Value != "1" {
			t.Errorf("%s: %+v", name, list)
		}
	}
}

package loadrun

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"
)

const loadFile = `# A shop
request.add.weight = 1
request.add.body = {"note": "pizza"}
request.add.header.Accept = application/json
request.list = /notes?token=secret
request.list.weight = 9
request.add = post /notes
header.Accept = text/html
rate = 50/s
duration = 30s
service = api
`

func TestLoadFile(t *testing.T) {
	d, err := Parse("load", loadFile)
	if err != nil {
		t.Fatal(err)
	}

	if d.Rate != 50 || d.Duration != 30*time.Second || d.Service != "api" {
		t.Errorf("got %+v", d)
	}

	if want := []string{"GET /notes (90%)", "POST /notes (10%)"}; !slices.Equal(d.Summary(), want) {
		t.Errorf("the summary is %q", d.Summary())
	}

	headers := fmt.Sprint(d.Requests[0].headers(), d.Requests[1].headers())
	if headers != "map[Accept:[text/html]] map[Accept:[application/json] Content-Type:[application/json]]" {
		t.Errorf("the headers are %s", headers)
	}

	if warning := d.WriteWarning().String(); !strings.HasSuffix(warning, "requests for POST /notes") {
		t.Errorf("the warning is %q", warning)
	}
}

func TestMistakesInALoadFile(t *testing.T) {
	for text, want := range map[string]string{
		"":                                     "load: there is no request",
		"request.a = /\nrat = 5":               "load:2: unknown key rat",
		"request.a = /\nrequest.a = /b":        "load:2: request.a is set twice",
		"request.a = /\nrequest.b.weight = 2":  "load:2: request.b.weight needs a line such as request.b = GET /",
		"request.a = /\nrequest.a.weight = 0":  "load:2: a weight must be",
		"request.a = /\nrequest.a.size = 1":    "load:2: unknown key request.a.size",
		"request.a = / /b":                     "load:1: request.a needs one method and one path",
		"request.a = POST":                     "load:1: POST needs a path",
		"request.a = notes":                    `load:1: "notes" is not a path`,
		"request.a = /%zz":                     `load:1: "/%zz" is not a path`,
		"request.a = /\nrate = NaN":            `load:2: "NaN" is not a number of requests`,
		"request.a = /\nrate = 0.1":            "load: the rate must be between 1 and 100000",
		"request.a = /\nduration = soon":       `load:2: "soon" is not a duration`,
		"request.a = /\nduration = 2h":         "load: the duration must be",
		"request.a = /\nheader.A = x\\r\\nB:y": `load:2: the header "A" has an invalid name or value`,
		"request.a = http://shop.invalid/":     "load only goes to your lab",
		"request.a = //shop.invalid/":          "load only goes to your lab",
	} {
		if _, err := Parse("load", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestMethodAppliesToOnePath(t *testing.T) {
	requests, err := ParseRequests("/ DELETE /notes/1 /login?next=http://localhost/", http.MethodGet)
	if got := fmt.Sprint(requests); err != nil || got != "[GET / DELETE /notes/1 GET /login]" {
		t.Errorf("got %s, %v", got, err)
	}
}

// No file that is accepted changes the host of a request.
func FuzzParse(f *testing.F) {
	f.Add(loadFile)
	f.Add("request.a = /@shop.invalid/\nrequest.b = /\\\\shop.invalid")

	f.Fuzz(func(t *testing.T, text string) {
		d, err := Parse("load", text)
		if err != nil {
			return
		}

		for _, r := range d.Requests {
			if u, err := url.Parse("http://127.0.0.1:8000" + r.Path); err != nil || u.Host != "127.0.0.1:8000" {
				t.Errorf("%q gives %v, %v", r.Path, u, err)
			}
		}
	})
}

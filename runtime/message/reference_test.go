package message

import (
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var jsonBlock = regexp.MustCompile("(?s)```json\n(.*?)```")

// TestReferenceExamples reads each JSON example of docs/reference/messages.md. The first one is a whole envelope, the
// others have a type and a body. Written again, a body has the same fields with the same values, so the page shows no
// field that is ignored, and hides none.
func TestReferenceExamples(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/messages.md")
	if err != nil {
		t.Fatal(err)
	}

	missing := map[string]bool{}
	for _, b := range samples() {
		missing[b.Type()] = true
	}

	var envelope map[string]any
	for i, block := range jsonBlock.FindAllStringSubmatch(string(page), -1) {
		var example map[string]any
		if err := json.Unmarshal([]byte(block[1]), &example); err != nil {
			t.Fatalf("%v in\n%s", err, block[1])
		}

		if i == 0 {
			envelope = example
		} else {
			if !missing[example["type"].(string)] {
				t.Errorf("%v has no example, or two", example["type"])
			}
			delete(missing, example["type"].(string))
		}

		whole := maps.Clone(envelope)
		maps.Copy(whole, example)
		data, err := json.Marshal(whole)
		if err != nil {
			t.Fatal(err)
		}

		e, err := Decode(data)
		if err != nil {
			t.Errorf("%v\n%s", err, block[1])
			continue
		}

		if data, err = Encode(e); err != nil {
			t.Fatal(err)
		}

		var back map[string]any
		if err := json.Unmarshal(data, &back); err != nil {
			t.Fatal(err)
		}

		if diff := cmp.Diff(whole, back); diff != "" {
			t.Errorf("%v: the codec writes another message (+) than the page shows (-):\n%s", example["type"], diff)
		}
	}

	for kind := range missing {
		t.Errorf("%s has no example", kind)
	}
}

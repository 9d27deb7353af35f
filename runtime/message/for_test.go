package message

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"
)

// MOD-117: exports for some types have a type of their own, which agents that do not know "for" ignore.
func TestExportsForSomeTypes(t *testing.T) {
	ids := NewIDs("e", 0)
	data, err := Encode(&Envelope{
		ID: ids.Next(), Time: time.Unix(1, 0), Domain: "d", From: From{Kind: FromManager, Epoch: "e", Seq: 1},
		Body: &ImportAdd{App: "a", Prefix: "sql", Path: "/vm/db", Gen: 1, Seq: 1, For: []string{"Shop"}},
	})
	if err != nil {
		t.Fatal(err)
	}

	e, err := Decode(data)
	if err != nil || e.Type != "import.add-for" || !slices.Equal(e.Body.(*ImportAdd).For, []string{"Shop"}) {
		t.Fatalf("%s was read as %+v: %v", data, e, err)
	}

	for _, wrong := range [][2]string{{`["Shop"]`, `[]`}, {"add-for", "add"}} {
		text := bytes.Replace(data, []byte(wrong[0]), []byte(wrong[1]), 1)
		if _, err := Decode(text); !errors.Is(err, ErrSchema) {
			t.Errorf("%s: got %v, want it rejected", text, err)
		}
	}
}

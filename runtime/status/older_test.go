package status

import (
	"cmp"
	"encoding/json"
	"reflect"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
)

func TestCausesOfAnOlderManager(t *testing.T) {
	for data, want := range map[string]RolloutCause{
		`{}`:                                    {},
		`{"reason":"on request"}`:               {Kind: CauseRequest},
		`{"reason":"/vm/a: stop: exit code 1"}`: {Kind: CauseFailure, Path: "/vm/a", Operation: "stop"},
		`{"reason":"/vm/a: start: stop: no"}`:   {Kind: CauseUnknown},
		`{"reason":"s: waits for promote","stage":"s"}`: {
			Kind:   CausePromotion,
			Detail: i18n.Raw("waits for promote"),
		},
		`{"reason":"on request","cause":{"kind":"wait"}}`: {Kind: CauseWait},
	} {
		var r RolloutStatus
		if err := json.Unmarshal([]byte(data), &r); err != nil || r.Cause != want {
			t.Errorf("%s: %+v, %v", data, r.Cause, err)
		}
	}
}

func TestRolloutKeepsItsTextsInJSON(t *testing.T) {
	sent := RolloutStatus{ReasonText: i18n.Textf("%s starts", "/a"), Stages: []string{"half"}}.Completed()
	data, err := i18n.Marshal(sent)
	var got RolloutStatus
	if err := cmp.Or(err, i18n.Unmarshal(data, &got)); err != nil || !reflect.DeepEqual(got, sent) {
		t.Errorf("%s is read as %+v, %v", data, got, err)
	}
}

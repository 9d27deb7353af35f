package up

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
)

func TestQuestionOfBackNamesTheVersion(t *testing.T) {
	o := options{back: true, question: "Return to the last good version?"}
	v := &api.AppVersion{Release: 2, Applied: time.Date(2026, 3, 2, 8, 30, 5, 0, time.Local)}
	if got := o.approvalQuestion(api.Plan{Version: v}); got.String() !=
		"Return to release 2, the version of 2026-03-02 "+
			"08:30:05?" {
		t.Error(got)
	}

	if got := o.approvalQuestion(api.Plan{}); got != o.question {
		t.Errorf("with an older manager: %s", got)
	}
}

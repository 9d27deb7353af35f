//go:build e2e && unix

package broker_test

import (
	"fmt"
	"sync"
	"testing"

	"github.com/roboconf/workbench/e2e/rabbittest"
	"github.com/roboconf/workbench/runtime/broker/rabbit"
)

// A manager creates the users of many agents at the same moment.
func TestManyUsersAtOnce(t *testing.T) {
	a := rabbittest.Shared(t).Accounts()
	var work sync.WaitGroup
	for i := range 16 {
		work.Go(func() {
			u := rabbit.Account{Name: fmt.Sprintf("agent-%d", i), Password: "p", Configure: "q", Write: "q", Read: "q"}
			if err := a.Ensure(t.Context(), u); err != nil {
				t.Error(err)
			}
		})
	}

	work.Wait()
}

package flow

import (
	"testing"

	"github.com/roboconf/workbench/model/image"
)

func TestOnlyAServiceWithoutItsOwnCheckGetsAdvice(t *testing.T) {
	tests := map[string]struct {
		values map[string]string
		want   uint16
	}{
		"behind a balancer": {map[string]string{"web": "4000"}, 4000},
		"a published port":  {map[string]string{"ports": "127.0.0.1:8000:3000"}, 3000},
		"another page":      {map[string]string{"web": "4000/users"}, 0},
		"a health check":    {map[string]string{"web": "4000", "health": "true"}, 0},
		"a worker":          {nil, 0},
	}

	for name, test := range tests {
		if got := uncheckedPort(&image.Spec{Values: test.values}); got != test.want {
			t.Errorf("%s: got the port %d, want %d", name, got, test.want)
		}
	}
}

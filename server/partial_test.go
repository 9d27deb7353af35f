package server

import (
	"errors"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
)

func TestServicesAreOnlyForTheFilesOfALab(t *testing.T) {
	web := []string{"web"}

	if err := checkQuery(api.PlanQuery{Services: web}, ""); err != nil {
		t.Errorf("in a lab: %v", err)
	}
	if err := checkQuery(api.PlanQuery{Services: web}, "prod"); !errors.Is(err, api.ErrRefused) {
		t.Errorf("in an environment: %v", err)
	}
	if err := checkQuery(api.PlanQuery{Services: web, Back: true}, ""); !errors.Is(err, api.ErrBadRequest) {
		t.Errorf("for a rollback: %v", err)
	}
}

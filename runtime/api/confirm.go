package api

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Confirm returns an error unless the caller may perform an action that stops or destroys something. The caller must
// have given the environment's name if the environment is protected or the caller is interactive. Without an
// environment, no confirmation is needed.
func (c Caller) Confirm(environment string, action i18n.Text) error {
	switch question := ErrConfirm.With("environment", environment).WithText("action", action); {
	case environment == "":
	case c.Confirmed != "":
		return CheckName(c.Confirmed, environment)
	case c.Protected:
		return question.Errorf("%s is protected, and this would %s: nothing was changed", environment, action)
	case c.Interactive:
		return question.Errorf("this would %s in %s: nothing was changed", action, environment)
	}

	return nil
}

// CheckName returns ErrWrongName unless the user's answer is the name of the environment.
func CheckName(answer, environment string) error {
	answer = strings.TrimSpace(answer)
	if answer == environment {
		return nil
	}
	return ErrWrongName.With("environment", environment).Errorf(
		"%q is not the name of the environment, %s: nothing was changed", answer, environment)
}

package api

import (
	"github.com/roboconf/workbench/internal/i18n"
)

// Report is a progress message. In a response it is a string, unless the client has set Caller.Texts.
type Report struct {
	Text i18n.Text `json:"text"`
	// Unclean names a stop or undeploy recipe that failed or was killed, if the message is about such a recipe.
	Unclean i18n.Text `json:"unclean,omitempty"`
}

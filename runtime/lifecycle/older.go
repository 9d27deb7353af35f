package lifecycle

import (
	"encoding/json"
	"strings"
)

// InferKind sets the kind of a failure that was read without one, based on its message. Earlier versions only stored
// the message.
func (f *Failure) InferKind() {
	switch {
	case f.Kind != "":
	case f.Message == "interrupted":
		f.Kind = Interrupted
	case f.Message == "cancelled":
		f.Kind = Cancelled
	case strings.HasPrefix(f.Message, "its engine says: "):
		f.Kind = Unplaced
	}
}

// UnmarshalJSON decodes a failure that any version has written, and infers its kind if that is missing.
func (f *Failure) UnmarshalJSON(data []byte) error {
	type fields Failure
	err := json.Unmarshal(data, (*fields)(f))
	f.InferKind()
	return err
}

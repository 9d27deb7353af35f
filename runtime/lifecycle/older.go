package lifecycle

import (
	"encoding/json"
	"strings"
)

// InferKind gives a kind to a failure that was just read without one. Earlier versions had only these messages.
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

// UnmarshalJSON reads a failure of any version.
func (f *Failure) UnmarshalJSON(data []byte) error {
	type fields Failure
	err := json.Unmarshal(data, (*fields)(f))
	f.InferKind()
	return err
}

package docker

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"

	"github.com/moby/moby/api/pkg/stdcopy"
)

// drainMessages reads the messages of a long-running request to the end. It returns the first error among them.
func drainMessages(r io.Reader) error { return readMessages(r, func(string) {}) }

// readMessages is like drainMessages, and passes the text of each message to progress.
func readMessages(r io.Reader, progress func(text string)) error {
	for messages := json.NewDecoder(r); ; {
		var m struct {
			Stream string `json:"stream"`
			Error  string `json:"error"`
		}

		switch err := messages.Decode(&m); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case m.Error != "":
			return errors.New(m.Error)
		}

		progress(m.Stream)
	}
}

// readLogText returns the text of a container's logs without the stream headers.
func readLogText(r io.Reader) string {
	const limit = 64 << 10
	var text bytes.Buffer
	_, _ = stdcopy.StdCopy(&text, &text, io.LimitReader(r, limit)) // incomplete logs are still useful for the user
	return text.String()
}

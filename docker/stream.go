package docker

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"

	"github.com/moby/moby/api/pkg/stdcopy"
)

// answered reads the messages of a long request to the end. It returns the first error among them.
func answered(r io.Reader) error { return answers(r, func(string) {}) }

// answers works like answered and passes the texts to tell.
func answers(r io.Reader, progress func(text string)) error {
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

// readable returns the text of a container's logs without the stream headers.
func readable(r io.Reader) string {
	const limit = 64 << 10
	var text bytes.Buffer
	_, _ = stdcopy.StdCopy(&text, &text, io.LimitReader(r, limit)) // incomplete logs are still useful for the user
	return text.String()
}

package client

import (
	"bufio"
	"context"
	"encoding/json"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// Versions up to 8edc737 use lines of JSON instead of HTTP: a request {"do": ..., "with": ...}, then the parts of the
// response, then {"end": true}. Such a version may still manage a deployment after roboconf was updated.

// legacyRequestNames maps routes to the requests of those versions that have the same parameters.
var legacyRequestNames = map[string]string{
	"GET /v1/status": "status", "GET /v1/logs": "logs", "GET /v1/history": "history", "POST /v1/down": "down",
}

// legacyLine is one line of a response in that protocol.
type legacyLine struct {
	Part  json.RawMessage `json:"part,omitempty"`
	End   bool            `json:"end,omitempty"`
	Error string          `json:"error,omitempty"`
}

// sendLegacy sends a request to a manager that uses the protocol before HTTP.
func sendLegacy(ctx context.Context, socket string, r Request, take Take) error {
	do, known := legacyRequestNames[r.String()]
	if !known {
		return i18n.Errorf("the program that manages the deployment is an older version of roboconf: %w",
			api.ErrOldManager)
	}

	conn, err := dialSocket(ctx, socket)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()

	if err := json.NewEncoder(conn).Encode(map[string]any{"do": do, "with": r.Parameters}); err != nil {
		return i18n.Errorf("ask for %s: %w", do, err)
	}

	in := bufio.NewScanner(conn)
	in.Buffer(make([]byte, 0, 64<<10), maxLineSize)
	for in.Scan() {
		var l legacyLine
		switch err := json.Unmarshal(in.Bytes(), &l); {
		case err != nil:
			return i18n.Errorf("read the answer: %w", err)
		case l.Error != "":
			return i18n.Errorf("%s", l.Error)
		case l.End:
			return nil
		}

		if err := take(l.Part); err != nil {
			return err
		}
	}

	if ctx.Err() != nil {
		return ctx.Err()
	}

	return i18n.Errorf("the program exited before its answer was complete")
}

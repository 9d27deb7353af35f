package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	amqp091 "github.com/rabbitmq/amqp091-go"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/roboconf/workbench/internal/testing/clitest"
)

// exchange is a line of api.jsonl: a request to the manager of a released version, and its response.
type exchange struct {
	Step     string            `json:"step"`
	Method   string            `json:"method"`
	Path     string            `json:"path"` // with the query. It may have variables of the script, and so may Body
	Body     json.RawMessage   `json:"body,omitempty"`
	Endless  bool              `json:"endless,omitempty"` // Response is only the beginning
	Status   int               `json:"status"`
	Response []json.RawMessage `json:"response"`
}

// replay sends the requests of a step of $RELEASED/api.jsonl to the only manager: replay STEP. It prints the responses,
// and compares them with the recorded ones.
func replay(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: replay STEP")
	}

	found := false
	for line := range strings.Lines(ts.ReadFile(filepath.Join(ts.Getenv("RELEASED"), "api.jsonl"))) {
		var e exchange
		ts.Check(json.Unmarshal([]byte(line), &e))
		if e.Step != args[0] {
			continue
		}

		found = true
		text, err := e.compare(e.send(ts))
		fmt.Fprint(ts.Stdout(), text)
		if err != nil {
			ts.Fatalf("%s %s %s: %v\n%s", e.Method, e.Path, e.Body, err, text)
		}
	}

	if !found {
		ts.Fatalf("api.jsonl has no step %s", args[0])
	}
}

// send sends the request with bare HTTP, as a script of a user does.
func (e exchange) send(ts *testscript.TestScript) *http.Response {
	socket := deploymentFile(ts, "control.sock")
	if other, err := os.ReadFile(deploymentFile(ts, "socket")); err == nil {
		socket = strings.TrimSpace(string(other))
	}

	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}
	url := "http://roboconf" + os.Expand(e.Path, ts.Getenv)
	body := strings.NewReader(os.Expand(string(e.Body), ts.Getenv))
	request, err := http.NewRequestWithContext(clitest.Context(clitest.Test(ts)), e.Method, url, body)
	ts.Check(err)
	if e.Body != nil {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded") // that of curl -d
	}

	response, err := (&http.Transport{DialContext: dial, DisableKeepAlives: true}).RoundTrip(request)
	ts.Check(err)
	return response
}

// compare reads a response and returns its text. It returns an error if a recorded field is missing, or if only one
// of both responses is a failure. The status of a failure may be another one.
func (e exchange) compare(response *http.Response) (text string, err error) {
	defer response.Body.Close()

	var then, lastThen, last string
	for _, value := range e.Response {
		lastThen = string(value)
		then += lastThen + "\n"
	}

	lines := bufio.NewScanner(response.Body)
	lines.Buffer(nil, 1<<20)
	for !(e.Endless && keepsFields(then, text) == nil) && lines.Scan() {
		last = lines.Text()
		if !json.Valid(lines.Bytes()) {
			return text + last, errors.New("a line is not one JSON value")
		}
		text += last + "\n"
	}

	// 7c6d33f refused a plan with another digest by the line "other" alone.
	switch failed := hasText(lastThen, "error") || hasText(lastThen, "other"); {
	case hasText(last, "error") != failed:
		err = fmt.Errorf("the last line was %s", lastThen)
	case !failed && response.StatusCode != e.Status, e.Status >= 400 && response.StatusCode < 400:
		err = fmt.Errorf("the status is %d, and was %d", response.StatusCode, e.Status)
	}

	return text, errors.Join(err, lines.Err(), keepsFields(then, text))
}

// hasText reports whether a line is an object with a text in a field.
func hasText(line, field string) bool {
	var object map[string]json.RawMessage
	return json.Unmarshal([]byte(line), &object) == nil && len(object[field]) > 2 && object[field][0] == '"'
}

// deploymentFile returns the path of a file of the only deployment.
func deploymentFile(ts *testscript.TestScript, name string) string {
	records, _ := filepath.Glob(ts.MkAbs("state/roboconf/sites/*/site.json")) // the pattern is valid
	if len(records) != 1 {
		ts.Fatalf("want one deployment, there are %q", records)
	}
	return filepath.Join(filepath.Dir(records[0]), name)
}

// deadLetter sends the manager of the only deployment a message that it cannot read: deadLetter APPLICATION.
func deadLetter(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: deadLetter APPLICATION")
	}

	var stored struct{ Domain, Address, Manager string } // the last one is the password of the manager
	for _, name := range []string{"site.json", "secrets.json"} {
		ts.Check(json.Unmarshal([]byte(ts.ReadFile(deploymentFile(ts, name))), &stored))
	}

	prefix := "rbc." + stored.Domain
	account := &amqp091.PlainAuth{Username: prefix + "/manager", Password: stored.Manager}
	conn, err := amqp091.DialConfig("amqp://"+stored.Address, amqp091.Config{SASL: []amqp091.Authentication{account}})
	ts.Check(err)
	defer conn.Close()

	channel, err := conn.Channel()
	ts.Check(err)
	message := amqp091.Publishing{Body: []byte("no JSON")}
	ts.Check(channel.Publish(prefix+".manager", "app."+args[0], false, false, message))
}

package historical

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

const (
	echoOperation  = "echo" // marks the events that become text notifications
	maxMessageSize = 1000   // bytes
)

// echoMessage returns the text that a check should echo. The text must be one short line, because every timeline shows
// it.
func (c *call) echoMessage() (string, error) {
	text := c.query.Get("message")
	if len(text) > maxMessageSize || strings.ContainsFunc(text, unicode.IsControl) {
		return "", fmt.Errorf("a message is one line of at most %d bytes, without control characters", maxMessageSize)
	}
	return text, nil
}

// pingManager checks that the manager is connected to its broker, and echoes the message as a notification.
func pingManager(c *call) error {
	text, err := c.echoMessage()
	if err = cmp.Or(err, c.checkBroker()); err != nil {
		return err
	}

	c.manager().Feed().Publish(feed.Event{What: feed.Said, Op: echoOperation, Text: i18n.Raw(text)})
	return replyText(c, "the manager is connected to its broker; the echo comes as a notification")
}

// instanceInQuery returns the application that the request names, and its instance whose path is in the given
// parameter.
func (c *call) instanceInQuery(parameter string) (a application, st manager.Status, err error) {
	if a, err = c.findApplication(c.query.Get("application-name")); err == nil {
		st, err = a.instanceStatus(c.query.Get(parameter))
	}
	return a, st, err
}

// pingAgent sends a message to the agent of a machine. The agent's echo arrives later as a notification.
func pingAgent(c *call) error {
	a, st, err := c.instanceInQuery("scoped-instance-path")
	text, invalid := c.echoMessage()
	if err = cmp.Or(err, invalid); err != nil {
		return err
	}

	if st.Machine && st.State != lifecycle.DeployedStarted {
		return noAgent.errorf("the machine %s is %s", st.Path, st.State)
	}

	ping := manager.Ping{Path: st.Path, Text: text, Nonce: echoOperation}
	if err := c.operateAs("ping "+st.Path, a, ping); err != nil {
		return err
	}

	return replyText(c, "the message was sent; the echo comes as a notification")
}

type diagnosticJSON struct {
	Path         string           `json:"path"`
	Dependencies []dependencyJSON `json:"dependencies"`
}

type dependencyJSON struct {
	Name     string `json:"name"`
	Optional bool   `json:"optional,string"`
	Resolved bool   `json:"resolved,string"`
}

// diagnoseImports lists the prefixes that an instance imports, and whether each is resolved. A prefix is optional if
// all its variables are optional.
func diagnoseImports(g *model.Graph, st manager.Status) diagnosticJSON {
	list := []dependencyJSON{}
	for _, i := range g.Imports(g.Component(st.Component)) {
		if at := slices.IndexFunc(list, func(d dependencyJSON) bool { return d.Name == i.Prefix }); at >= 0 {
			list[at].Optional = list[at].Optional && i.Optional
			continue
		}
		resolved := slices.ContainsFunc(st.Imports, func(held manager.Import) bool { return held.Prefix == i.Prefix })
		list = append(list, dependencyJSON{i.Prefix, i.Optional, resolved})
	}

	return diagnosticJSON{st.Path, list}
}

func diagnoseInstance(c *call) error {
	a, st, err := c.instanceInQuery("instance-path")
	if err != nil {
		return err
	}
	return replyJSON(c, diagnoseImports(a.Graph, st))
}

func diagnoseApplication(c *call) error {
	a, _ := c.manager().App(c.query.Get("application-name")) // RA-6
	var list []diagnosticJSON
	for _, st := range a.Statuses {
		list = append(list, diagnoseImports(a.Graph, st))
	}

	return replyList(c, list)
}

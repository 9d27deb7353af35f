package vsphere

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// ref refers to an object of vSphere.
type ref struct{ kind, id string }

// node is an XML element of a request or a response. The few necessary requests are built from nodes, because the types
// of the vendor's SDK would add 11 MB to the program. The tests compare all requests with the requests of the SDK.
type node struct {
	name     string
	xsi      string // the type, where the schema leaves a choice
	ref      string // the type of the object that the text refers to
	text     string
	children []node
}

// element returns an element with children. Servers treat an element without children as empty.
func element(name string, children ...node) node { return node{name: name, children: children} }

// textNode returns an element with a text. For an empty text it returns the zero node, which is omitted, just as the
// SDK omits optional values.
func textNode(name, value string) node {
	if value == "" {
		return node{}
	}
	return node{name: name, text: value}
}

func intNode(name string, n int) node {
	if n == 0 {
		return node{}
	}
	return textNode(name, strconv.Itoa(n))
}

func trueNode(name string) node { return textNode(name, "true") }

func (r ref) toNode(name string) node {
	if r == (ref{}) {
		return node{}
	}
	return node{name: name, ref: r.kind, text: r.id}
}

// withType returns the node with its xsi:type set.
func (n node) withType(xsi string) node {
	n.xsi = xsi
	return n
}

// write appends the node and its children to b as XML. It writes nothing for a node without a name.
func (n node) write(b *bytes.Buffer) {
	if n.name == "" {
		return
	}

	b.WriteString("<" + n.name)

	if n.ref != "" {
		b.WriteString(` type="` + n.ref + `"`)
	}
	if n.xsi != "" {
		b.WriteString(` xsi:type="` + n.xsi + `"`)
	}

	b.WriteString(">")
	_ = xml.EscapeText(b, []byte(n.text)) // a buffer takes everything

	for _, c := range n.children {
		c.write(b)
	}

	b.WriteString("</" + n.name + ">")
}

// UnmarshalXML reads any element into a tree of nodes.
func (n *node) UnmarshalXML(d *xml.Decoder, start xml.StartElement) error {
	n.name = start.Name.Local

	for _, a := range start.Attr {
		switch {
		case a.Name.Local == "type" && a.Name.Space == "":
			n.ref = a.Value
		case a.Name.Local == "type":
			n.xsi = a.Value[strings.Index(a.Value, ":")+1:] // some have a prefix
		}
	}

	for {
		token, err := d.Token()
		if err != nil {
			return err
		}

		switch t := token.(type) {
		case xml.CharData:
			n.text += string(t)
		case xml.StartElement:
			var c node
			if err := c.UnmarshalXML(d, t); err != nil {
				return err
			}
			n.children = append(n.children, c)
		case xml.EndElement:
			return nil
		}
	}
}

// child returns the first descendant at a path of names, or an empty node if there is none.
func (n node) child(path ...string) node {
	for _, name := range path {
		next := node{}
		for _, c := range n.children {
			if c.name == name {
				next = c
				break
			}
		}
		n = next
	}

	return n
}

// childrenNamed returns the children with a name.
func (n node) childrenNamed(name string) []node {
	var found []node
	for _, c := range n.children {
		if c.name == name {
			found = append(found, c)
		}
	}
	return found
}

func (n node) asRef() ref { return ref{n.ref, n.text} }

func (n node) asInt() int {
	i, _ := strconv.Atoi(n.text) // 0 if the server omits it
	return i
}

// fault is an error that the service reports, for a request or for a task.
type fault struct {
	kind, text string
	detail     node
}

func (f *fault) Error() string {
	if f.text == "" {
		return f.kind
	}
	return f.text
}

// localizedFault converts the fault of a task or of a property to an error.
func localizedFault(n node) *fault {
	return &fault{kind: n.child("fault").xsi, text: n.child("localizedMessage").text, detail: n.child("fault")}
}

// isFault reports whether err is a fault of the given kind.
func isFault(err error, kind string) bool {
	var f *fault
	return errors.As(err, &f) && f.kind == kind
}

// call calls a method of an object and returns its first result.
func (c *client) call(ctx context.Context, on ref, method string, arguments ...node) (node, error) {
	answer, err := c.callAll(ctx, on, method, arguments...)
	return answer.child("returnval"), err
}

// callAll calls a method and returns the response with all results. The arguments must be in the order of the schema.
func (c *client) callAll(ctx context.Context, on ref, method string, arguments ...node) (node, error) {
	var b bytes.Buffer
	b.WriteString(xml.Header +
		`<Envelope xmlns="http://schemas.xmlsoap.org/soap/envelope/" xmlns:xsd="http://www.w3.org/2001/XMLSchema" ` +
		`xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"><Body>`)

	var request bytes.Buffer
	element(method, append([]node{on.toNode("_this")}, arguments...)...).write(&request)
	b.WriteString(strings.Replace(request.String(), "<"+method, "<"+method+` xmlns="urn:vim25"`, 1) +
		"</Body></Envelope>")

	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url, &b)
	if err != nil {
		return node{}, err
	}

	r.Header.Set("Content-Type", `text/xml; charset="utf-8"`)
	r.Header.Set("SOAPAction", "urn:vim25/"+apiVersion)

	answer, err := c.http.Do(r)
	if err != nil {
		return node{}, err
	}
	defer answer.Body.Close()

	// a 500 response contains a fault
	if answer.StatusCode != http.StatusOK && answer.StatusCode != http.StatusInternalServerError {
		return node{}, statusError{answer.StatusCode, c.url}
	}

	var envelope node
	if err := xml.NewDecoder(io.LimitReader(answer.Body, 1<<28)).Decode(&envelope); err != nil {
		return node{}, i18n.Errorf("read the answer of %s: %w", c.url, err)
	}

	body := envelope.child("Body")
	if f := body.child("Fault"); f.name != "" {
		found := &fault{text: f.child("faultstring").text}
		for _, d := range f.child("detail").children {
			found.kind = d.xsi
			found.detail = d
		}
		return node{}, found
	}

	return body.child(method + "Response"), nil
}

// statusError is an error response without a fault, from a proxy or from another service.
type statusError struct {
	status int
	url    string
}

func (e statusError) Error() string {
	return fmt.Sprintf("%s answers %d %s", e.url, e.status, http.StatusText(e.status))
}

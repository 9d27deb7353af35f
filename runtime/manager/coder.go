package manager

import (
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/message"
)

// coder encodes or decodes the values of the manager. Each of its methods works in both directions. The order in which
// a method visits the fields is the stored format.
type coder struct {
	*codec.Coder
	inSteps bool // the steps of a rollout are being coded
}

func newEncoder(format int) *coder { return &coder{Coder: &codec.Coder{Format: format}} }

func newDecoder(data []byte, format int) *coder {
	return &coder{Coder: &codec.Coder{Data: data, Reading: true, Format: format}}
}

// wireCodec encodes whole messages.
var wireCodec = message.Codec{MaxBytes: message.HardMaxBytes}

// codeEnvelope encodes or decodes a message in its wire format.
func (c *coder) codeEnvelope(e **message.Envelope) {
	var data []byte
	if !c.Reading {
		encoded, err := wireCodec.Encode(*e)
		if err != nil {
			c.Fail(err)
			return
		}
		data = encoded
	}

	c.Bytes(&data)

	if c.Reading && c.Err == nil {
		decoded, err := wireCodec.Decode(data)
		if err != nil {
			c.Fail(err)
			return
		}
		*e = decoded
	}
}

// placeholderID is the id under which messages that have no id yet are stored.
const placeholderID = "00000000-0000-8000-8000-000000000000"

// codeBody encodes or decodes a message that was not sent yet.
func (c *coder) codeBody(b *message.Body) {
	e := &message.Envelope{
		ID:     placeholderID,
		Domain: "-",
		Body:   *b,
		From:   message.From{Kind: message.FromManager, Epoch: "-", Seq: 1},
	}

	c.codeEnvelope(&e)

	if c.Reading && c.Err == nil {
		*b = e.Body
	}
}

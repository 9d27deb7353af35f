package manager

import (
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/message"
)

// coder encodes or decodes the values of the manager.
type coder struct {
	*codec.Coder
	inSteps bool // the steps of a rollout are being coded
}

func encoder(format int) *coder { return &coder{Coder: &codec.Coder{Format: format}} }

func decoder(data []byte, format int) *coder {
	return &coder{Coder: &codec.Coder{Data: data, Reading: true, Format: format}}
}

// wire encodes whole messages.
var wire = message.Codec{MaxBytes: message.HardMaxBytes}

// envelope codes a message in its wire format.
func (c *coder) envelope(e **message.Envelope) {
	var data []byte
	if !c.Reading {
		encoded, err := wire.Encode(*e)
		if err != nil {
			c.Fail(err)
			return
		}
		data = encoded
	}

	c.Bytes(&data)

	if c.Reading && c.Err == nil {
		decoded, err := wire.Decode(data)
		if err != nil {
			c.Fail(err)
			return
		}
		*e = decoded
	}
}

// bodyID is a placeholder id for messages that have none yet.
const bodyID = "00000000-0000-8000-8000-000000000000"

// body codes a message that was not sent yet.
func (c *coder) body(b *message.Body) {
	e := &message.Envelope{
		ID:     bodyID,
		Domain: "-",
		Body:   *b,
		From:   message.From{Kind: message.FromManager, Epoch: "-", Seq: 1},
	}

	c.envelope(&e)

	if c.Reading && c.Err == nil {
		*b = e.Body
	}
}

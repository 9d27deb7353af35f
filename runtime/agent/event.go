package agent

import (
	"encoding/json"
	"fmt"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/message"
)

// Volatile reports whether an event can be left out of the journal, because no later process needs it. saves says
// whether Step returned a Save for the event.
func Volatile(ev fsm.Event, saves bool) bool {
	if saves {
		return false
	}

	switch ev := ev.(type) {
	case nil, Output, ServiceOutput, LogPart, ProbeNote, Checked, fsm.Returned:
		return true
	case fsm.Woken:
		return ev.Timer == timerHeartbeat
	case fsm.Delivered:
		// A cancellation changes the outcome of the current recipe.
		_, cancels := ev.Msg.Body.(*message.OperationCancel)
		return !cancels
	}

	return false
}

// AppendEvent appends an event in the journal's format: a letter for the type, followed by the content. raw is the wire
// form of a Delivered message, if the caller has it.
func AppendEvent(b []byte, ev fsm.Event, raw []byte) ([]byte, error) {
	switch ev := ev.(type) {
	case fsm.Delivered:
		return appendMessage(append(b, 'D'), ev.Msg, raw)
	case Ended:
		return appendJSON(b, 'E', ev)
	case fsm.Woken:
		return append(append(b, 'W'), ev.Timer...), nil
	case fsm.Connected:
		return append(b, 'C'), nil
	case fsm.Lost:
		return append(append(b, 'L'), ev.Reason...), nil
	case Stopping:
		return append(append(b, 'S'), ev.Reason...), nil
	case FilesChecked:
		return appendJSON(b, 'l', ev)
	case ChunkStored:
		return appendJSON(b, 'k', ev)
	case Written:
		return appendJSON(b, 'w', ev)
	case Probed:
		return appendJSON(b, 'p', ev)
	case ProbesRead:
		return appendJSON(b, 'r', ev)
	case ServiceChanged:
		return appendJSON(b, 'v', ev)
	case Switched:
		form := switchedJSON{Error: ev.Error}
		var err error
		form.For, err = encodeMessage(ev.For)
		if err != nil {
			return b, err
		}
		return appendJSON(b, 's', form)
	}

	return b, fmt.Errorf("write an event: type %T is not supported", ev)
}

// switchedJSON is the stored form of a Switched event.
type switchedJSON struct {
	For   json.RawMessage
	Error i18n.Text
}

func appendJSON(b []byte, letter byte, v any) ([]byte, error) {
	form, err := i18n.Marshal(v)
	return append(append(b, letter), form...), err
}

// appendMessage appends raw if it is not nil, and the encoded message otherwise.
func appendMessage(b []byte, m *message.Envelope, raw []byte) ([]byte, error) {
	if raw != nil {
		return append(b, raw...), nil
	}
	form, err := encodeMessage(m)
	return append(b, form...), err
}

// DecodeEvent decodes an event that AppendEvent has written.
func DecodeEvent(data []byte) (fsm.Event, error) {
	if len(data) == 0 {
		return nil, fmt.Errorf("read an event: it is empty")
	}

	rest := data[1:]
	switch data[0] {
	case 'D':
		m, err := unlimitedCodec.Decode(rest)
		return fsm.Delivered{Msg: m}, err
	case 'E':
		return decodeJSON[Ended](rest)
	case 'W':
		return fsm.Woken{Timer: string(rest)}, nil
	case 'C':
		return fsm.Connected{}, nil
	case 'L':
		return fsm.Lost{Reason: string(rest)}, nil
	case 'S':
		return Stopping{Reason: string(rest)}, nil
	case 'l':
		return decodeJSON[FilesChecked](rest)
	case 'k':
		return decodeJSON[ChunkStored](rest)
	case 'w':
		return decodeJSON[Written](rest)
	case 'p':
		return decodeJSON[Probed](rest)
	case 'r':
		return decodeJSON[ProbesRead](rest)
	case 'v':
		return decodeJSON[ServiceChanged](rest)
	case 's':
		form, err := decodeJSON[switchedJSON](rest)
		if err != nil {
			return nil, err
		}
		m, err := unlimitedCodec.Decode(form.For)
		return Switched{For: m, Error: form.Error}, err
	}

	return nil, fmt.Errorf("read an event: unknown type %q", data[0])
}

func decodeJSON[T any](data []byte) (v T, err error) {
	if err = i18n.Unmarshal(data, &v); err != nil {
		err = fmt.Errorf("read an event: %w", err)
	}
	return v, err
}

// Lasting reports whether a message carries state that its receivers keep. Such a message is sent until the broker
// confirms it, by a later process if necessary (MS-72). Other messages only describe the present moment.
func Lasting(b message.Body) bool {
	switch b.(type) {
	case *message.InstanceChanged, *message.InstanceRemoved,
		*message.ImportAdd, *message.ImportRemove, *message.RequestResult,
		*message.ProbeEvent, *message.ImportsSynced:
		return true
	}
	return false
}

// Package subject shows what the commands in the audit trail were about.
package subject

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm"
)

// Of shows what a row is about, as JSON: what was asked, without the addresses of webhooks. Rows about tokens,
// contracts and webhooks tell more by their result. Errors are those of Asked.
func Of(w *fsm.Write) (json.RawMessage, error) {
	switch w.KindName() {
	case "create_token", "revoke_token", "put_contract", "put_webhook":
		if result, err := Result(w); result != nil || err != nil {
			return result, err
		}
	}
	asked, err := Asked(w)
	return withoutAddresses(w, asked), err
}

func withoutAddresses(w *fsm.Write, text json.RawMessage) json.RawMessage {
	if kind := w.KindName(); text == nil || kind != "note_delivery" && !strings.HasSuffix(kind, "_webhook") {
		return text
	}
	return json.RawMessage(fsm.HostsOnly(string(text)))
}

// Asked shows the fields of a row's command as JSON, but for what stands for secret handles. The same row reads the same
// with every build that knows the command. It is nil where the row does not have the command, and an error that wraps fsm.ErrUnknown
// where this build does not know it. Safe for concurrent use.
func Asked(w *fsm.Write) (json.RawMessage, error) {
	if len(w.Body()) == 0 {
		return nil, nil
	}
	if restored := w.Restored(); restored != nil {
		return restored, nil
	}
	body, err := fsm.DecodeBody(w.Body())
	if err != nil {
		return nil, fmt.Errorf("row %d: %w", w.Seq, err)
	}
	return within(w, body.ProtoReflect())
}

// Result shows what a row's command came to as JSON, but for what stands for secret handles; nil if it was refused, or there is nothing to tell.
// Safe for concurrent use.
func Result(w *fsm.Write) (json.RawMessage, error) {
	o, err := w.Decided()
	if err != nil || o.Result == nil {
		return nil, err
	}
	result, err := within(w, o.ProtoReflect())
	return withoutAddresses(w, result), err
}

// within shows the message that is set of those of which a command, or an outcome, has one.
func within(w *fsm.Write, m protoreflect.Message) (json.RawMessage, error) {
	kind := m.WhichOneof(m.Descriptor().Oneofs().Get(0))
	text, err := Record(m.Get(kind).Message().Interface())
	if err != nil {
		return nil, fmt.Errorf("row %d: %w", w.Seq, err)
	}
	return text, nil
}

// Record shows a message as JSON. It takes what stands for secrets out of the message first.
func Record(m protoreflect.ProtoMessage) (json.RawMessage, error) {
	withoutHolder(m.ProtoReflect())
	text, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(m)
	if err != nil {
		return nil, err
	}
	// Its encoder puts blanks in at random, so that nobody relies on its bytes.
	var plain bytes.Buffer
	err = json.Compact(&plain, text)
	return plain.Bytes(), err
}

// withoutHolder takes out, at any depth, what stands for a lease's secret handle.
func withoutHolder(m protoreflect.Message) {
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.Name() == "holder", f.Name() == "hash":
			m.Clear(f)
		case f.Message() == nil || f.IsMap():
		case f.IsList():
			for i := range v.List().Len() {
				withoutHolder(v.List().Get(i).Message())
			}
		default:
			withoutHolder(v.Message())
		}
		return true
	})
}

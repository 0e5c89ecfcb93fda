package subject

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/trail"
)

// Of returns JSON that says what a row of the audit trail (a trail.Write) is about. That is usually the row's command.
// For tokens, contracts, webhooks, the clock and observations it is the command's result, which says more. The secret
// part of webhook URLs is left out. The errors are those of CommandJSON.
func Of(w *trail.Write) (json.RawMessage, error) {
	switch w.KindName() {
	case "create_token", "revoke_token", "put_contract", "put_webhook", "set_clock", "observe":
		result, err := ResultJSON(w)
		if result != nil || err != nil {
			return result, err
		}
		// There is no result, as after a refusal, so show the command.
	}
	command, err := CommandJSON(w)
	return withoutSecretURLs(w, command), err
}

// withoutSecretURLs cuts the webhook URLs in a row's JSON down to their hosts.
func withoutSecretURLs(w *trail.Write, text json.RawMessage) json.RawMessage {
	kind := w.KindName()
	hasURLs := kind == "note_delivery" || strings.HasSuffix(kind, "_webhook")
	if text == nil || !hasURLs {
		return text
	}
	return json.RawMessage(notices.StripURLPaths(string(text)))
}

// CommandJSON returns a row's command as JSON, without the hashes of secrets. Every build that knows the
// command gives the same output. It returns nil if the row has no body, and an error wrapping
// store.ErrUnknown for an unknown command. It is safe for concurrent use.
func CommandJSON(w *trail.Write) (json.RawMessage, error) {
	if len(w.Body()) == 0 {
		return nil, nil
	}
	if restored := w.RestoredJSON(); restored != nil {
		return restored, nil // the row records a restore, and holds a description of the backup instead of a command
	}
	body, err := fsm.DecodeBody(w.Body())
	if err != nil {
		return nil, fmt.Errorf("audit entry %d: %w", w.Seq, err)
	}
	return oneofJSON(w, body.ProtoReflect())
}

// ResultJSON returns the result of a row's command as JSON, without the hashes of secrets. It returns nil if
// the outcome has no result, as after most refusals. It is safe for concurrent use.
func ResultJSON(w *trail.Write) (json.RawMessage, error) {
	o, err := w.DecodeOutcome()
	if err != nil || o.Result == nil {
		return nil, err
	}
	result, err := oneofJSON(w, o.ProtoReflect())
	return withoutSecretURLs(w, result), err
}

// oneofJSON returns as JSON the message that is set in the oneof of a Body or Outcome.
func oneofJSON(w *trail.Write, m protoreflect.Message) (json.RawMessage, error) {
	kind := oneofField(m)
	text, err := MessageJSON(m.Get(kind).Message().Interface())
	if err != nil {
		return nil, fmt.Errorf("audit entry %d: %w", w.Seq, err)
	}
	return text, nil
}

// MessageJSON returns a message as JSON. It first clears the hashes of secrets in m itself.
func MessageJSON(m protoreflect.ProtoMessage) (json.RawMessage, error) {
	clearHashes(m.ProtoReflect())
	text, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(m)
	if err != nil {
		return nil, err
	}
	// protojson inserts random spaces on purpose. Remove them to get stable output.
	var compact bytes.Buffer
	err = json.Compact(&compact, text)
	return compact.Bytes(), err
}

// clearHashes clears the hashes of handles and API tokens, at any depth.
func clearHashes(m protoreflect.Message) {
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.Name() == "holder", f.Name() == "hash": // of a lease's handle, and of an API token
			m.Clear(f)
		case f.Message() == nil || f.IsMap():
			// Scalars and maps are not searched.
		case f.IsList():
			for i := range v.List().Len() {
				clearHashes(v.List().Get(i).Message())
			}
		default:
			clearHashes(v.Message())
		}
		return true
	})
}

// oneofField returns the field that is set in the oneof of a Body, Outcome or Version, or nil.
func oneofField(m protoreflect.Message) protoreflect.FieldDescriptor {
	return m.WhichOneof(m.Descriptor().Oneofs().Get(0))
}

package writer

import (
	"context"
	"testing"
	"time"

	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
)

const someTraceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

// A valid traceparent from another node is used. An invalid one is ignored without an error.
func TestTraceparentOfAnotherNode(t *testing.T) {
	w := &Writer{core: &core.Core{}}
	w.core.Options.Tracer = sdk.NewTracerProvider().Tracer("test")
	s := w.spanFromTraceparent(someTraceparent)
	if s == nil || s.SpanContext().SpanID().String() != "00f067aa0ba902b7" || !s.SpanContext().IsRemote() {
		t.Errorf("%s is read as %v", someTraceparent, s)
	}
	for _, bad := range []string{
		"", "-", someTraceparent[:54] + "0", // not sampled
		someTraceparent[:40], "ff" + someTraceparent[2:], someTraceparent + "-x",
		"00-00000000000000000000000000000000-00f067aa0ba902b7-01",
		"00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000000-01", string(make([]byte, 1<<20)),
	} {
		if s := w.spanFromTraceparent(bad); s != nil {
			t.Errorf("%.60q is read as %v", bad, s.SpanContext())
		}
	}
}

// An older version without the traceparent field ignores it and accepts the command. Its own frames
// have no trace.
func TestTraceparentIsPassedBy(t *testing.T) {
	file := protodesc.ToFileDescriptorProto(clusterpb.File_cluster_clusterpb_node_proto)
	for _, m := range file.MessageType {
		if m.GetName() == "Forwarded" {
			m.Field = append([]*descriptorpb.FieldDescriptorProto(nil), m.Field[:2]...)
		}
	}
	older, err := protodesc.NewFile(file, protoregistry.GlobalFiles)
	if err != nil {
		t.Fatal(err)
	}
	command := &fsmpb.Command{Actor: "operator", RequestId: "1", Body: []byte("body")}
	frame, err := proto.Marshal(&clusterpb.Forwarded{Command: command, TimeoutMs: 7, Traceparent: someTraceparent})
	if err != nil {
		t.Fatal(err)
	}
	there := dynamicpb.NewMessage(older.Messages().ByName("Forwarded"))
	if err := proto.Unmarshal(frame, there); err != nil {
		t.Fatal(err)
	}
	there.SetUnknown(nil)
	sent, err := proto.Marshal(there)
	if err != nil {
		t.Fatal(err)
	}
	back := new(clusterpb.Forwarded)
	if err := proto.Unmarshal(sent, back); err != nil {
		t.Fatal(err)
	}
	if want := (&clusterpb.Forwarded{Command: command, TimeoutMs: 7}); !proto.Equal(back, want) {
		t.Errorf("it becomes %v", back)
	}
}

// Without a tracer, the tracing code allocates nothing, even if the client is tracing.
func TestNoTracingAllocatesNothing(t *testing.T) {
	w := &Writer{core: &core.Core{}}
	_, span := sdk.NewTracerProvider().Tracer("test").Start(context.Background(), "request")
	ctx := trace.ContextWithSpan(context.Background(), span)
	batch := []*proposal{
		newProposal(roles.Principal{}, &fsmpb.Command{}, time.Time{}),
		newProposal(roles.Principal{}, &fsmpb.Command{}, time.Time{}),
	}
	if n := testing.AllocsPerRun(100, func() {
		batch[0].span, batch[1].span = w.spanOf(ctx), w.spanFromTraceparent(someTraceparent)
		w.traceWait(batch)
		entry := w.traceEntry(batch)
		entry.recordApplied(1, 1, nil)
		entry.end(nil)
		if batch[0].traceSent(2) != "" {
			t.Error("a trace is sent")
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

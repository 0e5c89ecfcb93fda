package archive

import (
	"context"
	"errors"
	"io"
	"math"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/history"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/internal/backup"
)

// This file carries history between nodes. It shares its connection with forwarded checkouts, so only one piece is on
// its way at a time. The pieces grow while that adds less than maxQueueing to the time that they take.
const (
	minPieceBytes, maxPieceBytes = 16 << 10, 1 << 20
	maxQueueing                  = 20 * time.Millisecond
	// pieceTimeout is long enough for a busy node to pack a full file first.
	pieceTimeout = 2 * time.Minute
)

type (
	historyServer = grpc.BidiStreamingServer[clusterpb.FetchHistoryRequest, clusterpb.FetchHistoryReply]
	historyClient = grpc.BidiStreamingClient[clusterpb.FetchHistoryRequest, clusterpb.FetchHistoryReply]
)

// otherMembers implements history.Members.
type otherMembers struct {
	core *core.Core
	// lastKnown has each member's last *history.Inventory, by id.
	lastKnown sync.Map
}

// FetchHistory gets the history that the node lacks from the other members, until the node stops.
func (a *Archive) FetchHistory() { a.Trail.FetchMissing(a.core.Ctx, a.historyNode(), &a.others) }

// InventoryOf returns the inventory in a member's reply to a thorough probe, or the last one if reply is nil.
func (a *Archive) InventoryOf(id string, reply *clusterpb.ProbeReply) *history.Inventory {
	return a.others.inventoryOf(id, reply)
}

func (m *otherMembers) inventoryOf(id string, reply *clusterpb.ProbeReply) *history.Inventory {
	if reply != nil {
		m.lastKnown.Store(id, history.InventoryFromProto(reply.History))
	}
	known, _ := m.lastKnown.Load(id)
	inventory, _ := known.(*history.Inventory)
	return inventory
}

func (m *otherMembers) Inventories(ctx context.Context) map[string]*history.Inventory {
	inventories := map[string]*history.Inventory{}
	for _, id := range core.IDs(m.core.OtherMembers()) {
		inventories[id] = m.inventoryOf(id, nil)
	}
	request := m.core.NewProbeRequest()
	request.Thorough = true
	for _, probe := range m.core.MemberReplies(ctx, request) {
		inventories[probe.Reply.Node] = m.inventoryOf(probe.Reply.Node, probe.Reply)
	}
	return inventories
}

func (m *otherMembers) Fetch(ctx context.Context, id string, wish history.Wish) backup.History {
	return func(visit func(backup.HistoryFile) error) error {
		member, _ := m.core.FindMember(id)
		node, err := m.core.Peers.ClientAt(string(member.Address))
		if err != nil {
			return err
		}
		ctx, cancel := context.WithCancel(metadata.AppendToOutgoingContext(ctx,
			peers.ClusterHeader, m.core.Identity.ClusterID()))
		defer cancel()
		in := &pieceReader{
			request: &clusterpb.FetchHistoryRequest{
				Entry: wish.Entry, SnapshotFrom: wish.SnapshotFrom, MaxBytes: minPieceBytes,
			},
			fastest: math.MaxInt64, timeout: time.AfterFunc(pieceTimeout, cancel),
		}
		defer in.timeout.Stop()
		for _, date := range wish.Days {
			in.request.DaysMs = append(in.request.DaysMs, date.UnixMilli())
		}
		if in.stream, err = node.FetchHistory(ctx); err != nil {
			return err
		}
		return backup.ReadHistory(in).WhileRoomIn(m.core.Options.DataDir, m.core.Options.FreeSpace)(visit)
	}
}

type pieceReader struct {
	stream  historyClient
	request *clusterpb.FetchHistoryRequest
	unread  []byte
	// fastest is the shortest time that a piece has taken.
	fastest time.Duration
	timeout *time.Timer
}

func (r *pieceReader) Read(p []byte) (int, error) {
	if len(r.unread) == 0 {
		start := time.Now()
		r.timeout.Reset(pieceTimeout)
		_ = r.stream.Send(r.request) // Recv has the reason of a failure
		reply, err := r.stream.Recv()
		if err != nil {
			return 0, err
		}
		took := time.Since(start)
		r.fastest = min(r.fastest, took)
		size := min(2*r.request.MaxBytes, maxPieceBytes)
		if took > r.fastest+maxQueueing {
			size = max(r.request.MaxBytes/2, minPieceBytes)
		}
		r.request, r.unread = &clusterpb.FetchHistoryRequest{MaxBytes: size}, reply.Data
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

// ServeFetchHistory sends a member the files that it asks for.
func (a *Archive) ServeFetchHistory(stream historyServer) error {
	request, err := stream.Recv()
	if err != nil {
		return err
	}
	wish := history.Wish{Entry: request.Entry, SnapshotFrom: request.SnapshotFrom}
	for _, ms := range request.DaysMs {
		wish.Days = append(wish.Days, time.UnixMilli(ms))
	}
	source, sink := io.Pipe()
	var writing sync.WaitGroup
	writing.Go(func() {
		files := a.Trail.ExportPart(wish, a.core.Pacer().Job(stream.Context()))
		sink.CloseWithError(backup.WriteHistory(sink, files))
	})
	defer writing.Wait()
	defer source.CloseWithError(context.Canceled)
	for {
		piece := make([]byte, min(max(request.MaxBytes, minPieceBytes), maxPieceBytes))
		n, err := io.ReadFull(source, piece)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			return err
		}
		if err := stream.Send(&clusterpb.FetchHistoryReply{Data: piece[:n]}); err != nil {
			return err
		}
		if request, err = stream.Recv(); err != nil {
			return err
		}
	}
}

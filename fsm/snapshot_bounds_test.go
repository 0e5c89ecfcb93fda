package fsm_test

import (
	"bytes"
	"runtime"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/fsmpb"
)

// An empty message takes 2 bytes in a backup, and over 100 in memory.
func TestRecordOfEmptyMessages(t *testing.T) {
	accounts := bytes.Repeat(protowire.AppendBytes(protowire.AppendTag(nil, 5, protowire.BytesType), nil),
		2<<20-100)
	record := protowire.AppendBytes(protowire.AppendTag(nil, 21, protowire.BytesType), accounts)
	unknown := protowire.AppendVarint(protowire.AppendTag(nil, 9999, protowire.VarintType), 1)
	for _, payload := range [][]byte{record, append(unknown, record...)} {
		snapshot := forge(t, &fsmpb.SnapshotHeader{}, frame(payload))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := restoreFails(t, snapshot, "empty messages")
		runtime.ReadMemStats(&after)
		if took := (after.TotalAlloc - before.TotalAlloc) >> 20; took > 20 || !strings.Contains(err.Error(), "messages") {
			t.Errorf("it took %d MiB: %v", took, err)
		}
	}
}

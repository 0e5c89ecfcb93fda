package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"

	"github.com/hashicorp/raft"
)

// This file detects two kinds of damage to Raft's database that bbolt itself misses: a truncated file, and an altered
// log entry.

// checkNotTruncated rejects a truncated database. bbolt maps the file into memory, and reading beyond its
// end would kill the process without a useful message.
func checkNotTruncated(path string) error {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // the file was only read
	info, err := f.Stat()
	if err != nil {
		return err
	}
	wantedSize := sizeInMetaPages(f)
	size := uint64(info.Size()) //nolint:gosec // G115: sizes of files and disks are below 2^63
	if size < wantedSize {
		return fmt.Errorf("it is truncated to %d of %d bytes", size, wantedSize)
	}
	return nil
}

// sizeInMetaPages returns the size that a bbolt file should have, or 0 if it has no readable meta page.
//
// A bbolt file starts with two meta pages, and the newer one counts. Each has a 16-byte page
// header, followed by the magic number, version and page size as uint32. After the header, the
// number of pages in use is at offset 40 and the transaction id at offset 48, both as uint64.
func sizeInMetaPages(f *os.File) uint64 {
	const (
		magic           = 0xED0CDAED
		metaPages       = 2
		headerSize      = 16
		metaSize        = 64
		pageSizeOffset  = 8
		pageCountOffset = 40
		txOffset        = 48
	)
	var newestTx, wantedSize uint64
	// Assume the system's page size, until a meta page gives the real one.
	pageSize := uint64(os.Getpagesize()) //nolint:gosec // G115: sizes of files and disks are below 2^63
	for page := range uint64(metaPages) {
		meta := make([]byte, headerSize+metaSize)
		offset := int64(page * pageSize) //nolint:gosec // G115: sizes of files and disks are below 2^63
		if _, err := f.ReadAt(meta, offset); err != nil {
			continue
		}
		meta = meta[headerSize:]
		if binary.NativeEndian.Uint32(meta) != magic {
			continue
		}
		pageSize = uint64(binary.NativeEndian.Uint32(meta[pageSizeOffset:]))
		if tx := binary.NativeEndian.Uint64(meta[txOffset:]); tx >= newestTx {
			newestTx = tx
			wantedSize = binary.NativeEndian.Uint64(meta[pageCountOffset:]) * pageSize
		}
	}
	return wantedSize
}

// checksumVersion is the first byte of an entry's checksum, and identifies its format.
const checksumVersion = 1

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// withChecksum returns a copy of an entry with a checksum in Extensions, which Raft stores and sends
// with the entry. bbolt only checksums its meta pages, and a flipped bit could turn an entry into a
// different command.
func withChecksum(l *raft.Log) *raft.Log {
	c := *l
	c.Extensions = entryChecksum(l)
	return &c
}

// entryChecksum returns the checksum of an entry's index, term, type and data.
func entryChecksum(l *raft.Log) []byte {
	const (
		termOffset = 8
		typeOffset = 16
	)
	var head [typeOffset + 1]byte
	binary.BigEndian.PutUint64(head[:], l.Index)
	binary.BigEndian.PutUint64(head[termOffset:], l.Term)
	head[typeOffset] = byte(l.Type)
	sum := crc32.Update(crc32.Checksum(head[:], castagnoli), castagnoli, l.Data)
	return binary.BigEndian.AppendUint32([]byte{checksumVersion}, sum)
}

// checkEntry verifies an entry's index and checksum. Entries from older versions have no checksum.
func checkEntry(index uint64, l *raft.Log) error {
	badChecksum := len(l.Extensions) > 0 && !bytes.Equal(l.Extensions, entryChecksum(l))
	if l.Index != index || badChecksum {
		return fmt.Errorf("%w: entry %d differs from what was written", errDamaged, index)
	}
	return nil
}

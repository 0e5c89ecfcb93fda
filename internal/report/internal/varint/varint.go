// Package varint encodes and decodes the numbers and strings in the files of hourly statistics and day records.
package varint

import (
	"encoding/binary"
	"errors"

	"github.com/licet/licet/internal/report/core"
)

// MaxDataSize bounds what a damaged file can make a reader allocate.
const MaxDataSize = 256 << 20

// ErrDamaged means that a file can't be decoded.
var ErrDamaged = errors.New("the file is damaged")

// Reader decodes numbers and strings from Data. After an error, Damaged is true, Data is empty and all reads return
// zero, so the caller can check once at the end.
type Reader struct {
	Data    []byte
	Damaged bool
}

// Uint64 reads a number.
func (r *Reader) Uint64() uint64 {
	n, size := binary.Uvarint(r.Data)
	if size <= 0 {
		*r = Reader{Damaged: true}
		return 0
	}
	r.Data = r.Data[size:]
	return n
}

// Int48 reads a number and keeps its low 48 bits, so that it can't be negative.
func (r *Reader) Int48() int64 { return int64(r.Uint64() & core.Mask48) }

// Bytes reads a string that is prefixed with its length. The result points into the data.
func (r *Reader) Bytes() []byte {
	n := r.Uint64()
	if n > uint64(len(r.Data)) {
		*r = Reader{Damaged: true}
		return nil
	}
	b := r.Data[:n]
	r.Data = r.Data[n:]
	return b
}

// AppendText appends a string, prefixed with its length.
func AppendText[T string | []byte](b []byte, text T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

// AppendNumbers appends numbers as unsigned varints.
func AppendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

package accountlist

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"
)

const (
	// maxUnpackedBytes bounds what one pass through a workbook unpacks, in bytes.
	maxUnpackedBytes = 256 << 20
	// A workbook may unpack to maxCompressionRatio times its size, plus minUnpackedBytes. Real ones reach about 30.
	maxCompressionRatio = 200
	minUnpackedBytes    = 4 << 20
	// maxTokenBytes bounds one tag or text of XML. Excel allows a cell 32,767 characters.
	maxTokenBytes = 1 << 20
)

// archive reads the XML files ("parts") of an .xlsx workbook, which is a ZIP archive. It limits how much is unpacked,
// because a small archive can expand enormously.
type archive struct {
	parts                            map[string]*zip.File
	maxBytesPerPass, bytesLeftInPass int
}

func openArchive(file []byte) (*archive, error) {
	zipped, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return nil, damagedError(err)
	}
	limit := int(min(maxUnpackedBytes, minUnpackedBytes+maxCompressionRatio*int64(len(file))))
	a := &archive{parts: map[string]*zip.File{}, maxBytesPerPass: limit, bytesLeftInPass: limit}
	for _, part := range zipped.File {
		a.parts[normalisePartName(part.Name)] = part
	}
	return a, nil
}

// normalisePartName converts a part's name to lower case, with forward slashes and no leading slash.
func normalisePartName(name string) string {
	return strings.ToLower(strings.TrimPrefix(strings.ReplaceAll(name, `\`, "/"), "/"))
}

// xmlHandler has the callbacks for the XML elements and texts of a part. Any of them may be nil.
type xmlHandler struct {
	start func(xml.StartElement) error
	text  func([]byte)
	end   func(name string) error
}

func (h xmlHandler) visit(token xml.Token) error {
	switch x := token.(type) {
	case xml.StartElement:
		if h.start != nil {
			return h.start(x)
		}
	case xml.EndElement:
		if h.end != nil {
			return h.end(x.Name.Local)
		}
	case xml.CharData:
		if h.text != nil {
			h.text(x)
		}
	}
	return nil
}

// parsePart passes the XML of a part to a handler, if the archive has the part. It reads raw tokens, because the
// decoder would otherwise remember every open element and namespace.
func (a *archive) parsePart(name string, handler xmlHandler) error {
	part := a.parts[normalisePartName(name)]
	if part == nil {
		return nil
	}
	content, err := part.Open()
	if err != nil {
		return damagedError(err)
	}
	defer func() { _ = content.Close() }() // it was only read
	in := &boundedReader{archive: a, source: content}
	decoder := xml.NewDecoder(in)
	depth := 0 // the number of open elements; a part that ends inside an element is damaged
	for {
		in.tokenBytes = 0
		token, err := decoder.RawToken()
		var faults Faults
		switch {
		case errors.Is(err, io.EOF) && depth == 0:
			return nil
		case errors.As(err, &faults):
			return faults // boundedReader has already worded this error for the user
		case err != nil:
			return damagedError(err)
		}
		switch token.(type) {
		case xml.StartElement:
			depth++
		case xml.EndElement:
			depth--
		}
		if err := handler.visit(token); err != nil {
			return err
		}
	}
}

// boundedReader reads a part, and fails if the archive or one XML token exceeds its size limit.
type boundedReader struct {
	*archive
	source     io.Reader
	tokenBytes int
}

func (r *boundedReader) Read(p []byte) (int, error) {
	switch {
	case r.bytesLeftInPass < 0:
		return 0, faultf(
			0,
			"the workbook unpacks to more than %d MiB: save its list as CSV UTF-8",
			r.maxBytesPerPass>>20,
		)
	case r.tokenBytes > maxTokenBytes:
		return 0, fmt.Errorf("an XML tag or text is larger than %d MiB", maxTokenBytes>>20)
	}
	n, err := r.source.Read(p)
	r.bytesLeftInPass -= n
	r.tokenBytes += n
	return n, err
}

func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

func damagedError(err error) error {
	return faultf(0, "the workbook is damaged (%.200v): open it in Excel and save it again, or save it as CSV UTF-8",
		err)
}

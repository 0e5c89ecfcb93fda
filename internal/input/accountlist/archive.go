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
	// maxUnpacked bounds what one pass through a workbook unpacks, in bytes.
	maxUnpacked = 256 << 20
	// A workbook may unpack to maxRatio times its size, plus minUnpacked. Real ones reach about 30.
	maxRatio, minUnpacked = 200, 4 << 20
	// maxToken bounds one tag or text of XML. Excel allows a cell 32,767 characters.
	maxToken = 1 << 20
)

// archive reads the XML files of a workbook, within bounds.
type archive struct {
	parts map[string]*zip.File
	// most is how many bytes a pass may unpack, and left how many the present one still may.
	most, left int
}

func openArchive(file []byte) (*archive, error) {
	packed, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return nil, damaged(err)
	}
	most := int(min(maxUnpacked, minUnpacked+maxRatio*int64(len(file))))
	a := &archive{parts: map[string]*zip.File{}, most: most, left: most}
	for _, part := range packed.File {
		a.parts[partName(part.Name)] = part
	}
	return a, nil
}

// partName is the one spelling of a part's name.
func partName(name string) string {
	return strings.ToLower(strings.TrimPrefix(strings.ReplaceAll(name, `\`, "/"), "/"))
}

// walker has the callbacks for the XML elements and texts of a part. Any of them may be nil.
type walker struct {
	start func(xml.StartElement) error
	text  func([]byte)
	end   func(name string) error
}

func (w walker) visit(token xml.Token) error {
	switch x := token.(type) {
	case xml.StartElement:
		if w.start != nil {
			return w.start(x)
		}
	case xml.EndElement:
		if w.end != nil {
			return w.end(x.Name.Local)
		}
	case xml.CharData:
		if w.text != nil {
			w.text(x)
		}
	}
	return nil
}

// walk reads a part, if the archive has it. It takes raw tokens, since the decoder would otherwise
// remember every open element and name space.
func (a *archive) walk(name string, w walker) error {
	part := a.parts[partName(name)]
	if part == nil {
		return nil
	}
	packed, err := part.Open()
	if err != nil {
		return damaged(err)
	}
	defer func() { _ = packed.Close() }() // it was only read
	in := &unpacking{archive: a, from: packed}
	d := xml.NewDecoder(in)
	for depth := 0; ; {
		in.token = 0
		token, err := d.RawToken()
		var faults Faults
		switch {
		case errors.Is(err, io.EOF) && depth == 0:
			return nil
		case errors.As(err, &faults):
			return faults
		case err != nil:
			return damaged(err)
		}
		switch token.(type) {
		case xml.StartElement:
			depth++
		case xml.EndElement:
			depth--
		}
		if err := w.visit(token); err != nil {
			return err
		}
	}
}

// unpacking counts what a part unpacks to.
type unpacking struct {
	*archive
	from io.Reader
	// token is how many bytes the present token has read.
	token int
}

func (u *unpacking) Read(p []byte) (int, error) {
	switch {
	case u.left < 0:
		return 0, faultf(0, "the workbook unpacks to more than %d MiB: save its list as CSV UTF-8", u.most>>20)
	case u.token > maxToken:
		return 0, fmt.Errorf("an XML tag or text is larger than %d MiB", maxToken>>20)
	}
	n, err := u.from.Read(p)
	u.left, u.token = u.left-n, u.token+n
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

func damaged(err error) error {
	return faultf(0, "the workbook is damaged (%.200v): open it in Excel and save it again, or save it as CSV UTF-8",
		err)
}

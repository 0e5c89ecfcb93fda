package accountlist

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// maxSheets bounds the sheets of a workbook, and maxStyles its formats: Excel allows 65,490.
	maxSheets = 1000
	maxStyles = 1 << 16
	// maxSharedStringBytes bounds the memory of the strings that cells share. Each string counts with its length plus
	// sharedStringOverhead.
	maxSharedStringBytes = 64 << 20
	sharedStringOverhead = 48
	// maxNameBytes bounds the names of sheets and parts, in bytes.
	maxNameBytes = 256
)

// workbookReader reads an Excel workbook (.xlsx), which is a ZIP archive of XML files, called parts. It limits how much
// is unpacked, because a small archive can expand enormously.
type workbookReader struct {
	parts                            map[string]*zip.File
	maxBytesPerPass, bytesLeftInPass int
	// Cells refer to sharedStrings and styles by index.
	sharedStrings []string
	// styles has the number format of each style of cells.
	styles []*numberFormat
	// epoch is the day from which the workbook counts its dates. It is zero unless the workbook uses the 1904 system.
	epoch time.Time
}

// worksheet is a sheet of a workbook, and part names its file.
type worksheet struct {
	name, part string
	hidden     bool
	header     *header
}

func (s worksheet) String() string { return fmt.Sprintf("%.40q", cmp.Or(s.name, path.Base(s.part))) }

// openWorkbook returns the table of the one sheet that has a list of users.
func openWorkbook(file []byte, o Options) (*table, error) {
	zipped, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return nil, damagedError(err)
	}
	limit := int(min(maxUnpackedBytes, minUnpackedBytes+maxCompressionRatio*int64(len(file))))
	book := &workbookReader{parts: map[string]*zip.File{}, maxBytesPerPass: limit, bytesLeftInPass: limit}
	for _, part := range zipped.File {
		book.parts[normalisePartName(part.Name)] = part
	}
	sheets, err := book.listSheets()
	if err := cmp.Or(err, book.readSharedStrings(), book.readStyles()); err != nil {
		return nil, err
	}
	if o.Sheet != "" {
		i := slices.IndexFunc(sheets, func(chosen worksheet) bool { return strings.EqualFold(chosen.name, o.Sheet) })
		if i < 0 {
			return nil, faultf(0, "%s is %.40q, but the workbook has the sheets %s",
				o.displayName(OptionSheet), o.Sheet, joinWithAnd(sheets))
		}
		sheets = sheets[i : i+1]
	}
	chosen, err := book.chooseSheet(sheets, o)
	if err != nil {
		return nil, err
	}
	t := &table{
		header: chosen.header, options: o, sheetName: chosen.name, epoch: book.epoch, noHeaderErr: noSheetError(o),
	}
	// The table reads the rows from the archive whenever it needs them.
	t.readRows = func(visit func(row) error) (err error) {
		book.bytesLeftInPass = book.maxBytesPerPass
		t.hiddenRows, err = book.eachRow(chosen.part, func(r row) error {
			if r.line == t.header.line {
				return nil
			}
			return visit(r)
		})
		return err
	}
	return t, nil
}

// chooseSheet returns the sheet that most likely has the list, and sets its header. At a tie, the user must choose.
func (book *workbookReader) chooseSheet(sheets []worksheet, o Options) (worksheet, error) {
	var candidates, nonEmpty []worksheet
	bestRank := 0
	for _, s := range sheets {
		h, hasRows, err := book.findHeader(s, o)
		if err != nil {
			return s, err
		}
		if hasRows && !s.hidden {
			nonEmpty = append(nonEmpty, s)
		}
		if h == nil {
			continue
		}
		rank := 1
		if h.hasNameAndArea() {
			rank++
		}
		if !s.hidden {
			rank += 2 // being visible outweighs an area column
		}
		switch {
		case rank > bestRank:
			bestRank = rank
			s.header = h
			candidates = []worksheet{s}
		case rank == bestRank: // a tie, for whose error message only the sheet's name is needed
			candidates = append(candidates, s)
		}
	}
	return onlySheet(candidates, nonEmpty, o)
}

// onlySheet returns the one candidate, or else the one sheet that has rows.
func onlySheet(candidates, nonEmpty []worksheet, o Options) (worksheet, error) {
	switch {
	case len(candidates) == 1:
		return candidates[0], nil
	case len(candidates) == 0 && len(nonEmpty) == 1:
		return nonEmpty[0], nil // it may have names without a header
	case len(candidates) == 0 && len(nonEmpty) == 0:
		return worksheet{}, emptyError{noSheetError(o)}
	case len(candidates) == 0:
		return worksheet{}, noSheetError(o)
	}
	return worksheet{}, faultf(0, "the sheets %s each have a list: choose one with %s", joinWithAnd(candidates),
		o.displayName(OptionSheet))
}

func noSheetError(o Options) error {
	return noHeaderError(fmt.Sprintf("in its first %d rows, no sheet of the workbook has", headerSearchLines), o)
}

var errStopReading = errors.New("no more rows are needed")

// findHeader returns the most likely header among a sheet's first rows, or nil.
func (book *workbookReader) findHeader(s worksheet, o Options) (best *header, hasRows bool, err error) {
	seen := 0
	_, err = book.eachRow(s.part, func(r row) error {
		if h := parseHeader(r, o); h.outranks(best) {
			best = h
		}
		seen++
		isMemberList := seen == 1 && slices.Equal(r.cells, []string{MemberHeading})
		if seen == headerSearchLines || isMemberList || best.hasNameAndArea() {
			return errStopReading
		}
		return nil
	})
	if errors.Is(err, errStopReading) {
		err = nil
	}
	return best, seen > 0, err
}

// listSheets lists the worksheets, with the names that the workbook gives them.
func (book *workbookReader) listSheets() ([]worksheet, error) {
	var sheets []worksheet
	for _, part := range slices.Sorted(maps.Keys(book.parts)) {
		if path.Base(path.Dir(part)) == "worksheets" && path.Ext(part) == ".xml" {
			sheets = append(sheets, worksheet{part: part})
		}
	}
	if len(sheets) > maxSheets {
		return nil, faultf(0, "the workbook has more than %d sheets: save its list as CSV UTF-8", maxSheets)
	}
	return sheets, book.readSheetProperties(sheets)
}

// indexSheetsByID returns the sheets by the ids with which workbook.xml refers to them. The workbook's relationships
// file maps each id to a sheet's file.
func (book *workbookReader) indexSheetsByID(sheets []worksheet) (map[string]*worksheet, error) {
	byFile := map[string]*worksheet{}
	byID := map[string]*worksheet{}
	for i, s := range sheets {
		byFile[path.Base(s.part)] = &sheets[i]
	}
	err := book.parsePart("xl/_rels/workbook.xml.rels", xmlHandler{start: func(e xml.StartElement) error {
		id := attribute(e, "Id")
		target := normalisePartName(attribute(e, "Target"))
		s := byFile[path.Base(target)]
		withinLimits := len(id) <= maxNameBytes && len(byID) < maxSheets
		if s != nil && strings.Contains(target, "worksheets/") && withinLimits {
			byID[id] = s
		}
		return nil
	}})
	return byID, err
}

// readSheetProperties sets the name and visibility of each sheet, and the workbook's epoch.
func (book *workbookReader) readSheetProperties(sheets []worksheet) error {
	byID, err := book.indexSheetsByID(sheets)
	if err != nil {
		return err
	}
	return book.parsePart("xl/workbook.xml", xmlHandler{start: func(e xml.StartElement) error {
		if system := attribute(e, "date1904"); system == "1" || system == "true" {
			book.epoch = macEpoch
		}
		s := byID[attribute(e, "id")]
		name := attribute(e, "name")
		if s != nil && e.Name.Local == "sheet" && len(name) <= maxNameBytes {
			s.name = unescape(name)
			state := attribute(e, "state")
			s.hidden = state != "" && state != "visible"
		}
		return nil
	}})
}

// readSharedStrings reads the table of strings, each of which is an <si> element.
func (book *workbookReader) readSharedStrings() error {
	var text cellText
	size := 0
	return book.parsePart("xl/sharedStrings.xml", xmlHandler{
		start: func(e xml.StartElement) error {
			text.startElement(e.Name.Local)
			return nil
		},
		text: text.add,
		end: func(name string) error {
			text.endElement(name)
			if name != "si" {
				return nil
			}
			value := text.take()
			size += len(value) + sharedStringOverhead
			if size > maxSharedStringBytes {
				return faultf(0, "the workbook has more than %d MiB of text: save its list as CSV UTF-8",
					maxSharedStringBytes>>20)
			}
			book.sharedStrings = append(book.sharedStrings, value)
			return nil
		},
	})
}

// readStyles reads the number format of each cell style (<xf>), which is built in or defined by a <numFmt>.
func (book *workbookReader) readStyles() error {
	formats := map[int]*numberFormat{}
	section := "" // the enclosing list; <numFmt> and <xf> also occur in other lists, which don't matter here
	return book.parsePart("xl/styles.xml", xmlHandler{
		start: func(e xml.StartElement) error {
			id, _ := strconv.Atoi(attribute(e, "numFmtId")) // 0 is General
			switch name := e.Name.Local; {
			case name == "numFmts", name == "cellXfs":
				section = name
			case len(formats) > maxStyles, len(book.styles) > maxStyles:
				return damagedError(fmt.Errorf("it has more than %d formats", maxStyles))
			case name == "numFmt" && section == "numFmts":
				formats[id] = parseFormat(attribute(e, "formatCode"))
			case name == "xf" && section == "cellXfs":
				book.styles = append(book.styles, cmp.Or(formats[id], builtInFormats[id], unsupportedFormat))
			}
			return nil
		},
		end: func(name string) error {
			if name == section {
				section = ""
			}
			return nil
		},
	})
}

const (
	// maxUnpackedBytes bounds what one pass through a workbook unpacks, in bytes.
	maxUnpackedBytes = 256 << 20
	// A workbook may unpack to maxCompressionRatio times its size, plus minUnpackedBytes. Real ones reach about 30.
	maxCompressionRatio = 200
	minUnpackedBytes    = 4 << 20
	// maxTokenBytes bounds one tag or text of XML. Excel allows a cell 32,767 characters.
	maxTokenBytes = 1 << 20
)

func normalisePartName(name string) string {
	return strings.ToLower(strings.TrimPrefix(strings.ReplaceAll(name, `\`, "/"), "/"))
}

// xmlHandler has the callbacks for the XML elements and texts of a part. text and end may be nil.
type xmlHandler struct {
	start func(xml.StartElement) error
	text  func([]byte)
	end   func(name string) error
}

// parsePart passes the XML of a part to a handler, if the archive has the part. It reads raw tokens, because the
// decoder would otherwise remember every open element and namespace.
func (book *workbookReader) parsePart(name string, handler xmlHandler) error {
	part := book.parts[normalisePartName(name)]
	if part == nil {
		return nil
	}
	content, err := part.Open()
	if err != nil {
		return damagedError(err)
	}
	defer func() { _ = content.Close() }() // it was only read
	in := &boundedReader{workbookReader: book, source: content}
	decoder := xml.NewDecoder(in)
	depth := 0 // the number of open elements; a part that ends inside an element is damaged
	for {
		in.tokenBytes = 0
		token, err := decoder.RawToken()
		if faults, ok := errors.AsType[Faults](err); ok {
			return faults // boundedReader has already worded this error for the user
		}
		if errors.Is(err, io.EOF) && depth == 0 {
			return nil
		}
		if err != nil {
			return damagedError(err)
		}
		switch x := token.(type) {
		case xml.StartElement:
			depth++
			err = handler.start(x)
		case xml.EndElement:
			depth--
			if handler.end != nil {
				err = handler.end(x.Name.Local)
			}
		case xml.CharData:
			if handler.text != nil {
				handler.text(x)
			}
		}
		if err != nil {
			return err
		}
	}
}

// boundedReader reads a part, and fails if the archive or one XML token exceeds its size limit.
type boundedReader struct {
	*workbookReader
	source     io.Reader
	tokenBytes int
}

func (r *boundedReader) Read(p []byte) (int, error) {
	switch {
	case r.bytesLeftInPass < 0:
		return 0, faultf(0, "the workbook unpacks to more than %d MiB: save its list as CSV UTF-8",
			r.maxBytesPerPass>>20)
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

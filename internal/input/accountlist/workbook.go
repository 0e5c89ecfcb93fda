package accountlist

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// maxSheets bounds the sheets of a workbook, and maxStyles its formats: Excel allows 65,490.
	maxSheets, maxStyles = 1000, 1 << 16
	// maxShared bounds the memory of the texts that cells share, in bytes. Each costs sharedCost
	// beside its length.
	maxShared, sharedCost = 64 << 20, 48
	// maxName bounds the names of sheets and parts, in bytes.
	maxName = 256
)

// book is what all sheets of a workbook need.
type book struct {
	*archive
	shared []string
	// styles has the number format of each style of cells.
	styles []*numberFormat
	// epoch is the day from which its dates count, if not the usual one.
	epoch time.Time
}

type sheet struct {
	name, part string
	hidden     bool
	filled     bool
	header     *header
}

func (s sheet) String() string { return fmt.Sprintf("%.40q", cmp.Or(s.name, path.Base(s.part))) }

// openWorkbook finds the one sheet of a workbook of Excel that has a list.
func openWorkbook(file []byte, o Options) (*table, error) {
	a, err := openArchive(file)
	if err != nil {
		return nil, err
	}
	b := &book{archive: a}
	sheets, err := b.sheets()
	if err := cmp.Or(err, b.readShared(), b.readStyles()); err != nil {
		return nil, err
	}
	if o.Sheet != "" {
		at := slices.IndexFunc(sheets, func(s sheet) bool { return strings.EqualFold(s.name, o.Sheet) })
		if at < 0 {
			return nil, faultf(0, "%s is %.40q, but the workbook has the sheets %s",
				o.spell(OptionSheet), o.Sheet, listed(sheets))
		}
		sheets = sheets[at : at+1]
	}
	s, err := b.listSheet(sheets, o)
	if err != nil {
		return nil, err
	}
	t := &table{header: s.header, options: o, sheet: s.name, epoch: b.epoch, headless: noSheet(o)}
	t.rows = func(visit func(row) error) (err error) {
		b.left = b.most
		t.hidden, err = b.eachRow(s.part, func(r row) error {
			if r.line == t.line {
				return nil
			}
			return visit(r)
		})
		return err
	}
	return t, nil
}

// listSheet prefers a sheet that is shown to one that is hidden, and then one that names areas.
func (b *book) listSheet(sheets []sheet, o Options) (sheet, error) {
	var found, filled []sheet
	best := 0
	for _, s := range sheets {
		h, err := b.header(&s, o)
		if err != nil {
			return s, err
		}
		if s.filled && !s.hidden {
			filled = append(filled, s)
		}
		if h == nil {
			continue
		}
		rank := 1
		if h.sure() {
			rank++
		}
		if !s.hidden {
			rank += 2
		}
		if rank > best {
			found = nil
			best = rank
			s.header = h
		}
		if rank == best {
			found = append(found, s)
		}
	}
	if len(found) == 0 && len(filled) == 1 {
		return filled[0], nil // it may have bare names
	}
	switch len(found) {
	case 0:
		return sheet{}, noSheet(o)
	case 1:
		return found[0], nil
	}
	return sheet{}, faultf(0, "the sheets %s each have a list: choose one with %s", listed(found), o.spell(OptionSheet))
}

func noSheet(o Options) error {
	return noHeader(fmt.Sprintf("in its first %d rows, no sheet of the workbook has", maxAbove), o)
}

var errEnough = errors.New("no more rows are needed")

func (b *book) header(s *sheet, o Options) (best *header, err error) {
	seen := 0
	_, err = b.eachRow(s.part, func(r row) error {
		s.filled = true
		if h := headerOf(r, o); h.beats(best) {
			best = h
		}
		seen++
		if seen == maxAbove || best.sure() {
			return errEnough
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	return best, err
}

// sheets lists the worksheets, with the names that the workbook gives them.
func (b *book) sheets() ([]sheet, error) {
	var sheets []sheet
	for _, part := range slices.Sorted(maps.Keys(b.parts)) {
		if path.Base(path.Dir(part)) == "worksheets" && path.Ext(part) == ".xml" {
			sheets = append(sheets, sheet{part: part})
		}
	}
	if len(sheets) > maxSheets {
		return nil, faultf(0, "the workbook has more than %d sheets: save its list as CSV UTF-8", maxSheets)
	}
	byFile, byID := map[string]*sheet{}, map[string]*sheet{}
	for i, s := range sheets {
		byFile[path.Base(s.part)] = &sheets[i]
	}
	err := b.walk("xl/_rels/workbook.xml.rels", walker{start: func(e xml.StartElement) error {
		id := attribute(e, "Id")
		target := partName(attribute(e, "Target"))
		s := byFile[path.Base(target)]
		if s != nil && strings.Contains(target, "worksheets/") && len(id) <= maxName && len(byID) < maxSheets {
			byID[id] = s
		}
		return nil
	}})
	return sheets, cmp.Or(err, b.walk("xl/workbook.xml", walker{start: func(e xml.StartElement) error {
		if system := attribute(e, "date1904"); system == "1" || system == "true" {
			b.epoch = macEpoch
		}
		if s, name := byID[attribute(e, "id")], attribute(e, "name"); s != nil && e.Name.Local == "sheet" && len(name) <= maxName {
			s.name = unescape(name)
			s.hidden = cmp.Or(attribute(e, "state"), "visible") != "visible"
		}
		return nil
	}}))
}

func (b *book) readShared() error {
	var text cellText
	size := 0
	return b.walk("xl/sharedStrings.xml", walker{
		start: func(e xml.StartElement) error {
			text.start(e.Name.Local)
			return nil
		},
		text: text.add,
		end: func(name string) error {
			text.end(name)
			if name != "si" {
				return nil
			}
			whole := text.take()
			size += len(whole) + sharedCost
			if size > maxShared {
				return faultf(0, "the workbook has more than %d MiB of text: save its list as CSV UTF-8", maxShared>>20)
			}
			b.shared = append(b.shared, whole)
			return nil
		},
	})
}

func (b *book) readStyles() error {
	formats := map[int]*numberFormat{}
	within := ""
	return b.walk("xl/styles.xml", walker{
		start: func(e xml.StartElement) error {
			id, _ := strconv.Atoi(attribute(e, "numFmtId")) // 0 is General
			switch name := e.Name.Local; {
			case name == "numFmts", name == "cellXfs":
				within = name
			case len(formats) > maxStyles, len(b.styles) > maxStyles:
				return damaged(fmt.Errorf("it has more than %d formats", maxStyles))
			case name == "numFmt" && within == "numFmts":
				formats[id] = parseFormat(attribute(e, "formatCode"))
			case name == "xf" && within == "cellXfs":
				b.styles = append(b.styles, cmp.Or(formats[id], builtInFormat(id)))
			}
			return nil
		},
		end: func(name string) error {
			if name == within {
				within = ""
			}
			return nil
		},
	})
}

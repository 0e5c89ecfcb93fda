package report

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/atomicfile"
)

// The statistics of a day are stored as a zip file. Its member "day.json" is a dayHeader. Each Level has a member of
// its own, so that a report unpacks only the levels that it needs.
//
// A level's member is a list of series. A series consists of the four strings of its Label, the label's createdMs,
// and its hours. Each string, and the block of hours, is prefixed with its length. An hour is a bit mask of the fields
// that differ from the previous hour, followed by these fields. All numbers are unsigned varints.
const (
	figuresDirectory = "figures"
	dayName          = time.DateOnly + ".zip"
	headerMember     = "day.json"
	dayFormat        = 1
)

// maxMember bounds what a damaged file can make a reader allocate.
const maxMember = 256 << 20

const (
	// A node keeps two levels of a year unpacked, unless they have more runs than this. That is 100 MB at most.
	keptLevels, maxKeptRuns = 2 * 370, 400
	// Customers each want a few runs of the same levels, so larger ones stay for them, up to so many runs in all.
	// That is 250 MB at most.
	maxHostedRuns = 750_000
)

var errDamaged = errors.New("the file is damaged")

type dayHeader struct {
	Format int `json:"format"`
	// From and To are the part of the day that the file covers. To is a whole hour.
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	// Setback is the row of the newest setback that the times allow for.
	Setback uint64   `json:"setback,omitempty"`
	Remarks []remark `json:"remarks,omitempty"`
}

func levelMember(l Level) string {
	return map[Level]string{
		PerPool: "pools", PerPoolProduct: "pool-products", PerProduct: "products", PerSite: "sites", perSiteProduct: "site-products",
	}[l]
}

func dayPath(trail string, date time.Time) string {
	return filepath.Join(trail, figuresDirectory, date.UTC().Format(dayName))
}

// storedDays lists the days that have a file, the oldest first. A file of copied rows has none.
func storedDays(trail string) (list []time.Time) {
	entries, _ := os.ReadDir(filepath.Join(trail, figuresDirectory)) // without figures, reports read the rows
	for _, e := range entries {
		if date, err := time.Parse(dayName, e.Name()); err == nil {
			list = append(list, date)
		}
	}
	return list
}

// fields are the numbers of an Hour. Numbers 8 to 10 are the hours skipped before it, and the
// milliseconds that it begins late and ends early. The later ones are 0 without watched pools, so
// a version that doesn't know those never meets them.
type fields [fieldCount]uint64

// The positions of an hour's numbers in the file.
const (
	fieldPeak = iota
	fieldSeatMs
	fieldDenials
	fieldScarce
	fieldQueued
	fieldWaitMs
	fieldSize
	fieldGone
	// The hours skipped before this one, and the milliseconds by which it starts late and ends early.
	fieldSkippedHours
	fieldLateStartMs
	fieldEarlyEndMs
	// The rest are 0 without monitored pools, so a version that can't monitor pools never sees them.
	fieldStaleMs
	fieldFullMs
	fieldOrigin
	fieldLoggedMs
	fieldCount
)

// skippedHoursMask keeps a damaged fieldSkippedHours small.
const skippedHoursMask = 31

// run is the hours of one Label in one day.
type run struct {
	Label
	data []byte
}

// openRun is a run that is being written.
type openRun struct {
	run
	last fields
	// next is the hour of the day after the last one.
	next int64
}

// dayWriter collects the hours of a day.
type dayWriter struct {
	dayHeader
	runs []*openRun
	// current has the newest run of each series. A pool that moves gets a new run, which keeps its
	// hours in order.
	current map[Label]*openRun
}

func (d *dayWriter) add(h *Hour) {
	series := h.Label
	if h.Level&sums == 0 {
		series = Label{Level: h.Level, Pool: h.Pool, Product: h.Product}
	}
	start := h.From.Truncate(time.Hour)
	r := d.current[series]
	hour := int64(start.Hour())
	if r == nil || r.Label != h.Label || hour < r.next {
		if d.current == nil {
			d.current = map[Label]*openRun{}
		}
		r = &openRun{run: run{Label: h.Label}}
		d.current[series] = r
		d.runs = append(d.runs, r)
	}
	now := fields{
		fieldPeak:         h.Peak,
		fieldSeatMs:       h.SeatMs,
		fieldDenials:      h.Denials,
		fieldScarce:       h.Scarce,
		fieldQueued:       h.Queued,
		fieldWaitMs:       h.WaitMs,
		fieldSize:         h.Size,
		fieldGone:         one(h.Gone),
		fieldSkippedHours: uint64(max(hour-r.next, 0)),
		fieldLateStartMs:  uint64(max(h.From.Sub(start).Milliseconds(), 0)),
		fieldEarlyEndMs:   uint64(max(hourMs-h.To.Sub(start).Milliseconds(), 0)),
		fieldStaleMs:      h.unknownMs,
		fieldFullMs:       h.fullMs,
		fieldOrigin:       uint64(h.sight),
		fieldLoggedMs:     h.loggedMs,
	}
	var mask uint64
	var changed []byte
	for i, n := range now {
		if n != r.last[i] {
			mask |= 1 << i
			changed = binary.AppendUvarint(changed, n)
		}
	}
	r.data = append(binary.AppendUvarint(r.data, mask), changed...)
	r.last = now
	r.next = hour + 1
}

func (d *dayWriter) level(l Level) (b []byte) {
	for _, r := range d.runs {
		if r.Level != l {
			continue
		}
		for _, text := range []string{r.Pool, r.Product, r.Site, r.Contract} {
			b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
		}
		b = binary.AppendUvarint(b, uint64(max(r.createdMs, 0)))
		b = append(binary.AppendUvarint(b, uint64(len(r.data))), r.data...)
	}
	return b
}

// write replaces the day's file in one step.
func (d *dayWriter) write(trail string) error {
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	put := func(name string, data []byte) error {
		w, err := archive.Create(name)
		if err == nil {
			_, err = w.Write(data)
		}
		return err
	}
	d.Format = dayFormat
	header, err := json.Marshal(d.dayHeader)
	err = errors.Join(err, put(headerMember, header))
	for l := range allLevels.each {
		err = errors.Join(err, put(levelMember(l), d.level(l)))
	}
	dir := filepath.Join(trail, figuresDirectory)
	if err := errors.Join(err, archive.Close(), os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	return atomicfile.Write(dayPath(trail, d.From), packed.Bytes())
}

// storedDay is a day's file with some of its levels unpacked.
type storedDay struct {
	dayHeader
	runs []run
}

// readDay returns the runs of some levels that pass a filter. f may be nil.
func (f *Figures) readDay(trail string, date time.Time, levels Level, own ownPools, keep func(*Label) bool) (*storedDay, error) {
	info, err := os.Stat(dayPath(trail, date))
	if err != nil {
		return nil, err
	}
	d := new(storedDay)
	for l := range levels.each {
		version := levelOf{trail, date.Unix(), info.ModTime().UnixNano(), info.Size(), l}
		x, err := f.unpacked(version, own != nil)
		if err != nil {
			return nil, err
		}
		d.dayHeader = x.dayHeader
		runs := ownRuns(own, x.runs)
		for i := range runs {
			if keep(&runs[i].Label) {
				d.runs = append(d.runs, runs[i])
			}
		}
	}
	return d, nil
}

// levelOf names a level in one version of a day's file.
type levelOf struct {
	trail               string
	date, written, size int64
	level               Level
}

// unpacked keeps the levels that were read last, because a product's page reads each day four times.
func (f *Figures) unpacked(of levelOf, hosted bool) (*storedDay, error) {
	if f == nil {
		return of.read()
	}
	if d, kept := f.levels.Get(of); kept {
		return d, nil
	}
	d, err := of.read()
	if err != nil {
		return d, err
	}
	// Reports read the days in order, so making room would drop the very day that the next one begins with.
	hasRoom := f.runs.Load()+int64(len(d.runs)) <= maxHostedRuns
	if len(d.runs) <= maxKeptRuns || hosted && hasRoom {
		if known, _ := f.levels.ContainsOrAdd(of, d); !known {
			f.runs.Add(int64(len(d.runs)))
		}
	}
	return d, nil
}

func (of levelOf) read() (*storedDay, error) {
	return readLevel(of.trail, time.Unix(of.date, 0), of.level)
}

// readLevel reads one level from a day's file. The series are sorted by pool.
func readLevel(trail string, date time.Time, level Level) (*storedDay, error) {
	archive, err := zip.OpenReader(dayPath(trail, date))
	if err != nil {
		return nil, err
	}
	defer func() { _ = archive.Close() }() // it was only read
	d := new(storedDay)
	header, err := member(archive, headerMember)
	if err == nil {
		err = json.Unmarshal(header, &d.dayHeader)
	}
	switch {
	case err != nil:
		return nil, err
	case d.Format != dayFormat:
		return nil, fmt.Errorf("the file has format %d, and this version reads %d", d.Format, dayFormat)
	case !d.From.Truncate(day).Equal(date) || !d.From.Before(d.To) || d.To.After(date.Add(day)):
		return nil, errDamaged
	}
	data, err := member(archive, levelMember(level))
	in := varints{data: data}
	for len(in.data) > 0 && err == nil {
		label := Label{
			Level:     level,
			Pool:      string(in.bytes()),
			Product:   string(in.bytes()),
			Site:      string(in.bytes()),
			Contract:  string(in.bytes()),
			createdMs: in.small(),
		}
		d.runs = append(d.runs, run{label, in.bytes()})
	}
	if in.damaged {
		return nil, errDamaged
	}
	slices.SortStableFunc(d.runs, func(a, b run) int { return strings.Compare(a.Pool, b.Pool) })
	return d, err
}

// member unpacks a member and checks its checksum.
func member(archive *zip.ReadCloser, name string) ([]byte, error) {
	f, err := archive.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // it was only read
	info, err := f.Stat()
	if err != nil || info.Size() < 0 || info.Size() > maxMember {
		return nil, errDamaged
	}
	data := bytes.NewBuffer(make([]byte, 0, info.Size()+bytes.MinRead))
	_, err = io.Copy(data, f)
	return data.Bytes(), err
}

// visit passes on the hours that begin at or after from and before to.
func (d *storedDay) visit(from, to time.Time, visit func(*Hour)) {
	midnight := d.From.Truncate(day).UnixMilli()
	first := from.UnixMilli()
	end := to.UnixMilli()
	var h Hour
	for _, r := range d.runs {
		var f fields
		in := varints{data: r.data}
		for start := midnight; len(in.data) > 0; start += hourMs {
			f.readChanges(&in)
			start += int64(f[fieldSkippedHours]&skippedHoursMask) * hourMs
			fromMs := start + int64(f[fieldLateStartMs]&smallMask)
			if first <= fromMs && fromMs < end {
				h.Label = r.Label
				h.From = timeOf(fromMs)
				h.To = timeOf(start + hourMs - int64(f[fieldEarlyEndMs]&smallMask))
				f.copyCountsTo(&h)
				visit(&h)
			}
		}
	}
}

// readChanges advances to the next hour of a series, by overwriting the fields that its mask names.
func (f *fields) readChanges(in *varints) {
	mask := in.next()
	for i := 0; mask != 0 && i < len(f); i++ {
		if mask&1 != 0 {
			f[i] = in.next()
		}
		mask >>= 1
	}
}

func (f *fields) copyCountsTo(h *Hour) {
	h.Peak = f[fieldPeak]
	h.SeatMs = f[fieldSeatMs]
	h.Denials = f[fieldDenials]
	h.Scarce = f[fieldScarce]
	h.Queued = f[fieldQueued]
	h.WaitMs = f[fieldWaitMs]
	h.Size = f[fieldSize]
	h.Gone = f[fieldGone] != 0
	h.unknownMs = f[fieldStaleMs]
	h.fullMs = f[fieldFullMs]
	h.sight = sight(f[fieldOrigin])
	h.loggedMs = f[fieldLoggedMs]
}

// smallMask keeps any time in milliseconds, and makes the conversion to int64 safe.
const smallMask = 1<<48 - 1

// varints reads numbers. After an error it has no data left.
type varints struct {
	data    []byte
	damaged bool
}

func (v *varints) next() uint64 {
	n, size := binary.Uvarint(v.data)
	if size <= 0 {
		v.data = nil
		v.damaged = true
		return 0
	}
	v.data = v.data[size:]
	return n
}

func (v *varints) small() int64 { return int64(v.next() & smallMask) }

func (v *varints) bytes() (b []byte) {
	n := v.next()
	if n > uint64(len(v.data)) {
		v.data = nil
		v.damaged = true
		return nil
	}
	b = v.data[:n]
	v.data = v.data[n:]
	return b
}

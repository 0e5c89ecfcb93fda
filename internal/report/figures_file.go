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
	// directory is the subdirectory of the audit trail that has the statistics.
	directory     = "figures"
	dayFileLayout = time.DateOnly + ".zip"
	headerMember  = "day.json"
	dayFormat     = 1
)

// maxDataSize bounds what a damaged file can make a reader allocate.
const maxDataSize = 256 << 20

// This file caches the unpacked files of hourly statistics. Each day's file has several levels, such as by pool and by
// site, and each level has a series of hours for every pool or site.

const (
	// The cache has room for two levels of a year. It skips levels with more series than maxSeriesPerLevel, so it
	// takes 100 MB at most.
	maxCachedLevels, maxSeriesPerLevel = 2 * 370, 400
	// Hosted customers each read a few series of the same large levels, so such levels are cached for them, up to
	// this many series in all. That takes 250 MB at most.
	maxHostedSeries = 750_000
)

// errDamaged means that a file can't be decoded.
var errDamaged = errors.New("the file is damaged")

// dayHeader describes a day's file.
type dayHeader struct {
	Format int `json:"format"`
	// From and To are the part of the day that the file covers. To is a whole hour.
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	// Setback is the audit entry of the newest clock setback that the times have been corrected for.
	Setback uint64   `json:"setback,omitempty"`
	Remarks []remark `json:"remarks,omitempty"`
}

func levelMember(level Level) string {
	return map[Level]string{
		PerPool: "pools", PerPoolProduct: "pool-products", PerProduct: "products", PerSite: "sites", perSiteProduct: "site-products",
	}[level]
}

// dayPath returns the file with a day's statistics, given the directory of the audit trail.
func dayPath(dir string, date time.Time) string {
	return filepath.Join(dir, directory, date.UTC().Format(dayFileLayout))
}

// storedDays lists the days that have a file, the oldest first. An exported audit trail has none.
func storedDays(dir string) (list []time.Time) {
	entries, _ := os.ReadDir(filepath.Join(dir, directory)) // without statistics, reports read the audit entries
	for _, entry := range entries {
		if date, err := time.Parse(dayFileLayout, entry.Name()); err == nil {
			list = append(list, date)
		}
	}
	return list
}

// hourFields are the numbers of an Hour as they are stored.
type hourFields [fieldCount]uint64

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

// Series has the encoded hours of one Label in one day.
type Series struct {
	Label
	data []byte
}

// openSeries is a Series that is being written.
type openSeries struct {
	Series
	last hourFields
	// nextHour is the hour of the day that follows the last one written.
	nextHour int64
}

// dayWriter collects the hours of a day, and writes them to the day's file.
type dayWriter struct {
	dayHeader
	series []*openSeries
	// current has the newest series of each pool, product or sum. A pool that changes its site or contract starts a
	// new series, so that its hours stay in order.
	current map[Label]*openSeries
}

// add encodes an hour, and appends it to its series.
func (w *dayWriter) add(hour *Hour) {
	key := hour.Label
	if hour.Level&sumLevels == 0 {
		key = Label{Level: hour.Level, Pool: hour.Pool, Product: hour.Product}
	}
	start := hour.From.Truncate(time.Hour)
	series := w.current[key]
	hourOfDay := int64(start.Hour())
	if series == nil || series.Label != hour.Label || hourOfDay < series.nextHour {
		if w.current == nil {
			w.current = map[Label]*openSeries{}
		}
		series = &openSeries{Series: Series{Label: hour.Label}}
		w.current[key] = series
		w.series = append(w.series, series)
	}
	values := hourFields{
		fieldPeak:         hour.Peak,
		fieldSeatMs:       hour.SeatMs,
		fieldDenials:      hour.Denials,
		fieldScarce:       hour.Scarce,
		fieldQueued:       hour.Queued,
		fieldWaitMs:       hour.WaitMs,
		fieldSize:         hour.Size,
		fieldGone:         oneIf(hour.Gone),
		fieldSkippedHours: uint64(max(hourOfDay-series.nextHour, 0)),
		fieldLateStartMs:  uint64(max(hour.From.Sub(start).Milliseconds(), 0)),
		fieldEarlyEndMs:   uint64(max(hourMs-hour.To.Sub(start).Milliseconds(), 0)),
		fieldStaleMs:      hour.staleMs,
		fieldFullMs:       hour.fullMs,
		fieldOrigin:       uint64(hour.origin),
		fieldLoggedMs:     hour.loggedMs,
	}
	var mask uint64
	var changed []byte
	for i, n := range values {
		if n != series.last[i] {
			mask |= 1 << i
			changed = binary.AppendUvarint(changed, n)
		}
	}
	series.data = append(binary.AppendUvarint(series.data, mask), changed...)
	series.last = values
	series.nextHour = hourOfDay + 1
}

func (w *dayWriter) encodeLevel(level Level) (b []byte) {
	for _, series := range w.series {
		if series.Level != level {
			continue
		}
		for _, text := range []string{series.Pool, series.Product, series.Site, series.Contract} {
			b = appendText(b, text)
		}
		b = binary.AppendUvarint(b, uint64(max(series.createdMs, 0)))
		b = appendText(b, series.data)
	}
	return b
}

// write replaces the day's file in one step.
func (w *dayWriter) write(trailDir string) error {
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	put := func(name string, data []byte) error {
		file, err := archive.Create(name)
		if err == nil {
			_, err = file.Write(data)
		}
		return err
	}
	w.Format = dayFormat
	header, err := json.Marshal(w.dayHeader)
	err = errors.Join(err, put(headerMember, header))
	for level := range allLevels.all {
		err = errors.Join(err, put(levelMember(level), w.encodeLevel(level)))
	}
	dir := filepath.Join(trailDir, directory)
	if err := errors.Join(err, archive.Close(), os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	return atomicfile.Write(dayPath(trailDir, w.From), packed.Bytes())
}

// storedDay is a day's file with some of its levels unpacked.
type storedDay struct {
	dayHeader
	series []Series
}

// readDay returns a stored day's series of some levels that pass a filter. h may be nil.
func (h *HourlyStats) readDay(dir string, date time.Time, levels Level, own customerPools, keep func(*Label) bool) (*storedDay, error) {
	info, err := os.Stat(dayPath(dir, date))
	if err != nil {
		return nil, err
	}
	result := new(storedDay)
	for level := range levels.all {
		version := levelKey{dir, date.Unix(), info.ModTime().UnixNano(), info.Size(), level}
		unpacked, err := h.readCached(version, own != nil)
		if err != nil {
			return nil, err
		}
		result.dayHeader = unpacked.dayHeader
		series := customerSeries(own, unpacked.series)
		for i := range series {
			if keep(&series[i].Label) {
				result.series = append(result.series, series[i])
			}
		}
	}
	return result, nil
}

// levelKey identifies a level in one version of a day's file.
type levelKey struct {
	dir                  string
	date, modified, size int64
	level                Level
}

// readCached reads a level through the cache, because a product's page in the console reads each day four times.
func (h *HourlyStats) readCached(key levelKey, hosted bool) (*storedDay, error) {
	if h == nil {
		return key.read()
	}
	if stored, cached := h.levelCache.Get(key); cached {
		return stored, nil
	}
	stored, err := key.read()
	if err != nil {
		return stored, err
	}
	// A full cache evicts nothing for a large level. Reports read the days in order, so that would evict the very day
	// with which the next report begins.
	hasRoom := h.cachedSeries.Load()+int64(len(stored.series)) <= maxHostedSeries
	if len(stored.series) <= maxSeriesPerLevel || hosted && hasRoom {
		if known, _ := h.levelCache.ContainsOrAdd(key, stored); !known {
			h.cachedSeries.Add(int64(len(stored.series)))
		}
	}
	return stored, nil
}

func (k levelKey) read() (*storedDay, error) {
	return readLevel(k.dir, time.Unix(k.date, 0), k.level)
}

// readLevel reads one level from a day's file. The series are sorted by pool.
func readLevel(dir string, date time.Time, level Level) (*storedDay, error) {
	archive, err := zip.OpenReader(dayPath(dir, date))
	if err != nil {
		return nil, err
	}
	defer func() { _ = archive.Close() }() // it was only read
	stored := new(storedDay)
	header, err := readMember(archive, headerMember)
	if err == nil {
		err = json.Unmarshal(header, &stored.dayHeader)
	}
	switch {
	case err != nil:
		return nil, err
	case stored.Format != dayFormat:
		return nil, fmt.Errorf("the file has format %d, and this version reads %d", stored.Format, dayFormat)
	case !stored.From.Truncate(day).Equal(date) || !stored.From.Before(stored.To) || stored.To.After(date.Add(day)):
		return nil, errDamaged
	}
	data, err := readMember(archive, levelMember(level))
	in := reader{data: data}
	for len(in.data) > 0 && err == nil {
		label := Label{
			Level:     level,
			Pool:      string(in.bytes()),
			Product:   string(in.bytes()),
			Site:      string(in.bytes()),
			Contract:  string(in.bytes()),
			createdMs: in.int48(),
		}
		stored.series = append(stored.series, Series{label, in.bytes()})
	}
	if in.damaged {
		return nil, errDamaged
	}
	slices.SortStableFunc(stored.series, func(a, b Series) int { return strings.Compare(a.Pool, b.Pool) })
	return stored, err
}

// readMember unpacks a member and checks its checksum.
func readMember(archive *zip.ReadCloser, name string) ([]byte, error) {
	file, err := archive.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read
	info, err := file.Stat()
	if err != nil || info.Size() < 0 || info.Size() > maxDataSize {
		return nil, errDamaged
	}
	data := bytes.NewBuffer(make([]byte, 0, info.Size()+bytes.MinRead))
	_, err = io.Copy(data, file)
	return data.Bytes(), err
}

// visitHours decodes and visits the hours that begin at or after from and before to. The Hour is valid only during
// the call.
func (d *storedDay) visitHours(from, to time.Time, visit func(*Hour)) {
	midnight := d.From.Truncate(day).UnixMilli()
	first := from.UnixMilli()
	end := to.UnixMilli()
	var hour Hour
	for _, series := range d.series {
		var values hourFields
		in := reader{data: series.data}
		for start := midnight; len(in.data) > 0; start += hourMs {
			values.readChanges(&in)
			start += int64(values[fieldSkippedHours]&skippedHoursMask) * hourMs
			fromMs := start + int64(values[fieldLateStartMs]&mask48)
			if first <= fromMs && fromMs < end {
				hour.Label = series.Label
				hour.From = timeFromMs(fromMs)
				hour.To = timeFromMs(start + hourMs - int64(values[fieldEarlyEndMs]&mask48))
				values.copyCountsTo(&hour)
				visit(&hour)
			}
		}
	}
}

// readChanges advances to the next hour of a series, by overwriting the fields that its mask names.
func (f *hourFields) readChanges(in *reader) {
	mask := in.uint64()
	for i := 0; mask != 0 && i < len(f); i++ {
		if mask&1 != 0 {
			f[i] = in.uint64()
		}
		mask >>= 1
	}
}

func (f *hourFields) copyCountsTo(hour *Hour) {
	hour.Peak = f[fieldPeak]
	hour.SeatMs = f[fieldSeatMs]
	hour.Denials = f[fieldDenials]
	hour.Scarce = f[fieldScarce]
	hour.Queued = f[fieldQueued]
	hour.WaitMs = f[fieldWaitMs]
	hour.Size = f[fieldSize]
	hour.Gone = f[fieldGone] != 0
	hour.staleMs = f[fieldStaleMs]
	hour.fullMs = f[fieldFullMs]
	hour.origin = origin(f[fieldOrigin])
	hour.loggedMs = f[fieldLoggedMs]
}

// mask48 keeps the low 48 bits of a number. Any real time or quantity fits, and the result converts safely to int64.
const mask48 = 1<<48 - 1

// reader decodes numbers and strings from Data. After an error, Damaged is true, Data is empty and all reads return
// zero, so the caller can check once at the end.
type reader struct {
	data    []byte
	damaged bool
}

// uint64 reads a number.
func (r *reader) uint64() uint64 {
	n, size := binary.Uvarint(r.data)
	if size <= 0 {
		r.data = nil
		r.damaged = true
		return 0
	}
	r.data = r.data[size:]
	return n
}

// int48 reads a number and keeps its low 48 bits, so that it can't be negative.
func (r *reader) int48() int64 { return int64(r.uint64() & mask48) }

// bytes reads a string that is prefixed with its length. The result points into the data.
func (r *reader) bytes() (b []byte) {
	n := r.uint64()
	if n > uint64(len(r.data)) {
		r.data = nil
		r.damaged = true
		return nil
	}
	b = r.data[:n]
	r.data = r.data[n:]
	return b
}

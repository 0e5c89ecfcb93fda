package stats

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
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/varint"
)

// A day's file is a zip file. Its member "day.json" is a DayHeader. Each Level has a member of its own, so that a
// report unpacks only the levels that it needs.
//
// A level's member is a list of series, each with its Label and its hours. An hour is a bit mask of the fields that
// differ from the previous hour, followed by these fields. The member "LEVEL.steps", which older versions neither write
// nor read, has one string for each series, and in it the Steps of each hour. Numbers are unsigned varints, and each
// string follows its length.

const (
	// Directory is the subdirectory of the audit trail that has the statistics.
	Directory     = "figures"
	dayFileLayout = time.DateOnly + ".zip"
	headerMember  = "day.json"
	stepsSuffix   = ".steps"
	dayFormat     = 1
)

// DayHeader describes a day's file.
type DayHeader struct {
	Format int `json:"format"`
	// From and To are the part of the day that the file covers. To is a whole hour.
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	// When the cluster's clock is set back, earlier times have to be corrected. LastSetbackSeq is the audit entry of
	// the latest such setback that the file takes into account.
	LastSetbackSeq uint64        `json:"setback,omitempty"`
	Remarks        []core.Remark `json:"remarks,omitempty"`
}

var levelMembers = map[Level]string{
	PerPool:        "pools",
	PerPoolProduct: "pool-products",
	PerProduct:     "products",
	PerSite:        "sites",
	PerSiteProduct: "site-products",
}

// DayPath returns the file with a day's statistics, given the directory of the audit trail.
func DayPath(dir string, date time.Time) string {
	return filepath.Join(dir, Directory, date.UTC().Format(dayFileLayout))
}

// StoredDays lists the days that have a file, the oldest first. An exported audit trail has none.
func StoredDays(dir string) (list []time.Time) {
	entries, _ := os.ReadDir(filepath.Join(dir, Directory)) // without statistics, reports read the audit entries
	for _, entry := range entries {
		if date, err := time.Parse(dayFileLayout, entry.Name()); err == nil {
			list = append(list, date)
		}
	}
	return list
}

// storedHour is an Hour with the numbers that a file has in place of its Deleted, From and To. skippedHours counts the
// hours that are missing before it. Released versions read only its lowest bits, so the others have Kind and Withheld.
type storedHour struct {
	Hour
	deleted, skippedHours, lateStartMs, earlyEndMs uint64
	// loggedOrExpiredMs is LoggedMs for monitored pools, and otherwise ExpiredMs. Released versions would misread a
	// file with another number, whereas they ignore this one unless the pool is monitored.
	loggedOrExpiredMs uint64
}

// The lowest bits of Kind and Withheld in skippedHours.
const kindShift, withheldShift = 5, 7

// fields lists the numbers in the order of the file.
func (h *storedHour) fields() [15]*uint64 {
	return [...]*uint64{
		&h.Peak, &h.SeatMs, &h.Denials, &h.ShortageDenials, &h.Queued, &h.WaitMs, &h.Size,
		&h.deleted, &h.skippedHours, &h.lateStartMs, &h.earlyEndMs,
		// These stay 0 unless a pool is monitored, and are then never written, so older versions can read the file.
		&h.StaleMs, &h.FullMs, (*uint64)(&h.Origin),
		&h.loggedOrExpiredMs,
	}
}

// loggedOrExpired returns the field that a file stores as loggedOrExpiredMs.
func (h *Hour) loggedOrExpired() *uint64 {
	if h.Origin == OriginLicet {
		return &h.ExpiredMs
	}
	return &h.LoggedMs
}

// Series has the encoded hours of one Label in one day.
type Series struct {
	Label
	encodedHours, encodedSteps []byte
}

type openSeries struct {
	Series
	previousHour storedHour
	// nextHour is the hour of the day that follows the last one written.
	nextHour int64
}

// DayWriter collects the hours of a day, and writes them to the day's file.
type DayWriter struct {
	DayHeader
	series []*openSeries
	// newestSeries is by pool, product or sum.
	newestSeries map[Label]*openSeries
}

// seriesFor returns the series that an hour continues. A pool that changes its site or contract starts a new series,
// even if it had that label before, so that its hours stay in order.
func (w *DayWriter) seriesFor(label Label, hourOfDay int64) *openSeries {
	key := label
	if label.Level&SumLevels == 0 {
		key = Label{Level: label.Level, Pool: label.Pool, Product: label.Product}
	}
	series := w.newestSeries[key]
	if series != nil && series.Label == label && hourOfDay >= series.nextHour {
		return series
	}
	if w.newestSeries == nil {
		w.newestSeries = map[Label]*openSeries{}
	}
	series = &openSeries{Label: label}
	w.newestSeries[key] = series
	w.series = append(w.series, series)
	return series
}

// Add encodes an hour, and appends it to its series.
func (w *DayWriter) Add(hour *Hour) {
	start := hour.From.Truncate(time.Hour)
	hourOfDay := int64(start.Hour())
	series := w.seriesFor(hour.Label, hourOfDay)
	stored := storedHour{
		Hour:         *hour,
		deleted:      core.OneIf(hour.Deleted),
		skippedHours: uint64(max(hourOfDay-series.nextHour, 0)),
		lateStartMs:  uint64(max(hour.From.Sub(start).Milliseconds(), 0)),
		earlyEndMs:   uint64(max(core.HourMs-hour.To.Sub(start).Milliseconds(), 0)),
	}
	stored.loggedOrExpiredMs = *hour.loggedOrExpired()
	stored.skippedHours |= uint64(hour.Kind)<<kindShift | hour.Withheld<<withheldShift
	var mask uint64
	var changed []byte
	previous := series.previousHour.fields()
	for i, field := range stored.fields() {
		if *field != *previous[i] {
			mask |= 1 << i
			changed = binary.AppendUvarint(changed, *field)
		}
	}
	series.encodedHours = append(binary.AppendUvarint(series.encodedHours, mask), changed...)
	series.previousHour = stored
	series.encodedSteps = varint.AppendText(series.encodedSteps, hour.Steps)
	series.nextHour = hourOfDay + 1
}

// Write replaces the day's file in one step.
func (w *DayWriter) Write(trailDir string) error {
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	w.Format = dayFormat
	header, err := json.Marshal(w.DayHeader)
	put := func(name string, data []byte) {
		file, putErr := archive.Create(name)
		if putErr == nil {
			_, putErr = file.Write(data)
		}
		err = errors.Join(err, putErr)
	}
	put(headerMember, header)
	for level := range AllLevels.All {
		var encoded, steps []byte
		for _, series := range w.series {
			if series.Level != level {
				continue
			}
			for _, text := range []string{series.Pool, series.Product, series.Site, series.Contract} {
				encoded = varint.AppendText(encoded, text)
			}
			encoded = binary.AppendUvarint(encoded, uint64(max(series.CreatedMs, 0)))
			encoded = varint.AppendText(encoded, series.encodedHours)
			steps = varint.AppendText(steps, series.encodedSteps)
		}
		put(levelMembers[level], encoded)
		if level&SumLevels == 0 {
			put(levelMembers[level]+stepsSuffix, steps)
		}
	}
	if err := errors.Join(err, archive.Close(), os.MkdirAll(filepath.Join(trailDir, Directory), 0o700)); err != nil {
		return err
	}
	return atomicfile.Write(DayPath(trailDir, w.From), packed.Bytes())
}

// StoredDay is a day's file with some of its levels unpacked.
type StoredDay struct {
	DayHeader
	Series []Series
	// Bytes estimates the memory that the series take.
	Bytes     int64
	WithSteps bool
}

// ReadLevel reads one level from a day's file. The series are sorted by pool.
func ReadLevel(dir string, date time.Time, level Level, withSteps bool) (*StoredDay, error) {
	archive, err := zip.OpenReader(DayPath(dir, date))
	if err != nil {
		return nil, err
	}
	defer func() { _ = archive.Close() }() // it was only read
	stored := &StoredDay{WithSteps: withSteps}
	header, err := readMember(archive, headerMember)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(header, &stored.DayHeader); err != nil {
		return nil, err
	}
	switch {
	case stored.Format != dayFormat:
		return nil, fmt.Errorf("the file has format %d, and this version reads %d", stored.Format, dayFormat)
	case !stored.From.Truncate(core.Day).Equal(date), !stored.From.Before(stored.To), stored.To.Sub(date) > core.Day:
		return nil, varint.ErrDamaged
	}
	data, err := readMember(archive, levelMembers[level])
	if err != nil {
		return stored, err
	}
	var steps []byte
	if withSteps {
		steps, err = readMember(archive, levelMembers[level]+stepsSuffix)
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	return stored, stored.decodeLevel(level, data, steps)
}

// decodeLevel splits a level's members into their series, whose hours stay encoded.
func (d *StoredDay) decodeLevel(level Level, data, encodedSteps []byte) error {
	in := varint.Reader{Data: data}
	steps := varint.Reader{Data: encodedSteps}
	for len(in.Data) > 0 {
		label := Label{
			Level:     level,
			Pool:      string(in.Bytes()),
			Product:   string(in.Bytes()),
			Site:      string(in.Bytes()),
			Contract:  string(in.Bytes()),
			CreatedMs: in.Int48(),
		}
		d.Series = append(d.Series, Series{label, in.Bytes(), steps.Bytes()})
	}
	if in.Damaged {
		return varint.ErrDamaged
	}
	const bytesPerSeries = 180
	d.Bytes = int64(len(data) + len(encodedSteps) + bytesPerSeries*len(d.Series))
	slices.SortStableFunc(d.Series, func(a, b Series) int { return strings.Compare(a.Pool, b.Pool) })
	return nil
}

// readMember unpacks a member and checks its checksum.
func readMember(archive *zip.ReadCloser, name string) ([]byte, error) {
	file, err := archive.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read
	info, err := file.Stat()
	if err != nil || info.Size() < 0 || info.Size() > varint.MaxDataSize {
		return nil, varint.ErrDamaged
	}
	data := bytes.NewBuffer(make([]byte, 0, info.Size()+bytes.MinRead))
	_, err = io.Copy(data, file)
	return data.Bytes(), err
}

// VisitHours decodes and visits the hours that begin at or after from and before to. The Hour is valid only during
// the call.
func (d *StoredDay) VisitHours(from, to time.Time, visit func(*Hour)) {
	midnight := d.From.Truncate(core.Day).UnixMilli()
	first := from.UnixMilli()
	end := to.UnixMilli()
	var hour storedHour
	var visited Hour // a copy, because the next hour stores only what differs from this one
	fields := hour.fields()
	for _, series := range d.Series {
		hour = storedHour{Label: series.Label}
		in := varint.Reader{Data: series.encodedHours}
		steps := varint.Reader{Data: series.encodedSteps}
		for start := midnight; len(in.Data) > 0; start += core.HourMs {
			mask := in.Uint64()
			for i := 0; mask != 0 && i < len(fields); i++ {
				if mask&1 != 0 {
					*fields[i] = in.Uint64()
				}
				mask >>= 1
			}
			hour.Steps = steps.Bytes()
			start += int64(hour.skippedHours&31) * core.HourMs // masked, so that a damaged file can't overflow
			if fromMs := start + int64(hour.lateStartMs&core.Mask48); first <= fromMs && fromMs < end {
				hour.From = core.TimeFromMs(fromMs)
				hour.To = core.TimeFromMs(start + core.HourMs - int64(hour.earlyEndMs&core.Mask48))
				hour.Deleted = hour.deleted != 0
				hour.Kind, hour.Withheld = PoolKind(hour.skippedHours>>kindShift&3), hour.skippedHours>>withheldShift
				visited = hour.Hour
				*visited.loggedOrExpired() = hour.loggedOrExpiredMs
				visit(&visited)
			}
		}
	}
}

// CustomerSeries returns the series of a customer's pools, or all if own is nil, from a list that is sorted by pool.
func CustomerSeries(own core.CustomerPools, all []Series) (list []Series) {
	if own == nil {
		return all
	}
	for _, name := range own {
		i, _ := slices.BinarySearchFunc(all, name, func(s Series, name string) int {
			return strings.Compare(s.Pool, name)
		})
		for ; i < len(all) && all[i].Pool == name; i++ {
			list = append(list, all[i])
		}
	}
	return list
}

package report

// Former names, for the packages that still use them.
type (
	Figures     = HourlyStats
	Verdict     = Recommendation
	PoolVerdict = PoolResult
	LogQuestion = Options
	LogReport   = Report
)

// Former names.
const (
	UsualIdle   = DefaultIdle
	UsualWithin = DefaultWithin
)

// Former names.
var (
	NewFigures  = NewHourlyStats
	KeepSheets  = UpdateDayRecords
	EraseSheets = EraseDayRecords
	Scenarios   = ParseChanges
	UsualMore   = DefaultChanges
	AnalyseLog  = Analyse
)

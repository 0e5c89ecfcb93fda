package noun

import "github.com/licet/licet/internal/humanize"

const Never = humanize.Never

var When = humanize.FormatTime

var WhenOr = humanize.FormatTimeOr

var Number = humanize.FormatUint

var YesNo = humanize.YesNo

func Count[N int | uint32 | uint64](n N, word string) string { return humanize.Plural(n, word) }

var Joined = humanize.JoinNonEmpty

var Some = humanize.AbbreviateList

func Spoken[S ~string](code S) string { return humanize.CodeToWords(code) }

var Span = humanize.FormatDuration

var Offset = humanize.FormatOffset

var Lasting = humanize.FormatElapsed

const MaxExact = humanize.MaxSafeInteger

var Whole = humanize.ParseUint

var Ungrouped = humanize.StripSeparators

var IsDigits = humanize.IsDigits

var Time = humanize.ParseTime

var Midnight = humanize.IsMidnight

var FirstDay = humanize.FirstDay

var LastDay = humanize.LastDay

var WithGrace = humanize.LastDayWithGrace

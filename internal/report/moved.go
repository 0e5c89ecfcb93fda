package report

import (
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/logreport"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// Fault has moved.
type Fault = core.Fault

// Span has moved.
type Span = core.Span

// Point has moved.
type Point = stats.Point

// Split has moved.
type Split = stats.Split

// DenialCount has moved.
type DenialCount = replay.DenialCount

// Scenario has moved.
type Scenario = replay.Scenario

// Target has moved.
type Target = replay.Target

// Advice has moved.
type Advice = recommend.Advice

// Verdict has moved.
type Verdict = recommend.Recommendation

// PoolVerdict has moved.
type PoolVerdict = recommend.PoolResult

// FeatureUsage has moved.
type FeatureUsage = logreport.FeatureUsage

// Owned has moved.
type Owned = logreport.Owned

// LogQuestion has moved.
type LogQuestion = logreport.Options

// LogReport has moved.
type LogReport = logreport.Report

// Figures has moved.
type Figures = HourlyStats

// NoPool has moved.
const NoPool = core.NoPool

// NoReplay has moved.
const NoReplay = core.NoReplay

// NoRows has moved.
const NoRows = core.NoRows

// TooLong has moved.
const TooLong = core.TooLong

// Unreadable has moved.
const Unreadable = core.Unreadable

// ByPool has moved.
const ByPool = stats.ByPool

// ByProduct has moved.
const ByProduct = stats.ByProduct

// Total has moved.
const Total = stats.Total

// Queueing has moved.
const Queueing = replay.Queueing

// UsualWithin has moved.
const UsualWithin = replay.DefaultWithin

// Buy has moved.
const Buy = recommend.Buy

// Check has moved.
const Check = recommend.Check

// Drop has moved.
const Drop = recommend.Drop

// HardlyUsed has moved.
const HardlyUsed = recommend.HardlyUsed

// Keep has moved.
const Keep = recommend.Keep

// Move has moved.
const Move = recommend.Move

// TooEarly has moved.
const TooEarly = recommend.TooEarly

// UsualIdle has moved.
const UsualIdle = DefaultIdle

// YearBefore has moved.
var YearBefore = core.YearBefore

// Forecasts has moved.
var Forecasts = stats.Forecasts

// UsualMore has moved.
var UsualMore = replay.DefaultChanges

// ByUrgency has moved.
var ByUrgency = recommend.ByUrgency

// Money has moved.
var Money = recommend.Money

// TradeOff has moved.
var TradeOff = recommend.TradeOff

// AnalyseLog has moved.
var AnalyseLog = logreport.Analyse

// NewFigures has moved.
var NewFigures = NewHourlyStats

// KeepSheets has moved.
var KeepSheets = UpdateDayRecords

// EraseSheets has moved.
var EraseSheets = EraseDayRecords

// Scenarios has moved.
var Scenarios = ParseChanges

package audit

const Recent = RecentPeriod

type Asker = Requester

var Askers = VisitRequesters

var Erased = IsErasedName

type Sighted = UserEntries

type Passed = Outgoing

type Copied = Progress

type Copy = ExportEncoder

type CopyFile = FileTarget

var Rows = ReadEntries

type Beginning = FirstEntryCache

var Heartbeat = IsHeartbeat

const Block = BlockEntries

var DecodeRow = DecodeEntry

type Outcomes = OutcomeCache

type Seal = SealFunc

type Reach = Retention

type Save = SeatSnapshot

var Saves = ListSeatSnapshots

var Setbacks = FindSetbacks

var Dated = WithCorrectedTime

type Sum = Summary

var Verify = All

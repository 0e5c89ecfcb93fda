package audit

import (
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/audit/export"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/audit/verify"
)

type Anchors = verify.Anchors

var AppendCheckpoint = auditdir.AppendCheckpoint

type Asker = auditindex.Requester

var Askers = auditindex.VisitRequesters

type Beginning = auditdir.FirstEntryCache

const Block = auditindex.BlockEntries

var ChainAt = verify.ChainAt

var Check = verify.Check

type Copier = export.Copier

type Copy = auditfile.ExportEncoder

type CopyFile = export.FileTarget

var Dated = auditdir.WithCorrectedTime

var DecodeRow = auditfile.DecodeEntry

var Directory = auditdir.Directory

var Erased = auditindex.IsErasedName

type Fault = verify.Fault

var Follow = auditdir.Follow

type Gap = auditfile.Gap

var HasFiles = auditdir.HasFiles

type Hash = auditfile.Hash

var Heartbeat = fold.IsHeartbeat

type Index = auditindex.Index

var LastBefore = auditdir.LastBefore

var LeaseTerm = auditfile.LeaseTerm

const MaxCheckpointFile = auditdir.MaxCheckpointFile

type Options = auditdir.Options

type Outcomes = fold.OutcomeCache

type Part = auditindex.Part

type Reach = auditindex.Retention

const Recent = auditindex.RecentPeriod

type Report = verify.Report

var Rows = auditdir.ReadEntries

type Save = SeatSnapshot

var Saves = ListSeatSnapshots

type Search = auditindex.Search

var Setbacks = auditdir.FindSetbacks

type Sighted = auditindex.UserEntries

var SplitCheckpoints = auditdir.SplitCheckpoints

type Sum = verify.Summary

type Syslog = export.Syslog

type Target = export.Target

var Verify = verify.All

var Walk = auditdir.Walk

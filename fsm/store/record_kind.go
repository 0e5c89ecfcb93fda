package store

import "google.golang.org/protobuf/encoding/protowire"

// RecordKind says which type of row a record of a snapshot holds. It is a field number of fsmpb.Record.
type RecordKind = protowire.Number

// Each kind has the number of its field in fsmpb.Record. Snapshots and digests contain the numbers, so
// they never change.
const (
	KindMeta     RecordKind = 1
	KindContract RecordKind = 2
	KindInstance RecordKind = 3
	KindWrite    RecordKind = 4 // an entry of the audit trail
	KindCounters RecordKind = 5

	KindAccount        RecordKind = 20
	KindStage          RecordKind = 21
	KindLicenseRequest RecordKind = 22
	KindContact        RecordKind = 23
	KindEpisode        RecordKind = 24
	KindNotice         RecordKind = 25

	KindPool       RecordKind = 40
	KindLease      RecordKind = 41
	KindProject    RecordKind = 42 // a seat that several leases share
	KindTicket     RecordKind = 43
	KindUsage      RecordKind = 44
	KindPace       RecordKind = 45
	KindMeter      RecordKind = 46
	KindEnding     RecordKind = 47 // the reason why a lease has ended
	KindSighting   RecordKind = 48
	KindFormerPool RecordKind = 49
	KindBlock      RecordKind = 50

	KindToken RecordKind = 60

	KindDelivery        RecordKind = 70
	KindWebhook         RecordKind = 71
	KindSentNotice      RecordKind = 72
	KindDenial          RecordKind = 74
	KindShortage        RecordKind = 75
	KindRestorationPart RecordKind = 80

	KindSiteQuota    RecordKind = 100
	KindRevokedToken RecordKind = 101
	KindBackup       RecordKind = 102
	KindForgotten    RecordKind = 103 // a person whose name was erased

	KindGroup RecordKind = 160

	KindVendor          RecordKind = 180
	KindShelvedContract RecordKind = 181 // a contract of a removed vendor

	KindCustomer RecordKind = 190
)

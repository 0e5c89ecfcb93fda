package fsm

// tables is all data of a state. Rows that exist once are plain fields.
type tables struct {
	index, term uint64
	clock       Clock
	meta        *meta
	counters    counters
	digest      digest

	contracts table[string, *Contract]
	instances table[uint64, *Instance]
	pools     table[string, *Pool]
	leases    table[uint64, *Lease]
	projects  table[string, *Project]
	tickets   table[uint64, *Ticket]
	usage     table[string, *Usage]
	meters    table[string, *Meter]
	// paces are by the pools' numbers.
	paces  table[uint64, *Pace]
	writes table[uint64, *Write]

	accounts     table[string, *Account]
	stages       table[string, *Stage]
	requests     table[uint64, *LicenseRequest]
	responsibles table[string, *Responsible]
	episodes     table[string, *Episode]
	notices      table[uint64, *Notice]
	tokens       table[uint64, *Token]
	webhooks     table[string, *Webhook]
	deliveries   table[uint64, *Delivery]
	told         table[string, *Told]
	shares       table[string, *Share]
	revoked      table[uint64, *Token]
	// backups and forgotten are by the number of their write.
	backups   table[uint64, *takenBackup]
	forgotten table[uint64, *forgotten]
	// restoration are the parts of a backup that is being restored.
	restoration table[uint32, *restorationPart]

	// Derived, rebuilt by restore.
	seatIndexes
	allocated  ordered[string, Quantities]
	byContract index[owned]
	// byName leads from a contract and a name to a serial number.
	byName ordered[string, uint64]
	due    index[deadline]
	// ending are the pools that are over and still have leases or tickets.
	ending  ordered[string, struct{}]
	poolsOf index[contractPool]
	// uses are by the pools' numbers.
	uses  ordered[uint64, *poolUse]
	draws index[drawRow]
	// accountTerms find accounts by what people search for.
	accountTerms index[accountTerm]
	// queues are the pools with waiting tickets.
	queues   index[contractPool]
	usageAge index[usageAge]
	// answers leads from actor and request id to the write that answers for them.
	answers    ordered[string, uint64]
	writeBytes uint64
	// counted and contractCounts count accounts by instance and by contract; those of removed
	// instances, which are orphans, don't count.
	counted        ordered[uint64, counts]
	contractCounts ordered[string, counts]
	orphans        ordered[uint64, bool]
	// fixedIDs leads from an instance and the id that directories know a renamed account by to its key.
	fixedIDs  ordered[string, string]
	stagings  ordered[string, staging]
	byRequest index[owned]
	// operators are the operators' tokens that do not expire.
	operators ordered[uint64, struct{}]
	// outbox are the deliveries that wait, by their receivers.
	outbox index[owned]
	// dead is how many deliveries were given up.
	dead int
	// untold are the license requests whose end nobody was told of.
	untold ordered[uint64, struct{}]
}

// stored are the primary tables in the order of snapshots: rows come after those that they refer to.
func (t *tables) stored() []stored {
	return []stored{
		rows(&t.contracts), rows(&t.instances), rows(&t.pools), rows(&t.leases), rows(&t.projects), rows(&t.tickets),
		rows(&t.usage), rows(&t.meters), rows(&t.paces), rows(&t.accounts), rows(&t.stages), rows(&t.requests), rows(&t.responsibles),
		rows(&t.episodes), rows(&t.notices), rows(&t.tokens), rows(&t.webhooks), rows(&t.deliveries), rows(&t.told),
		rows(&t.shares), rows(&t.revoked), rows(&t.backups), rows(&t.forgotten),

		rows(&t.restoration), rows(&t.writes),
	}
}

// each visits all tables and indexes.
func (t *tables) each(visit func(part)) {
	for _, p := range t.stored() {
		visit(p)
	}
	t.eachSeatIndex(visit)
	for _, p := range []part{
		keys(&t.byContract, owned.less), keys(&t.due, deadline.less), keys(&t.poolsOf, contractPool.less),
		keys(&t.draws, drawRow.less), keys(&t.accountTerms, accountTerm.less),
		keys(&t.queues, contractPool.less), keys(&t.usageAge, usageAge.less), keys(&t.byRequest, owned.less), keys(&t.outbox, owned.less),
		values(&t.allocated), values(&t.byName), values(&t.ending), values(&t.uses), values(&t.answers), values(&t.counted),
		values(&t.contractCounts), values(&t.orphans), values(&t.fixedIDs), values(&t.stagings), values(&t.operators), values(&t.untold),
	} {
		visit(p)
	}
}

func newTables() tables {
	t := tables{meta: &meta{Settings: DefaultSettings}}
	t.each(part.clear)
	return t
}

// detach is called on a copy: from then on it and the original change apart.
func (t *tables) detach() {
	t.digest.scratch = nil
	t.each(part.detach)
}

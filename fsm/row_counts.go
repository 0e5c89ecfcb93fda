package fsm

// Count is the number of rows of one kind.
type Count struct {
	Name string `json:"name"`
	N    int    `json:"n"`
}

// Counts returns the number of rows of each kind, for diagnostics.
func (v *View) Counts() []Count {
	return []Count{
		{"contracts", v.ContractTable.Len()},
		{"instances", v.InstanceTable.Len()},
		{"accounts", v.AccountTable.Len()},
		{"pools", v.PoolTable.Len()},
		{"leases", v.LeaseTable.Len()},
		{"projects", v.OpenProjects},
		{"tickets", v.TicketTable.Len()},
		{"license requests", v.RequestTable.Len()},
		{"notices", v.NoticeTable.Len()},
		{"deliveries", v.DeliveryTable.Len()},
		{"webhooks", v.WebhookTable.Len()},
		{"tokens", v.TokenTable.Len()},
		{"staged lists", v.Stagings.Len()},
		{"hours of usage", v.UsageTable.Len()},
		{"months of usage", v.MeterTable.Len()},
		{"audit rows", v.WriteTable.Len()},
	}
}

// LeaseCount returns the number of leases, without lingering and standby ones. An expired lease counts until an
// Expire command removes it. Like the other counts, it takes constant time.
func (v *View) LeaseCount() int {
	return v.LeaseTable.Len() - v.LingeringLeases.Keys.Len() - v.StandbyCount()
}

// WaitingTicketCount returns the number of tickets that wait for an offer. A ticket that waits in several pools has an
// extra queue entry for each further pool, but counts once.
func (v *View) WaitingTicketCount() int { return v.WaitingTickets.Keys.Len() - v.ExtraQueueEntries }

// ProjectCount returns the number of open projects.
func (v *View) ProjectCount() int { return v.OpenProjects }

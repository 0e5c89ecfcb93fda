package seats

// seatCounter helps to add up the seats of leases without counting a shared seat twice. The leases that share seats
// are the sessions of one holding. The map counts the sessions seen so far, by holding.
type seatCounter map[string]uint32

// addLease records a lease, and returns the seats that it adds to the total. For example, if a seat allows two
// sessions, the first, third and fifth session of a holding each add a seat.
func (c seatCounter) addLease(t *Tables, l *Lease) SeatCount {
	key := l.HoldingKey()
	if key == "" {
		return t.occupantOf(l).held // the lease shares no seat
	}
	earlierSessions := c[key]
	c[key]++
	var sessionsPerSeat uint32 // 0 means any number
	if l.session != nil {
		sessionsPerSeat = l.session.sessionsPerSeat
	}
	seatsAreFull := sessionsPerSeat != 0 && earlierSessions%sessionsPerSeat == 0
	if earlierSessions == 0 || seatsAreFull {
		return t.occupantOf(l).held
	}
	return SeatCount{}
}

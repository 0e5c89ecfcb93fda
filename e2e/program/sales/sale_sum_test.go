package sales

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/e2e/seed"
)

// payment is what a buyer has paid for, and which of its messages licet has accepted.
type payment struct {
	reference, flags    string
	seats, days         int
	isAdded, isRefunded bool
}

// license is a buyer's first payment and those that build on it. Without a contract, it is the buyer's only one.
type license struct {
	contract    string
	isPerpetual bool
	payments    []*payment
}

// sum is what the accepted messages add up to: today's seats, and the days that are paid for.
func (l *license) sum() (seats, days int) {
	for _, p := range l.payments {
		if p.isAdded && !p.isRefunded {
			seats += p.seats
			days += p.days
		}
	}
	if first := l.payments[0]; first.isRefunded && days > 0 {
		seats += first.seats // renewals are for the seats of the first payment
	}
	return seats, days
}

func randomLicense(random *rand.Rand, name string, isNamed bool) *license {
	l := &license{isPerpetual: random.IntN(2) == 0}
	for i := range 2 + random.IntN(3) {
		p := &payment{reference: fmt.Sprint(name, "-pay-", i)}
		seats, days := 1+random.IntN(3), 1+random.IntN(400)
		switch {
		case i == 0 && l.isPerpetual:
			p.seats, p.flags = seats, fmt.Sprint("--expires never --add-seats ", seats)
		case i == 0:
			p.seats, p.days, p.flags = seats, days, fmt.Sprint("--add-seats ", seats, " --add-days ", days)
		case l.isPerpetual || random.IntN(2) == 0:
			p.seats, p.flags = seats, fmt.Sprint("--add-seats ", seats)
		default:
			p.days, p.flags = days, fmt.Sprint("--add-days ", days)
		}
		if isNamed {
			l.contract = name
			p.flags += " --contract " + name
		}
		l.payments = append(l.payments, p)
	}
	return l
}

// buyer gets the messages of a payment service.
type buyer struct {
	*smallVendor
	address  string
	licenses []*license
	since    time.Time
	mutex    sync.Mutex
	keys     []string
}

type message struct {
	*payment
	isRefund bool
}

// deliver runs the webhook. It reports whether licet has accepted the message, or wants it again.
func (b *buyer) deliver(m message) bool {
	flags := m.flags
	if m.isRefund {
		flags = "--refund"
	}
	line := fmt.Sprintf("customer add %s --product cad --token-file shop.token --order %s %s",
		b.address, m.reference, flags)
	code, out, errs := RunLicet(b.t, []string{"LICET_CONNECTION=server"}, strings.Fields(line)...)
	isEarly := code == 3 && strings.Contains(errs, "still on its way")
	if isInterrupted := code == 5; isEarly || isInterrupted {
		return false
	}
	if code != 0 {
		b.t.Errorf("licet %s: status %d\n%s", line, code, errs)
	}

	b.mutex.Lock()
	defer b.mutex.Unlock()
	m.isRefunded = m.isRefunded || m.isRefund
	m.isAdded = m.isAdded || !m.isRefund
	if _, after, hasKey := strings.Cut(out, "this license key:"); hasKey {
		b.keys = append(b.keys, strings.Fields(after)[0])
	}
	return true
}

// check compares the buyer's contracts and pools with the sum of each license, and returns the total of seats.
func (b *buyer) check(c *client.Client) (total int) {
	b.t.Helper()
	answer, err := c.CustomerContracts(b.t.Context(), b.address)
	if err != nil {
		b.t.Fatal(err)
	}
	running := slices.DeleteFunc(answer.Value.Contracts, func(c apiv1.Contract) bool { return c.Ended })
	for _, l := range b.licenses {
		seats, days := l.sum()
		if seats == 0 {
			continue
		}
		total += seats
		isOwn := func(c apiv1.Contract) bool { return l.contract == "" || c.ID == "north:"+l.contract }
		i := slices.IndexFunc(running, isOwn)
		if i < 0 {
			b.t.Fatalf("%s lacks the %d seats of %s", b.address, seats, l.payments[0].reference)
		}

		earliest := b.since.AddDate(0, 0, days)
		if l.isPerpetual {
			earliest = time.Date(9900, 1, 1, 0, 0, 0, 0, time.UTC)
		}
		// Added seats can outlast a refunded period. The calendar test of package sale checks each day.
		got := running[i]
		isExact := !slices.ContainsFunc(l.payments, func(p *payment) bool { return p.isRefunded && p.days > 0 })
		isLate := isExact && got.RenewalDue.After(earliest.Add(time.Since(b.since)))
		if got.Products["cad"].Quantity != uint64(seats) || got.RenewalDue.Before(earliest) || isLate {
			b.t.Fatalf("%s has %d seats until %v, want %d until %v, after %q",
				got.ID, got.Products["cad"].Quantity, got.RenewalDue, seats, earliest, got.References)
		}
		running = slices.Delete(running, i, i+1)
	}
	if len(running) > 0 {
		b.t.Fatalf("%s is still running after %q", running[0].ID, running[0].References)
	}
	return total
}

// M14: each buyer's payments and refunds arrive in random order and twice, and for every other buyer three at a time.
func TestLicenseIsTheSumOfItsOrders(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	v := newSmallVendor(t)
	v.run(0, "", "token create shop --role operator --only shop --out shop.token")
	options, err := client.FromFile("server/default.licet")
	if err != nil {
		t.Fatal(err)
	}
	operator, err := client.New(options)
	if err != nil {
		t.Fatal(err)
	}
	defer operator.Close()

	random := seed.Rand(t.Name())
	for n := range 12 {
		b := &buyer{smallVendor: v, address: fmt.Sprint("buyer-", n, "@example.com")}
		b.since = time.Now().UTC().Truncate(time.Second)
		var queue []message
		for i := range 1 + n%3/2 {
			l := randomLicense(random, fmt.Sprint("license-", n, "-", i), n%3 > 0)
			b.licenses = append(b.licenses, l)
			for _, p := range l.payments {
				queue = append(queue, message{p, false}, message{p, false})
				if random.IntN(3) == 0 {
					queue = append(queue, message{p, true}, message{p, true})
				}
			}
		}
		random.Shuffle(len(queue), func(i, j int) { queue[i], queue[j] = queue[j], queue[i] })

		var seats int
		for rounds := 0; len(queue) > 0; rounds++ {
			if rounds == 500 {
				t.Fatalf("licet never accepts %s %s", queue[0].reference, queue[0].flags)
			}
			batch := queue[:min(1+n%2*2, len(queue))]
			isAccepted := make([]bool, len(batch))
			var webhooks sync.WaitGroup
			for i, m := range batch {
				webhooks.Go(func() { isAccepted[i] = b.deliver(m) })
			}
			webhooks.Wait()

			queue = queue[len(batch):]
			for i, m := range batch {
				if !isAccepted[i] {
					queue = append(queue, m)
				}
			}
			if !slices.Contains(isAccepted, false) || len(batch) == 1 { // an interrupted order may have taken effect
				seats = b.check(operator)
			}
		}
		b.useSeats(seats)
	}
}

// useSeats checks that the buyer has got one key, which activates as many computers as they have paid for.
func (b *buyer) useSeats(seats int) {
	b.t.Helper()
	keys := slices.Compact(b.keys)
	if len(keys) > 1 || len(keys) == 0 && seats > 0 {
		b.t.Fatalf("%s has got the keys %q for %d seats", b.address, keys, seats)
	}
	if len(keys) == 0 {
		return
	}
	for i := range seats {
		b.onHost(keys[0], "cad", fmt.Sprint("host-", i), "", "granted")
	}
	want := "no seat of cad left"
	if seats == 0 {
		want = "ended"
	}
	b.onHost(keys[0], "cad", "one-more", "", want)
}

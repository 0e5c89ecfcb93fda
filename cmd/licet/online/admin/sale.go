package admin

import (
	"cmp"
	"errors"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/sale"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/signing"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// `licet customer add --product` turns its flags into an order for package sale.

func saleFlags() []cli.Flag {
	return append([]cli.Flag{
		command.StringFlag("product", "sell `PRODUCT` to CUSTOMER, without a contract file"),
		command.StringFlag("seats", "the customer can activate `N` computers in total (default 1)"),
		command.StringFlag("from", "the first `DAY` of the period that this order pays for"),
		command.StringFlag("expires", "the license's last `DAY`, such as 2027-12-31, 1y (from today) or never"),
		command.StringFlag("add-seats", "add `N` seats; with --expires or --add-days, they get a period of their own"),
		command.StringFlag("add-uses", "add `N` uses of a counted product; with --trial-days, the trial's uses"),
		command.StringFlag("add-days", "add a period of `N` days, after the paid ones or at --from"),
		command.RepeatedFlag("value",
			"give the program `NAME=VALUE` with its seat, such as edition=pro; NAME= removes it"),
		command.StringFlag("trial-days", "start a trial of `N` days, instead of --expires"),
		command.StringFlag("grace-days", "the license keeps working for `N` days after it expires"),
		command.StringFlag("updates-until", "cover only the releases up to `DAY`; never removes this limit"),
		command.StringFlag("email", "the customer's e-mail `ADDRESS`, if CUSTOMER is a name"),
		command.StringFlag("offline-days", "a computer works for `N` days without a network (default 30)"),
		command.StringFlag("moves", "allow `N` moves to another computer a year (default: 3 for each seat)"),
		command.BoolFlag("reduce", "allow fewer seats or an earlier date than the customer has bought"),
		command.StringFlag("order", "your `REFERENCE` for this payment; a repeat with it changes nothing"),
		command.BoolFlag("refund", "take back what the payment in --order has added, even if it has yet to arrive"),
		command.BoolFlag("withhold", "take back the payment in --order until --resume, as for a chargeback"),
		command.BoolFlag("resume", "let the withheld payment in --order count again"),
		eventTimeFlag(),
		command.StringFlag("contract", "change the contract `ID`, or that of an earlier order with this reference"),
	}, signing.SignerFlags()...)
}

// sell places the order that the flags describe, and returns the summary.
func (s *orderSender) sell(options apiv1.CustomerOrder) ([]string, error) {
	order, err := readSale(s.Session)
	if err != nil {
		return nil, s.saleError(err)
	}
	const defaultKey = "vendor.key"
	if _, err := os.Stat(defaultKey); s.String("key") == "" && errors.Is(err, os.ErrNotExist) {
		return nil, command.Usagef("Pass your key or your spare key with --key. "+
			"If you never had one, run `licet vendor keygen --name NAME`.",
			"there is no %s in this directory", defaultKey)
	}
	seller := &sale.Seller{Options: options, Send: s.send}
	if seller.Key, err = signing.LoadSigner(s.Session, defaultKey); err != nil {
		return nil, err
	}
	if seller.Client, err = s.Client(); err != nil {
		return nil, err
	}
	result, err := seller.Sell(s.Ctx(), order)
	if err != nil {
		return nil, s.saleError(err)
	}

	s.answer = cmp.Or(s.answer, new(client.Answer[apiv1.CustomerSetup]))
	s.answer.Value = result.Setup
	if result.Setup.InForce == nil && result.Setup.State != apiv1.CustomerRemoved {
		return describeSetup(result.Setup, options), nil
	}
	sold := &saleSummary{s.Session, result, order}
	s.answer.Value.Warnings = append(s.answer.Value.Warnings, sold.poolWarnings()...)
	s.answer.Value.Warnings = append(s.answer.Value.Warnings, sold.calendarWarnings()...)
	return sold.lines(), nil
}

func (s *orderSender) saleError(err error) error {
	e, isOwn := errors.AsType[*sale.Error](err)
	switch {
	case !isOwn:
		return err
	case errors.Is(e, sale.ErrRefused):
		return command.Failf(command.ExitRefused, e.Next, "%s", e.Detail)
	case e.Next != "":
		return command.Usagef(e.Next, "%s", e.Detail)
	}
	return s.Usagef("%s", e.Detail)
}

func readSale(s *command.Session) (sale.Order, error) {
	errs := []error{s.CheckNotEmpty("order", "contract")}
	number := func(flag string, minimum, maximum uint32) *uint32 {
		n, err := s.Number(flag, uint64(minimum), uint64(maximum))
		errs = append(errs, err)
		return s.IfSet(flag, func(string) uint32 { return uint32(n) }) //nolint:gosec // G115: within bounds
	}
	count := func(flag string, maximum uint32) uint32 { return *cmp.Or(number(flag, 1, maximum), new(uint32)) }
	day := func(flag string, isEnd bool) time.Time {
		if isEnd && s.String(flag) == humanize.Never {
			return sale.Never
		}
		t, err := s.TimeFlag(flag, humanize.Reading{End: isEnd, Ahead: true, Dates: true})
		errs = append(errs, err)
		return t
	}

	order := sale.Order{
		Customer: s.Args[0], Email: s.String("email"), Product: s.String("product"),
		Reference: s.String("order"), Contract: s.String("contract"),
		Seats: count("seats", signed.MaxQuantity), AddSeats: count("add-seats", signed.MaxQuantity),
		AddUses: count("add-uses", signed.MaxQuantity),
		AddDays: count("add-days", sale.MaxDays), TrialDays: count("trial-days", signed.MaxTrialDays),
		From: day("from", false), Expires: day("expires", true), UpdatesUntil: day("updates-until", true),
		GraceDays: number("grace-days", 0, signed.MaxGraceDays), OfflineDays: number("offline-days", 1, client.Longest),
		Moves: number("moves", 0, math.MaxUint32), Values: map[string]string{},
	}
	for _, pair := range s.StringSlice("value") {
		name, value, isPair := strings.Cut(pair, "=")
		if !isPair {
			return order, s.Usagef("--value: %.80q is not NAME=VALUE, such as edition=pro", pair)
		}
		order.Values[name] = value // signing checks both
	}
	at, timeErr := eventTime(s)
	order.EventTime = *cmp.Or(at, new(time.Time))
	var actionErr error
	order.Action, actionErr = readAction(s)
	return order, cmp.Or(append(errs, timeErr, actionErr, order.Validate())...)
}

func readAction(s *command.Session) (sale.Action, error) {
	flags := []string{sale.Reduce: "reduce", sale.Refund: "refund", sale.Withhold: "withhold", sale.Resume: "resume"}
	given := slices.DeleteFunc(slices.Clone(flags[sale.Reduce:]), func(flag string) bool { return !s.Bool(flag) })
	if len(given) > 1 {
		return 0, s.Usagef("--%s can't be combined with --%s", given[1], given[0])
	}
	return sale.Action(slices.Index(flags, cmp.Or(given...))), nil
}

package notify

import (
	"cmp"
	"fmt"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Wording is the text of a notification.
type Wording struct {
	// Subject is a one-line summary. Detail says what happened, with the numbers. Next says what to
	// do about it.
	Subject, Detail, Next string
}

// Compose says what happened and what to do next. Only notifications for operators mention commands, because
// other readers have no terminal. The state stores a notification's fields but not its text, so the wording may differ
// between builds. All kinds share notices.Notice, so the meaning of a general field, such as Size, depends on the kind.
func Compose(n *notices.Notice) Wording {
	switch n.Kind {
	case notices.AreaFilling, notices.AreaShrinks, notices.AccountsDormant, notices.SendersDisagree:
		return instanceText(n)
	case notices.AreaOver:
		return areaOverText(n)
	case notices.AreaLimit:
		return areaLimitText(n)
	case notices.PoolFilling, notices.PoolExpires, notices.PoolShrinks, notices.SeatsOffered:
		return poolText(n)
	case notices.UsesLow, notices.UsesSpent:
		return usesText(n)
	case notices.SeatsDenied:
		return deniedText(n)
	case notices.ContractExpires, notices.GraceBegun, notices.ContractOver:
		if n.Size > 0 {
			return partialEndText(n)
		}
		return contractText(n)
	case notices.RequestDone:
		return requestClosedText(n)
	case notices.RequestOpened:
		return requestOpenedText(n)
	default:
		return infrastructureText(n)
	}
}

// infrastructureText is about API tokens, nodes and monitored servers. It also covers test notifications, and the
// kinds that this build doesn't know.
func infrastructureText(n *notices.Notice) Wording {
	switch n.Kind {
	case notices.TokenExpires:
		next := fmt.Sprintf("Create a new token in the console or with `licet token create`, deploy it, "+
			"and then revoke token %d.", n.Token)
		if n.TokenName == tokens.KeyName && n.Customer != "" {
			next = fmt.Sprintf("This is the key of customer %s. The vendor can lift its expiry with "+
				"`licet token update %d --expires never`.", n.Customer, n.Token)
		}
		return Wording{
			fmt.Sprintf("Token %s expires in %s", n.TokenName, formatDays(n.Days)),
			fmt.Sprintf("API token %d (%s) expires on %s. Anything that still uses it will then stop working.",
				n.Token, n.TokenName, formatTime(n.EndMs)),
			next,
		}
	case notices.NodeLost:
		return Wording{
			fmt.Sprintf("Node %s is unreachable", n.Node),
			fmt.Sprintf("The cluster has had no contact with node %s since %s.", n.Node, formatTime(n.SinceMs)),
			"Check the machine and its network connection. " +
				"`licet cluster members` shows the state of the other nodes. " +
				"Nothing is lost as long as a quorum (more than half of the voting nodes) is available.",
		}
	case notices.CertificateExpires:
		return Wording{
			fmt.Sprintf("A certificate of node %s expires in %s", n.Node, formatDays(n.Days)),
			fmt.Sprintf("A certificate of node %s, or of its certificate authority (CA), expires on %s. "+
				"Other nodes or clients will then reject the node.", n.Node, formatTime(n.EndMs)),
			"Run `licet doctor --config /etc/licet/licet.yaml` on that machine to see which file is affected, " +
				"and replace the certificate.",
		}
	case notices.ServerDown:
		return Wording{
			fmt.Sprintf("Monitored server %s is down", n.Server),
			fmt.Sprintf("licet has had no status from license server %s since %s. "+
				"Jobs that need its %s wait until it is back.",
				n.Server, formatTime(n.SinceMs), humanize.Plural(n.Size, "pool")),
			"Check that the license server is running, and that the job with `licet observe` works.",
		}
	case notices.LicensesExpire:
		lastValidMs := n.EndMs - 1 // the end is exclusive
		pools := "pool " + n.Pool
		if n.Size > 1 {
			pools += " and " + humanize.Plural(n.Size-1, "other pool")
		}
		return Wording{
			fmt.Sprintf("Licenses of server %s expire in %s", n.Server, formatDays(n.Days)),
			fmt.Sprintf("Monitored server %s has licenses that are valid only until %s, in %s.",
				n.Server, formatDate(lastValidMs), pools),
			"Ask the vendor for a new license file, and install it on that server.",
		}
	case notices.NoticeTest:
		return Wording{
			"Test notification", "This is a test notification from licet. Delivery is working.", "No action is needed.",
		}
	}
	return Wording{
		"Notification from licet", fmt.Sprintf("There is a notification of the kind %s.", n.Kind),
		"Ask your license administrator.",
	}
}

// contractText is about the end of a contract whose instances have no other contract to fall back on.
func contractText(n *notices.Notice) Wording {
	switch n.Kind {
	case notices.ContractExpires:
		return Wording{
			fmt.Sprintf("Contract %s expires in %s", n.Contract, formatDays(n.Days)),
			fmt.Sprintf("Contract %s expires on %s, in %s.", n.Contract, formatDate(n.EndMs), formatDays(n.Days)),
			"Ask the vendor to renew the contract. Otherwise its instances and pools stop working on that date, " +
				"or at the end of its grace period if it has one.",
		}
	case notices.GraceBegun:
		return Wording{
			fmt.Sprintf("Contract %s has expired: the grace period ends on %s", n.Contract, formatDate(n.EndMs)),
			fmt.Sprintf("Contract %s has expired. Everything keeps working until the grace period ends on %s.",
				n.Contract, formatTime(n.EndMs)),
			"Ask the vendor to renew the contract. After the grace period, nobody can log in or get a seat under it.",
		}
	default: // ContractOver
		return Wording{
			fmt.Sprintf("Contract %s has ended", n.Contract),
			fmt.Sprintf("Contract %s ended on %s. Nobody can log in or get a seat under it.",
				n.Contract, formatTime(n.EndMs)),
			"Ask the vendor to renew the contract. Its named users and pools are kept, " +
				"and work again after the renewal.",
		}
	}
}

// partialEndText is about the end of a contract whose instances keep working, with n.Size users of other contracts.
func partialEndText(n *notices.Notice) Wording {
	event := "expires on " + formatDate(n.EndMs)
	switch n.Kind {
	case notices.GraceBegun:
		event = "has expired, and its grace period ends on " + formatTime(n.EndMs)
	case notices.ContractOver:
		event = "ended on " + formatTime(n.EndMs)
	}
	return Wording{
		contractText(n).Subject,
		fmt.Sprintf("Contract %s %s. Its instances keep working, with the %s that other contracts grant.",
			n.Contract, event, humanize.Plural(n.Size, "named user")),
		"Ask the vendor to renew the contract if you still need its named users or seats.",
	}
}

// areaShortageAdvice is the next step for an area that is short of named-user licenses.
const areaShortageAdvice = "Block or delete users who no longer need access, ask your license administrator to " +
	"allocate more of the contract's licenses to the instance, or ask the vendor for more."

// describeArea names a notification's area, which is a separately licensed part of an application.
func describeArea(n *notices.Notice) string {
	return fmt.Sprintf("area %s of instance %s", n.Area, n.Instance)
}

func describeAreaUsage(n *notices.Notice) string {
	numbers := fmt.Sprintf("%d of %d named-user licenses are in use", n.Active, n.Allocation)
	if n.Blocked > 0 {
		numbers += fmt.Sprintf(" (blocked users: %d)", n.Blocked)
	}
	return numbers
}

func instanceText(n *notices.Notice) Wording {
	switch n.Kind {
	case notices.AreaFilling:
		return Wording{
			fmt.Sprintf("Instance %s is using %d %% of its licenses (%s)", n.Instance, n.Percent, n.Area),
			fmt.Sprintf("In %s (contract %s), %s, which is %d %% or more.",
				describeArea(n), n.Contract, describeAreaUsage(n), n.Percent),
			areaShortageAdvice,
		}
	case notices.AreaShrinks:
		return Wording{
			fmt.Sprintf("Instance %s will have too few licenses in %s (%s)", n.Instance, formatDays(n.Days), n.Area),
			fmt.Sprintf("Licenses of contract %s end on %s. The contracts for %s will then have %s for %s.",
				n.Contract, formatTime(n.EndMs), describeArea(n),
				humanize.Plural(n.Allocation, "license"), humanize.Plural(n.Active, "active user")),
			"Ask the vendor for more, or block or delete users who no longer need access. " +
				"After a trial, the newest users otherwise lose their licenses.",
		}
	case notices.AccountsDormant:
		users := humanize.Plural(n.Blocked, "user")
		return Wording{
			fmt.Sprintf("Instance %s: %s blocked as dormant", n.Instance, users),
			fmt.Sprintf("In instance %s (contract %s), %s had not logged in for %s and lost their license.",
				n.Instance, n.Contract, users, formatDays(n.Days)),
			"No action is needed. These users get a license back at their next login, if one is free. " +
				"The instance's list of users shows them as dormant.",
		}
	default: // SendersDisagree
		return Wording{
			fmt.Sprintf("Copies of instance %s report different numbers of users", n.Instance),
			fmt.Sprintf("Several installations report as instance %s (contract %s), and have disagreed "+
				"for 30 minutes. The highest number counts.", n.Instance, n.Contract),
			"The instance's page in the console lists the senders. " + noun.SeparateCopiesHint,
		}
	}
}

// areaOverText is about an area that has, or needs, more active users than it has licenses.
func areaOverText(n *notices.Notice) Wording {
	where := describeArea(n)
	if n.Active > n.Allocation {
		// This prints as, for example, "2 users must be blocked (12 active, 10 allowed)".
		excess := signed.PermitArea{Allocation: n.Allocation, Active: n.Active}
		return Wording{
			fmt.Sprintf("Instance %s, area %s: %s", n.Instance, n.Area, excess),
			fmt.Sprintf("In %s (contract %s), %s. Until then, no users can be added there.",
				where, n.Contract, excess),
			areaShortageAdvice,
		}
	}
	return Wording{
		fmt.Sprintf("Instance %s has more users than licenses (%s)", n.Instance, n.Area),
		fmt.Sprintf("In %s (contract %s), more users need to be active than there are licenses. "+
			"%d were active before, and %d licenses are allocated.", where, n.Contract, n.Active, n.Allocation),
		areaShortageAdvice,
	}
}

// areaLimitText is about users who can't be active, because their area has no free license.
func areaLimitText(n *notices.Notice) Wording {
	where := describeArea(n)
	numbers := describeAreaUsage(n)
	if n.Size > 0 { // the users who lost their license when a trial ended
		users := humanize.Plural(n.Size, "user")
		return Wording{
			fmt.Sprintf("Instance %s: %s must wait for a license (%s)", n.Instance, users, n.Area),
			fmt.Sprintf("The trial has ended, so the newest %s in %s must wait for a license: %s.",
				users, where, numbers),
			"Block users who don't need access, or ask the vendor for more licenses. Then unblock the waiting " +
				"users, or let the next directory sync activate them.",
		}
	}
	return Wording{
		fmt.Sprintf("Instance %s has no free license (%s)", n.Instance, n.Area),
		fmt.Sprintf("A user could not be activated, because %s (contract %s) has no free license: %s.",
			where, n.Contract, numbers),
		areaShortageAdvice,
	}
}

func poolText(n *notices.Notice) Wording {
	switch n.Kind {
	case notices.PoolFilling:
		unit := "seats"
		if n.Product != "" { // this notification names a product only if the pool counts units
			unit = "units"
		}
		return Wording{
			fmt.Sprintf("Pool %s has reached %d %% of its %s", n.Pool, n.Percent, unit),
			fmt.Sprintf("During this hour, %d of the %d %s in pool %s (contract %s) were in use at the same time, "+
				"which is %d %% or more.", n.Used, n.Size, unit, n.Pool, n.Contract, n.Percent),
			"Ask users to close programs that they aren't using, ask your license administrator to enlarge the pool, " +
				"or ask the vendor for more seats.",
		}
	case notices.PoolExpires:
		return Wording{
			fmt.Sprintf("Pool %s expires in %s", n.Pool, formatDays(n.Days)),
			fmt.Sprintf("Pool %s (contract %s) expires on %s, in %s.",
				n.Pool, n.Contract, formatTime(n.EndMs), formatDays(n.Days)),
			"If you still need the pool, ask your license administrator to extend it.",
		}
	case notices.PoolShrinks: // the pool will lose one of its contracts
		return Wording{
			fmt.Sprintf("Pool %s will shrink in %s", n.Pool, formatDays(n.Days)),
			fmt.Sprintf("Seats of contract %s end on %s. The capacity of pool %s for %s will then drop from %d to %d, "+
				"and any programs over that limit can lose their seats.",
				n.Contract, formatTime(n.EndMs), n.Pool, n.Product, n.Size, n.Allocation),
			"Ask the vendor to renew the contract, or ask your license administrator to add another one to the pool.",
		}
	default: // SeatsOffered
		return Wording{
			fmt.Sprintf("A seat of %s is free for you in pool %s", n.Product, n.Pool),
			fmt.Sprintf("You were waiting for a seat of %s in pool %s. One is held for you until %s, "+
				"and then goes to the next in the queue.", n.Product, n.Pool, formatTime(n.EndMs)),
			"Start the application now, or request the seat again in the same way as before.",
		}
	}
}

// shortageCauses has the reasons why no seat was free.
var shortageCauses = map[refusals.Code]string{
	refusals.PoolFull:        "the pool was full",
	refusals.CapReached:      "the pool's cap for this product was reached",
	refusals.QuantityReached: "all of the contract's seats were in use",
	refusals.SeatsReserved:   "the free seats were reserved for others",
	refusals.QueueAhead:      "the free seats were held for the queue",
	refusals.QueueFull:       "no seat was free, and the queue was full",
	refusals.CountAboveLimit: "the pool had no seats that it could grant them",
	refusals.BorrowLowWater:  "no more seats could be borrowed",
}

func deniedText(n *notices.Notice) Wording {
	subject := fmt.Sprintf("%s denied a seat of %s in pool %s", noun.PeopleWere(n.People), n.Product, n.Pool)
	if n.Customer != "" {
		subject += " of customer " + n.Customer
	}
	cause := cmp.Or(shortageCauses[refusals.Code(n.Code)], "no seat was free")
	source := " (contract " + n.Contract + ")"
	next := "Ask users to close programs that they aren't using, " +
		"ask your license administrator to check the pool's limits, or ask the vendor for more seats."
	if contracts.IsResourceContract(n.Contract) { // a pool of shared resources, which has no vendor
		source = ""
		next = "Let jobs wait in the queue, or add resources to the pool."
	}
	return Wording{
		subject,
		fmt.Sprintf("%s%s, because %s. The denials began on %s.", subject, source, cause, formatTime(n.SinceMs)),
		"The console's People page shows who was denied. " + next,
	}
}

func requestOpenedText(n *notices.Notice) Wording {
	requested := humanize.Plural(n.Size, "more seat") + " of " + n.Product
	if n.Product == "" {
		requested = humanize.Plural(n.Size, "named user") + " in area " + n.Area // new, or moved from another area
	}
	return Wording{
		fmt.Sprintf("Customer %s asks for %s", n.Customer, requested),
		fmt.Sprintf("Customer %s asks for %s under contract %s (license request %d).",
			n.Customer, requested, n.Contract, n.Request),
		fmt.Sprintf("Sign a new revision of the contract with `answers: [%d]`, and add it with `licet customer add`. "+
			"To decline, run `licet contract request reject %[1]d`.", n.Request),
	}
}

func requestClosedText(n *notices.Notice) Wording {
	// In older notifications from earlier releases, a request for a product names neither an area nor the product.
	scope := "for"
	if n.Area != "" {
		scope = "for area " + n.Area + " of"
	} else if n.Product != "" {
		scope = "for product " + n.Product + " of"
	}
	request := fmt.Sprintf("License request %d %s contract %s", n.Request, scope, n.Contract)
	if n.State == accounts.RequestAnswered {
		return Wording{
			fmt.Sprintf("License request %d was granted", n.Request),
			request + " was granted with a new revision of the contract.",
			"Ask your license administrator to allocate the new seats to the instance or pool that needs them.",
		}
	}
	ending := "."
	if n.Answer != "" {
		ending = fmt.Sprintf(": %q.", n.Answer)
	}
	return Wording{
		fmt.Sprintf("License request %d was rejected", n.Request), request + " was rejected" + ending,
		"Contact the vendor, or open another request.",
	}
}

func formatDays(n uint64) string { return humanize.Plural(n, "day") }

func formatDate(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.DateOnly) }

func formatTime(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04 UTC") }

package notify

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/noun"
)

// Wording is what a notice says to its reader.
type Wording struct {
	// Subject is a one-line summary. Detail says what happened, with the numbers. Next says what to
	// do about it.
	Subject, Detail, Next string
}

// Word says what happened and what to do next. Only notices for operators mention commands, because
// other readers have no terminal. The wording may differ between builds.
func Word(n *fsm.Notice) Wording {
	switch n.Kind {
	case fsm.AreaLimit, fsm.AreaOver, fsm.AreaFilling:
		return areaText(n)
	case fsm.PoolFilling, fsm.PoolExpires, fsm.SeatsOffered:
		return poolText(n)
	case fsm.PoolShrinks:
		return shrinkText(n)
	case fsm.ContractExpires:
		return Wording{
			fmt.Sprintf("Contract %s expires in %s", n.Contract, inDays(n.Days)),
			fmt.Sprintf("Contract %s expires on %s, in %s.", n.Contract, date(n.EndMs), inDays(n.Days)),
			"Ask the vendor for a revision with a later expiry. Without one, the contract's instances and pools stop working then, or after its days of grace.",
		}
	case fsm.TokenExpires:
		return Wording{
			fmt.Sprintf("Token %s expires in %s", n.TokenName, inDays(n.Days)),
			fmt.Sprintf("API token %d (%s) expires on %s. Whatever uses it stops working then.", n.Token, n.TokenName, moment(n.EndMs)),
			fmt.Sprintf("Make a new one with `licet token create`, hand it out, and run `licet token revoke %d`.", n.Token),
		}
	case fsm.GraceBegun:
		return Wording{
			fmt.Sprintf("Contract %s has expired: grace until %s", n.Contract, date(n.EndMs)),
			fmt.Sprintf("Contract %s has expired. Everything still works, in grace until %s.", n.Contract, moment(n.EndMs)),
			"Ask the vendor to renew it. After the grace, nobody can log in or get a seat.",
		}
	case fsm.ContractOver:
		return Wording{
			fmt.Sprintf("Contract %s has ended", n.Contract),
			fmt.Sprintf("Contract %s ended on %s. Nobody can log in or get a seat under it.", n.Contract, moment(n.EndMs)),
			"Ask the vendor to renew it. Accounts and pools are kept, and work again with the renewal.",
		}
	case fsm.AccountsDormant:
		return dormantText(n)
	case fsm.RequestDone:
		return requestText(n)
	case fsm.NodeLost:
		return Wording{
			fmt.Sprintf("Node %s does not answer", n.Node),
			fmt.Sprintf("The cluster has not heard from its node %s since %s.", n.Node, moment(n.SinceMs)),
			"Look at the machine and its network; `licet cluster members` shows the other nodes. As long as a majority of the voters is there, nothing is lost.",
		}
	case fsm.CertificateExpires:
		return Wording{
			fmt.Sprintf("A certificate of node %s ends in %s", n.Node, inDays(n.Days)),
			fmt.Sprintf("A certificate of node %s, or its authority, ends on %s. Other nodes or clients then refuse the node.", n.Node, moment(n.EndMs)),
			"Run `licet doctor --config /etc/licet/licet.yaml` on that machine: it names the file. Put a new one in its place.",
		}
	case fsm.NoticeTest:
		return Wording{
			"Test of the notifications", "Somebody asked licet for a test, and this notice has arrived.", "You need to do nothing.",
		}
	}
	return Wording{"Notice of licet", fmt.Sprintf("There is a notice of the kind %s.", n.Kind), "Ask whoever runs the license server."}
}

func areaText(n *fsm.Notice) Wording {
	where := fmt.Sprintf("area %s of instance %s", n.Area, n.Instance)
	next := "Block or delete accounts that nobody needs, have the instance given more of the contract's seats, or ask the vendor for more."
	numbers := fmt.Sprintf("%d of %d seats are in use", n.Active, n.Allocation)
	if n.Blocked > 0 {
		numbers += fmt.Sprintf(" (accounts that are blocked: %d)", n.Blocked)
	}
	switch n.Kind {
	case fsm.AreaFilling:
		return Wording{
			fmt.Sprintf("Instance %s has used %d %% of its seats (%s)", n.Instance, n.Percent, n.Area),
			fmt.Sprintf("In %s, contract %s, %s: %d %% or more.", where, n.Contract, numbers, n.Percent), next,
		}
	case fsm.AreaOver:
		if n.Active > n.Allocation {
			excess := signed.PermitArea{Allocation: n.Allocation, Active: n.Active}
			return Wording{
				fmt.Sprintf("Instance %s, area %s: %s", n.Instance, n.Area, excess),
				fmt.Sprintf("In %s, contract %s, %s. Until then nobody can be added there.", where, n.Contract, excess), next,
			}
		}
		return Wording{
			fmt.Sprintf("Instance %s has more users than seats (%s)", n.Instance, n.Area),
			fmt.Sprintf("More users want to be active in %s, contract %s, than it has seats: %d were active before, %d are allocated.", where, n.Contract, n.Active, n.Allocation), next,
		}
	}
	return Wording{
		fmt.Sprintf("Instance %s has no free seat (%s)", n.Instance, n.Area),
		fmt.Sprintf("Somebody could not become active, as there is no free seat in %s, contract %s: %s.", where, n.Contract, numbers), next,
	}
}

func dormantText(n *fsm.Notice) Wording {
	accounts := noun.Count(n.Blocked, "account")
	return Wording{
		fmt.Sprintf("Instance %s: %s blocked as dormant", n.Instance, accounts),
		fmt.Sprintf("In instance %s, contract %s, %s had no login for %s and lost the seat.", n.Instance, n.Contract, accounts, inDays(n.Days)),
		"You need to do nothing: these people get their seat back at their next login, if one is free. The instance's list of accounts shows them as dormant.",
	}
}

func poolText(n *fsm.Notice) Wording {
	switch n.Kind {
	case fsm.PoolExpires:
		return Wording{
			fmt.Sprintf("Pool %s ends in %s", n.Pool, inDays(n.Days)),
			fmt.Sprintf("Pool %s of contract %s is valid until %s, for %s more.", n.Pool, n.Contract, moment(n.EndMs), inDays(n.Days)),
			"If it is to go on, ask whoever runs the license server for a later date.",
		}
	case fsm.SeatsOffered:
		return Wording{
			fmt.Sprintf("A seat of %s is free for you", n.Product),
			fmt.Sprintf("You waited for %s in pool %s. It is yours until %s, then the next one gets it.", n.Product, n.Pool, moment(n.EndMs)),
			"Start the application now, or ask for the seat again where you asked before.",
		}
	}
	what := "seats"
	if n.Product != "" {
		what = "units"
	}
	return Wording{
		fmt.Sprintf("Pool %s has used %d %% of its %s", n.Pool, n.Percent, what),
		fmt.Sprintf("In this hour %d of the %d %s of pool %s, contract %s, were in use at once: %d %% or more.", n.Used, n.Size, what, n.Pool, n.Contract, n.Percent),
		"Ask people to close programs that they don't use, have the pool enlarged, or ask the vendor for more.",
	}
}

func shrinkText(n *fsm.Notice) Wording {
	return Wording{
		fmt.Sprintf("Pool %s shrinks in %s", n.Pool, inDays(n.Days)),
		fmt.Sprintf("Contract %s ends on %s. Pool %s then has %d of %s instead of %d, and programs beyond that lose their seats.",
			n.Contract, moment(n.EndMs), n.Pool, n.Allocation, n.Product, n.Size),
		"Ask the vendor to renew the contract, or have another one added to the pool.",
	}
}

func requestText(n *fsm.Notice) Wording {
	// Before RulesOfYears, the notice about a product has neither area nor product.
	of := "for"
	if n.Area != "" {
		of = "for area " + n.Area + " of"
	} else if n.Product != "" {
		of = "for product " + n.Product + " of"
	}
	what := fmt.Sprintf("License request %d %s contract %s", n.Request, of, n.Contract)
	if n.State == fsm.RequestAnswered {
		return Wording{
			fmt.Sprintf("License request %d was granted", n.Request), what + " was answered with a new revision of the contract.",
			"Ask whoever runs the license server to give the new seats to the instance or pool that needs them.",
		}
	}
	said := "."
	if n.Answer != "" {
		said = fmt.Sprintf(": %q.", n.Answer)
	}
	return Wording{
		fmt.Sprintf("License request %d was rejected", n.Request), what + " was rejected" + said,
		"Talk to the vendor, or open another request.",
	}
}

func inDays(n uint64) string { return noun.Count(n, "day") }

func date(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.DateOnly) }

func moment(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04 UTC") }

package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/names"
)

// examineNames warns of people whom the cluster counts twice, because earlier builds distinguished names by their
// spelling (rule N1). It reports nothing if the token may not read named users and pools.
func (d *doctor) examineNames(c *client.Client, members []apiv1.Member) {
	instances, err := command.Pages(func(after uint64) (*client.Answer[apiv1.InstanceList], error) {
		return c.Instances(d.Ctx(), client.InstancePage{After: after, Limit: mostListed})
	}, func(l *apiv1.InstanceList) uint64 { return l.Next })
	if err != nil {
		return
	}
	for _, x := range instances.Value.Instances {
		d.examineAccounts(c, x)
	}
	pools, err := command.Pages(func(after string) (*client.Answer[apiv1.PoolList], error) {
		return c.Pools(d.Ctx(), client.PoolPage{After: after, Limit: mostListed})
	}, func(l *apiv1.PoolList) string { return l.Next })
	if err != nil {
		return
	}
	for _, x := range pools.Value.Pools {
		d.examineLists(x.Definition)
		d.examineStandby(x.Definition, noun.Sites(members))
		for _, w := range append(noun.PoolWarnings(x, time.Now()), noun.Stopped(x)...) {
			d.warn("pools", w.Next, "%s", w.What)
		}
	}
	expiring := noun.ExpiringLicenses(pools.Value.Pools, time.Now())
	for _, w := range append(noun.StaleServers(pools.Value.Pools), expiring...) {
		d.warn("pools", w.Next, "%s", w.What)
	}
	d.examineTrust(pools.Value.Pools)
	if len(noun.Sites(members)) > 1 {
		d.examineRideOut(pools.Value.Pools)
	}
}

// mostListed is how many a node lists at once.
const mostListed = 1000

func (d *doctor) examineAccounts(c *client.Client, x apiv1.Instance) {
	people := map[string][]string{}
	var twice []string
	for after := ""; ; {
		page, err := c.Accounts(d.Ctx(), x.Serial, client.AccountPage{After: after, Limit: mostListed})
		if err != nil {
			return // it keeps its own accounts, or is gone
		}
		for _, a := range page.Value.Accounts {
			key := names.Key(a.Name)
			people[key] = append(people[key], fmt.Sprintf("%s (%s, %s)", a.Name, a.Area, noun.AccountState(a).Code))
			if len(people[key]) == 2 {
				twice = append(twice, key)
			}
		}
		after = page.Value.Next
		if after == "" {
			break
		}
	}
	slices.Sort(twice)
	for _, key := range twice {
		again := ""
		if n := len(people[key]) - 1; n > 1 {
			again = fmt.Sprintf(" (%d times)", n)
		}
		d.warn("names", fmt.Sprintf(
			"Merge them into one named user with one license: `licet account rename %d %[2]s %[2]s --merge`%[3]s.",
			x.Serial, word(key), again),
			"instance %d (%s) has %d named users for the same person: %s", x.Serial, x.Name, len(people[key]),
			strings.Join(people[key], ", "))
	}
}

// word is a text as one word of a command line.
func word(text string) string {
	if strings.ContainsAny(text, " '\"\\$`!*?&|;<>()[]{}~#") {
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}
	return text
}

// examineLists warns of users whom a pool, or a product of it, both includes and excludes.
func (d *doctor) examineLists(p apiv1.PoolDefinition) {
	examine := func(of string, r *apiv1.Restriction) {
		if r == nil {
			return
		}
		out := map[string]string{}
		for _, email := range r.ExcludeEmails {
			out[names.Key(email)] = email
		}
		for _, email := range r.IncludeEmails {
			if other, both := out[names.Key(email)]; both {
				next := "Remove one of them with `licet pool edit POOL`. " +
					"Until then, " + names.Key(email) + " gets no seat."
				d.warn("names", next, "%s both includes and excludes the same user: %s and %s", of, email, other)
			}
		}
	}
	examine("pool "+p.Name, p.Restriction)
	for _, name := range slices.Sorted(maps.Keys(p.Products)) {
		examine("product "+name+" of pool "+p.Name, p.Products[name].Restriction)
	}
}

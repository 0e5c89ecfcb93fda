package health

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/names"
)

// checkInstances warns of people whom an instance counts twice, because earlier releases distinguished names by
// their spelling (rule N1). It reports nothing if the token may not read named users.
func (r *Report) checkInstances(ctx context.Context, c *client.Client) {
	instances, err := allInstances(ctx, c)
	if err != nil {
		return
	}
	for _, instance := range instances {
		r.checkDuplicateUsers(ctx, c, instance)
	}
}

func (r *Report) checkDuplicateUsers(ctx context.Context, c *client.Client, instance apiv1.Instance) {
	// people describes the accounts of each person, by the normalised name.
	people := map[string][]string{}
	var duplicates []string
	for after := ""; ; {
		page, err := c.Accounts(ctx, instance.Serial, client.AccountPage{After: after, Limit: pageSize})
		if err != nil {
			return // the instance keeps its own accounts, or is gone
		}
		for _, a := range page.Value.Accounts {
			key := names.Key(a.Name)
			people[key] = append(people[key], fmt.Sprintf("%s (%s, %s)", a.Name, a.Area, noun.AccountState(a).Code))
			if len(people[key]) == 2 { // list each person once, however many accounts follow
				duplicates = append(duplicates, key)
			}
		}
		after = page.Value.Next
		if after == "" {
			break
		}
	}
	slices.Sort(duplicates)
	for _, key := range duplicates {
		r.warnOfDuplicateUser(instance, key, people[key])
	}
}

// warnOfDuplicateUser warns that several accounts have the same normalised name, and says how to merge them.
func (r *Report) warnOfDuplicateUser(instance apiv1.Instance, name string, accounts []string) {
	// Each run of the command merges two accounts. The normalised name serves as both the old and the new name.
	repetitions := ""
	if merges := len(accounts) - 1; merges > 1 {
		repetitions = fmt.Sprintf(" (%d times)", merges)
	}
	quoted := quoteForShell(name)
	next := fmt.Sprintf("Merge them into one named user with one license: `licet account rename %d %s %s --merge`%s.",
		instance.Serial, quoted, quoted, repetitions)
	r.Warn("names", next, "instance %d (%s) has %d named users for the same person: %s",
		instance.Serial, instance.Name, len(accounts), strings.Join(accounts, ", "))
}

// checkRestrictions warns of users whom a pool, or one of its products, both includes and excludes.
func (r *Report) checkRestrictions(pool apiv1.PoolDefinition) {
	r.checkRestriction("pool "+pool.Name, pool.Restriction)
	for _, name := range slices.Sorted(maps.Keys(pool.Products)) {
		r.checkRestriction("product "+name+" of pool "+pool.Name, pool.Products[name].Restriction)
	}
}

func (r *Report) checkRestriction(owner string, restriction *apiv1.Restriction) {
	if restriction == nil {
		return
	}
	excluded := map[string]string{}
	for _, email := range restriction.ExcludeEmails {
		excluded[names.Key(email)] = email
	}
	for _, email := range restriction.IncludeEmails {
		key := names.Key(email)
		if spelling, found := excluded[key]; found {
			r.Warn("names", "Remove one of them with `licet pool edit POOL`. Until then, "+key+" gets no seat.",
				"%s both includes and excludes the same user: %s and %s", owner, email, spelling)
		}
	}
}
